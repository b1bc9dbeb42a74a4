// A store for @fastify/session, backed by Sessions.
//
//   await app.register(fastifyCookie);
//   const sessionStore = fastifySessionStore(new Sessions(store));
//   await app.register(fastifySession, { store: sessionStore, secret });
//
// @fastify/session saves a session after each request that changed it (with `rolling`, after every
// request), and saving restarts its time to live. A session lives as long as the longest age that
// its cookie has had. If the cookie has no age, the time to live of Sessions applies.

import { answer, ttlSecondsOf } from "./express-sessions.ts";
import type { Sessions } from "./sessions.ts";

/** What @fastify/session asks of a store. */
export interface FastifySessionStore {
  get(id: string, callback: (error: unknown, session?: never) => void): void;
  set(id: string, session: object, callback: (error?: unknown) => void): void;
  destroy(id: string, callback: (error?: unknown) => void): void;
}

export function fastifySessionStore(sessions: Sessions): FastifySessionStore {
  return {
    get(id, callback) {
      answer(sessions.get(id), (error, data) => callback(error, (data ?? null) as never));
    },
    set(id, session, callback) {
      // As JSON has it: a session object's methods are not data.
      const data = JSON.parse(JSON.stringify(session)) as Record<string, unknown>;
      answer(sessions.setAndExtend(id, data, ttlSecondsOf(session)), callback);
    },
    destroy(id, callback) {
      answer(
        sessions.destroy(id).then(() => undefined),
        callback,
      );
    },
  };
}
