// Web sessions with a time to live, shared by any number of servers.
//
//   const sessions = new Sessions<{ user: string }>(store, { ttlSeconds: 1800 });
//   await sessions.set(id, { user: "ada" });
//   await sessions.get(id);                   // undefined after its time to live
//   await sessions.touch(id);                 // the time to live begins again
//
// adapters/express-sessions.ts and adapters/fastify-sessions.ts make session stores for those
// frameworks.
//
// Guarantees:
// - A session never ends before its time to live has passed since it was last set or touched.
// - An expired session disappears from every member within a second, while there is a leader.
// - Reads are linearizable: what one server has set, the next one sees.
//
// Costs: a new session is a read, a lease and a write. A changed one is a read, a write and a
// renewal. A touched one is a read and a renewal, which is not a write. Every session has a
// lease of its own, which takes some hundred bytes in the store. Another time to live needs a new
// lease and a write.

import { bytes, type Codec, type Entry, json, type Quorate } from "../sdk/index.ts";
import {
  type CallOptions,
  CallAbortedError,
  ClientError,
  DeadlineExceededError,
  LeaseNotFoundError,
  NoSpaceError,
  optionCheck,
} from "../transport/index.ts";
import type { AnyStore } from "./contender.ts";
import { signalAfter, withRetry } from "./retry.ts";

export interface SessionsOptions<D> {
  /** A prefix for the keys of all sessions; "sessions/" by default. */
  readonly prefix?: string | undefined;
  /** The time to live of a session, seconds; 86,400 by default. */
  readonly ttlSeconds?: number | undefined;
  /**
   * How the data of sessions is encoded; by default JSON without a check (`schema(...)` checks).
   */
  readonly codec?: Codec<D> | undefined;
  /** How long a call waits while members do not answer, milliseconds; 10,000 by default. */
  readonly patienceMs?: number | undefined;
}

const checkOptions = optionCheck<SessionsOptions<never>>("Sessions", {
  prefix: true,
  ttlSeconds: true,
  codec: true,
  patienceMs: true,
});

export interface SetSessionOptions {
  /** Stores nothing if the session has ended. */
  readonly onlyExisting?: boolean | undefined;
}

const ttlSecondsDefault = 86_400;
const patienceMsDefault = 10_000;
const attemptsMax = 20;

/** All calls reject with ClientError, or with InvalidValueError if the codec refuses the data. */
export class Sessions<D = Record<string, unknown>> {
  /** The time to live of sessions that are given none, seconds. */
  readonly ttlSeconds: number;
  readonly #store: Quorate<D>;
  /** A session that the codec refuses, as after a change of its schema, can still be ended. */
  readonly #undecoded: Quorate<Uint8Array>;
  readonly #patienceMs: number;

  constructor(store: AnyStore, options: SessionsOptions<D> = {}) {
    checkOptions(options as SessionsOptions<never>);
    const { prefix = "sessions/", ttlSeconds = ttlSecondsDefault, codec = json<D>() } = options;
    if (!(ttlSeconds > 0)) {
      throw new RangeError(`ttlSeconds must be above 0 (not ${ttlSeconds})`);
    }
    this.#store = store.namespace(prefix).withCodec(codec);
    this.#undecoded = this.#store.withCodec(bytes);
    this.ttlSeconds = ttlSeconds;
    this.#patienceMs = options.patienceMs ?? patienceMsDefault;
  }

