// A store for express-session, backed by Sessions.
//
//   import session from "express-session";
//   app.use(session({ store: expressSessionStore(session.Store, new Sessions(store)), ... }));
//
// The application passes its own `Store` class, so this file does not depend on express-session.
//
// A session lives as long as the age of its cookie; if that has none, the time to live of Sessions
// applies. `touch` renews it, so `resave: false` is right. A new age holds also if nothing else in
// the session changes. A request that began earlier cannot bring back a session that has ended, nor
// the old age unless it saves the whole session.

import type { Sessions } from "../sessions.ts";

/** The part of a session that a store looks at. */
interface SessionData {
  readonly cookie: { readonly originalMaxAge?: number | null | undefined };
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

/** The part of express-session's `Store` that makes a request's session of stored data. */
interface SessionFactory {
  createSession(request: { readonly sessionID: string }, data: SessionData): SessionData;
}

/** Stores sessions for as long as their cookies last. */
class SessionWriter {
  readonly #sessions: Sessions<SessionData>;
  /** The sessions that requests have read, with the time to live that each last saw or stored. */
  readonly #loaded = new WeakMap<SessionData, { readonly id: string; ttlSeconds: number }>();

  constructor(sessions: Sessions<SessionData>) {
    this.#sessions = sessions;
  }

  noteLoaded(id: string, data: SessionData): void {
    this.#loaded.set(data, { id, ttlSeconds: this.#ttlSecondsOf(data) });
  }

  async set(id: string, data: SessionData): Promise<void> {
    const ttlSeconds = this.#ttlSecondsOf(data);
    const origin = this.#loaded.get(data);
    await (ttlSeconds > 0
      ? this.#sessions.set(id, data, ttlSeconds, { onlyExisting: origin?.id === id })
      : this.#sessions.destroy(id));
    if (origin?.id === id) {
      origin.ttlSeconds = ttlSeconds;
    }
  }

  async touch(id: string, data: SessionData): Promise<void> {
    const ttlSeconds = this.#ttlSecondsOf(data);
    if (ttlSeconds === this.#loaded.get(data)?.ttlSeconds) {
      await this.#sessions.touch(id);
    } else if (ttlSeconds > 0) {
      // express-session saves no session for its cookie alone, and later requests take their age
      // from the stored one.
      await this.#sessions.update(id, (stored) => ({ ...stored, cookie: data.cookie }), ttlSeconds);
    } else {
      await this.#sessions.destroy(id);
    }
  }

  #ttlSecondsOf({ cookie }: Partial<SessionData>): number {
    // It is `false` after `cookie.expires = false`.
    const ageMs = cookie?.originalMaxAge ?? Number.NaN;
    return Math.ceil(Number.isFinite(ageMs) ? ageMs / 1000 : this.#sessions.ttlSeconds);
  }
}

/** `Base` is the `Store` of express-session. */
export function expressSessionStore<Base extends object>(
  Base: abstract new () => Base,
  // The data is what express-session makes of it: JSON with a cookie in it.
  sessions: Sessions<never> | Sessions,
): Base & StoreMethods {
  const kept = sessions as Sessions<SessionData>;
  const writer = new SessionWriter(kept);
  // A mixin's constructor must take any arguments; a Store takes none.
  const StoreBase = Base as unknown as new () => SessionFactory;
  class QuorateStore extends StoreBase implements StoreMethods {
    override createSession(
      request: { readonly sessionID: string },
      data: SessionData,
    ): SessionData {
      const session = super.createSession(request, data);
      writer.noteLoaded(request.sessionID, session);
      return session;
    }

    get(id: string, callback: Callback<unknown>): void {
      answer(kept.get(id), (error, data) => callback(error, data ?? null));
    }

    set(id: string, data: SessionData, callback: Callback = () => {}): void {
      answer(writer.set(id, data), callback);
    }

    touch(id: string, data: SessionData, callback: Callback = () => {}): void {
      answer(writer.touch(id, data), callback);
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

/** Outside the promise: what the callback throws is its own affair, not a rejection. */
export function answer<T>(work: Promise<T>, callback: Callback<T>): void {
  work.then(
    (result) => setImmediate(callback, null, result),
    (error: unknown) => setImmediate(callback, error),
  );
}
