// A store for @fastify/session, backed by Sessions.
//
//   await app.register(fastifyCookie);
//   const sessionStore = fastifySessionStore(new Sessions(store));
//   await app.register(fastifySession, { store: sessionStore, secret });
//
// @fastify/session saves a session after each request that changed it (with `rolling`, after every
// request), and saving restarts its time to live. A session lives as long as the cookie that it was
// saved with. If the cookie has no end, the time to live of Sessions applies.
// A request that began before a logout or a `regenerate` cannot bring the old session back.

import { answer } from "./express-sessions.ts";
import type { Sessions } from "../sessions.ts";

/** What @fastify/session asks of a store. */
export interface FastifySessionStore {
  get(id: string, callback: (error: unknown, session?: never) => void): void;
  set(id: string, session: object, callback: (error?: unknown) => void): void;
  /** Fails with the code ENOENT if the session is gone or of another generation. */
  compareAndSet(
    id: string,
    expectedGeneration: string,
    session: object,
    callback: (error?: unknown) => void,
  ): void;
  destroy(id: string, callback: (error?: unknown) => void): void;
}

export function fastifySessionStore(sessions: Sessions): FastifySessionStore {
  return {
    get(id, callback) {
      answer(sessions.get(id), (error, data) => callback(error, (data ?? null) as never));
    },
    set(id, session, callback) {
      answer(sessions.set(id, dataOf(session), ttlSecondsOf(session, sessions)), callback);
    },
    compareAndSet(id, expectedGeneration, session, callback) {
      answer(replaceGeneration(sessions, id, expectedGeneration, session), callback);
    },
    destroy(id, callback) {
      answer(
        sessions.destroy(id).then(() => undefined),
        callback,
      );
    },
  };
}

async function replaceGeneration(
  sessions: Sessions,
  id: string,
  expectedGeneration: string,
  session: object,
): Promise<void> {
  const data = dataOf(session);
  let wasExpected = false;
  const isExpected = (stored: Record<string, unknown>): boolean => {
    const generation = generationOf(id, stored);
    // Nobody else knows a new generation yet: it is there by a write whose answer was lost.
    const isOwn = wasExpected && generation === generationOf(id, data);
    wasExpected ||= generation === expectedGeneration;
    return generation === expectedGeneration || isOwn;
  };
  if (!(await sessions.replace(id, data, isExpected, ttlSecondsOf(session, sessions)))) {
    throw Object.assign(new Error("the session has ended or was regenerated"), { code: "ENOENT" });
  }
}

/** @fastify/session itself takes a session for ended once its stored cookie has expired. */
function ttlSecondsOf(
  { cookie }: { readonly cookie?: { readonly expires?: unknown } },
  sessions: Sessions,
): number {
  return cookie?.expires instanceof Date
    ? Math.max(1, (cookie.expires.getTime() - Date.now()) / 1000)
    : sessions.ttlSeconds;
}

/** As JSON has it: a session object's methods are not data. */
function dataOf(session: object): Record<string, unknown> {
  return JSON.parse(JSON.stringify(session)) as Record<string, unknown>;
}

/** Sessions that @fastify/session stored before its version 11.2 have no metadata. */
function generationOf(id: string, data: Record<string, unknown>): unknown {
  const metadata = data["__fastifySessionMetadata"] as { generation?: unknown } | null | undefined;
  return metadata?.generation ?? id;
}