  /** The data of a session, or undefined if there is none or it has expired. */
  async get(id: string): Promise<D | undefined> {
    return (await this.#patiently((call) => this.#store.get(id, call)))?.value;
  }

  /**
   * Stores the data of a session and restarts its time to live, which becomes `ttlSeconds` if that
   * is given.
   */
  async set(
    id: string,
    data: D,
    ttlSeconds?: number,
    { onlyExisting = false }: SetSessionOptions = {},
  ): Promise<void> {
    if (onlyExisting) {
      await this.#change(this.#undecoded, id, () => data, ttlSeconds);
      return;
    }
    await this.#untilSettled(this.#undecoded, id, async (entry) => {
      const grantedSeconds = entry === undefined ? 0 : await this.#renew(entry);
      return entry !== undefined && grantedSeconds > 0
        ? this.#overwrite(this.#store, entry, data, grantedSeconds, ttlSeconds)
        : this.#putLeased(
            this.#store,
            id,
            entry?.modRevision ?? 0,
            data,
            ttlSeconds ?? this.ttlSeconds,
          );
    });
  }

  /**
   * As `set`, with the data that `change` makes of the stored data. False if the session has ended
   * or `change` returns undefined. `change` is called again after a change by others, or a write
   * whose answer was lost.
   */
  update(id: string, change: (stored: D) => D | undefined, ttlSeconds?: number): Promise<boolean> {
    return this.#change(this.#store, id, change, ttlSeconds);
  }

  /** As `update`, with fixed data, if `isExpected` accepts the stored data. */
  replace(
    id: string,
    data: D,
    isExpected: (stored: D) => boolean,
    ttlSeconds?: number,
  ): Promise<boolean> {
    return this.update(id, (stored) => (isExpected(stored) ? data : undefined), ttlSeconds);
  }

  /** As `set`, but a time to live that is longer than `ttlSeconds` stays. */
  async setAndExtend(id: string, data: D, ttlSeconds: number | undefined): Promise<void> {
    await this.set(id, data, (await this.extend(id, ttlSeconds)) ? undefined : ttlSeconds);
  }

  /** As `touch`, and a shorter time to live becomes `ttlSeconds`. */
  async extend(id: string, ttlSeconds: number | undefined): Promise<boolean> {
    return await this.#whileAlive(
      this.#undecoded,
      id,
      async (entry, grantedSeconds) =>
        grantedSeconds >= (ttlSeconds ?? 0) ||
        this.#overwrite(this.#undecoded, entry, entry.value, grantedSeconds, ttlSeconds),
    );
  }

  /** Restarts the time to live of a session. False if there is none. */
  async touch(id: string): Promise<boolean> {
    return await this.#whileAlive(this.#undecoded, id, () => Promise.resolve(true));
  }

  /** Deletes a session. False if there was none. */
  async destroy(id: string): Promise<boolean> {
    let created: number | undefined;
    // Until it is seen to be gone: others may give it another lease meanwhile.
    await this.#untilSettled(this.#undecoded, id, async (entry) => {
      created ??= entry?.createRevision;
      if (entry === undefined || entry.createRevision !== created) {
        return true;
      }
      const { leaseId } = entry;
      await this.#patiently<unknown>((call) =>
        leaseId === undefined ? this.#store.delete(id, call) : this.#revoke(leaseId, call),
      );
      return false;
    });
    return created !== undefined;
  }

  /** The number of sessions. */
  count(): Promise<number> {
    return this.#patiently((call) => this.#store.count({ prefix: "" }, call));
  }

  async #change<V>(
    store: Quorate<V>,
    id: string,
    change: (stored: V) => D | undefined,
    ttlSeconds: number | undefined,
  ): Promise<boolean> {
    let data: D | undefined;
    const exists = await this.#whileAlive(store, id, async (entry, grantedSeconds) => {
      data = change(entry.value);
      return (
        data === undefined || this.#overwrite(this.#store, entry, data, grantedSeconds, ttlSeconds)
      );
    });
    return exists && data !== undefined;
  }

  /**
   * As `#untilSettled`, for a session that is renewed first: once others can see new data, it must
   * not be written again. False if the session has ended.
   */
  async #whileAlive<V>(
    store: Quorate<V>,
    id: string,
    step: (entry: Entry<V>, grantedSeconds: number) => Promise<boolean>,
  ): Promise<boolean> {
    let isDone = false;
    let endedLeaseId: bigint | undefined;
    await this.#untilSettled(store, id, async (entry) => {
      if (entry === undefined || (entry.leaseId ?? 0n) === endedLeaseId) {
        return true;
      }
      const grantedSeconds = await this.#renew(entry);
      if (grantedSeconds <= 0) {
        // The session may have got another lease meanwhile.
        endedLeaseId = entry.leaseId;
        return false;
      }
      isDone = await step(entry, grantedSeconds);
      return isDone;
    });
    return isDone;
  }

  /** Gives `step` the session as it is now, until that resolves with true. */
  async #untilSettled<V>(
    store: Quorate<V>,
    id: string,
    step: (entry: Entry<V> | undefined) => Promise<boolean>,
  ): Promise<void> {
    for (let attempt = 1; attempt <= attemptsMax; attempt++) {
      if (await step(await this.#patiently((call) => store.get(id, call)))) {
        return;
      }
    }
    throw new Error(`session ${id} was changed by others again and again`);
  }

  /**
   * False if the session was changed or deleted meanwhile. The write requires the previous data, so
   * a delayed request cannot restore old data.
   */
  async #overwrite<V>(
    store: Quorate<V>,
    { key, modRevision, leaseId }: Entry<unknown>,
    data: V,
    grantedSeconds: number,
    ttlSeconds = grantedSeconds,
  ): Promise<boolean> {
    if (Math.ceil(ttlSeconds) !== grantedSeconds) {
      const isMoved = await this.#putLeased(store, key, modRevision, data, ttlSeconds);
      if (isMoved && leaseId !== undefined) {
        await this.#revoke(leaseId, {}).catch(() => undefined);
      }
      return isMoved;
    }
    const done = await this.#patiently((call) =>
      this.#store
        .txn()
        .if(this.#store.when(key).modRevision("=", modRevision))
        .do(store.op.put(key, data, { keepLease: true }))
        .commit(call),
    );
    return done.succeeded;
  }

  /** With a new lease. False if the session is not at `modRevision` any more; 0 is for none. */
  async #putLeased<V>(
    store: Quorate<V>,
    id: string,
    modRevision: number,
    data: V,
    ttlSeconds: number,
  ): Promise<boolean> {
    const lease = await this.#patiently((call) =>
      this.#store.client.leaseGrant({ ttl: Math.ceil(ttlSeconds) }, call),
    );
    let mayBeStored = false;
    const done = await this.#patiently((call) =>
      this.#store
        .txn()
        .if(this.#store.when(id).modRevision("=", modRevision))
        .do(store.op.put(id, data, { lease: lease.id }))
        .else(this.#undecoded.op.get(id))
        .commit(call)
        .catch((error: unknown) => {
          mayBeStored ||= error instanceof ClientError && error.uncertain;
          throw error;
        }),
    ).catch((error: unknown) => {
      // The lease ended before the session began.
      if (error instanceof LeaseNotFoundError) {
        return undefined;
      }
      // Otherwise each refused session would leave a lease for its whole time to live.
      if (!mayBeStored) {
        this.#revoke(lease.id, {}).catch(() => undefined);
      }
      throw error;
    });
    if (done === undefined) {
      return false;
    }
    // A session that is there with this lease is ours: only the answer was lost.
    if (!done.succeeded && done.results[0]?.leaseId !== lease.id) {
      await this.#revoke(lease.id, {}).catch(() => undefined);
      return false;
    }
    return true;
  }

  /** Resolves with the time to live, seconds; at most 0 if the lease has ended. */
  async #renew({ leaseId }: Entry<unknown>): Promise<number> {
    if (leaseId === undefined) {
      return Number.POSITIVE_INFINITY;
    }
    const reply = await this.#patiently((call) =>
      this.#store.client.leaseKeepAliveOnce(leaseId, call),
    );
    return reply.ttl;
  }

  async #revoke(leaseId: bigint, call: CallOptions): Promise<void> {
    try {
      await this.#store.client.leaseRevoke(leaseId, call);
    } catch (error) {
      if (!(error instanceof LeaseNotFoundError)) {
        throw error;
      }
    }
  }

  /** After the timeout it rejects with the last error. */
  async #patiently<T>(work: (call: CallOptions) => Promise<T>): Promise<T> {
    const end = signalAfter(this.#patienceMs);
    let obstacle: unknown;
    const attempt = (call: CallOptions): Promise<T> =>
      work(call).catch((error: unknown) => {
        obstacle = error instanceof CallAbortedError ? obstacle : error;
        throw error;
      });
    try {
      return await withRetry(attempt, end);
    } catch (error) {
      if (!end.aborted || error !== end.reason) {
        throw error;
      }
      throw obstacle instanceof NoSpaceError
        ? obstacle
        : new DeadlineExceededError(`no answer in ${this.#patienceMs} ms`, { cause: obstacle });
    }
  }
}
