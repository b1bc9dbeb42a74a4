// A store for express-session, backed by Sessions.
//
//   import session from "express-session";
//   app.use(session({ store: expressSessionStore(session.Store, new Sessions(store)), ... }));
//
// The application passes its own `Store` class, so this file does not depend on express-session. A
// session lives as long as the longest age that its cookie has had. If the cookie has no age, the
// time to live of Sessions applies. `touch` renews it, so `resave: false` is right.

import type { Sessions } from "./sessions.ts";

/** The part of a session that a store looks at. */
interface SessionData {
  readonly cookie: {
    readonly originalMaxAge?: number | null | undefined;
    readonly expires?: unknown;
  };
}

type Callback<T = void> = (error?: unknown, result?: T) => void;

/** What express-session asks of a store (its README, "Session Store Implementation"). */
interface StoreMethods {
  get(id: string, callback: Callback<unknown>): void;
  set(id: string, data: SessionData, callback?: Callback): void;
  touch(id: string, data: SessionData, callback?: Callback): void;
  destroy(id: string, callback?: Callback): void;
  length(callback: Callback<number>): void;
}

/** `Base` is the `Store` of express-session. */
export function expressSessionStore<Base extends object>(
  Base: abstract new () => Base,
  // The data is what express-session makes of it: JSON with a cookie in it.
  sessions: Sessions<never> | Sessions,
): Base & StoreMethods {
  const kept = sessions as Sessions<SessionData>;
  // A mixin's constructor must take any arguments; a Store takes none.
  const StoreBase = Base as unknown as new () => object;
  class QuorateStore extends StoreBase implements StoreMethods {
    get(id: string, callback: Callback<unknown>): void {
      answer(kept.get(id), (error, data) => callback(error, data ?? null));
    }

    set(id: string, data: SessionData, callback: Callback = () => {}): void {
      answer(kept.setAndExtend(id, data, ttlSecondsOf(data)), callback);
    }

    touch(id: string, data: SessionData, callback: Callback = () => {}): void {
      answer(
        kept.extend(id, ttlSecondsOf(data)).then(() => undefined),
        callback,
      );
    }

    destroy(id: string, callback: Callback = () => {}): void {
      answer(
        kept.destroy(id).then(() => undefined),
        callback,
      );
    }

    length(callback: Callback<number>): void {
      answer(kept.count(), callback);
    }
  }
  return new QuorateStore() as unknown as Base & StoreMethods;
}

/** Undefined for a cookie with neither an age nor an end. */
export function ttlSecondsOf({ cookie }: Partial<SessionData>): number | undefined {
  const { originalMaxAge, expires } = cookie ?? {};
  const ageMs =
    originalMaxAge ?? (expires instanceof Date ? expires.getTime() - Date.now() : undefined);
  return ageMs === undefined ? undefined : ageMs / 1000;
}

/** Outside the promise: what the callback throws is its own affair, not a rejection. */
export function answer<T>(work: Promise<T>, callback: Callback<T>): void {
  work.then(
    (result) => setImmediate(callback, null, result),
    (error: unknown) => setImmediate(callback, error),
  );
}
