// A lease that is renewed in the background and reports when it is lost.
//
// The servers end a lease when its time to live has passed since the last renewal that they
// received. The holder must not learn of this later than they do. So it counts the time from
// before it sent the renewal. `alive` reads the clock at the moment of the call: it is right
// even in a process that was stopped and continues, before any timer has fired.

import { setTimeout as sleep } from "node:timers/promises";
import {
  type CallOptions,
  callOptionNames,
  type Client,
  ClientClosedError,
  ClientError,
  elapsedMs,
  LeaseExistsError,
  LeaseNotFoundError,
  type Moment,
  momentNow,
  onAbort,
  optionCheck,
  takeManyListeners,
  timerMs,
} from "../transport/index.ts";
import { LeaseLostError, type LeaseEnd } from "./errors.ts";
import type { Connection } from "./scope.ts";

export interface LeaseOptions extends CallOptions {
  /** Seconds until the lease expires if it is not renewed. Servers may grant more. */
  readonly ttlSeconds: number;
}

const checkOptions = optionCheck<LeaseOptions>(
  "lease",
  { ...callOptionNames, ttlSeconds: true },
  { ttl: 'did you mean "ttlSeconds"?' },
);

const timeoutMsDefault = 5_000;
const retryPauseMs = 100;
/** A renewal is due after this part of the time to live. */
const renewalPart = 1 / 3;

/** A lease that is renewed in the background. `await using` revokes it, which deletes its keys. */
export class Lease implements AsyncDisposable {
  readonly id: bigint;
  /** The time to live that the servers granted, seconds. */
  readonly ttlSeconds: number;
  /** Resolves when the lease is over for any reason. Never rejects. */
  readonly lost: Promise<LeaseLostError>;
  readonly #connection: Connection;
  readonly #over = new AbortController();
  readonly #resolveLost: (error: LeaseLostError) => void;
  #renewedAt: Moment;
  #timer: NodeJS.Timeout | undefined;

  /** Made by `Quorate.lease`. */
  constructor(connection: Connection, id: bigint, ttlSeconds: number, grantedAt: Moment) {
    this.#connection = connection;
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.#renewedAt = grantedAt;
    const { promise, resolve } = Promise.withResolvers<LeaseLostError>();
    this.lost = promise;
    this.#resolveLost = resolve;
    connection.leases.add(this);
    takeManyListeners(this.#over.signal);
    this.#watchClock();
    void this.#keep();
  }

  /**
   * Aborts when the lease is over, also if this program revokes it or closes the store. Pass it to
   * whatever must end with the lease. The reason is a LeaseLostError, whose `released` tells
   * whether this program ended the lease.
   */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /**
   * Calls `listener` if the lease is lost, but not if this program ends it. Returns a function that
   * removes the listener.
   */
  onLost(listener: (error: LeaseLostError) => void): () => void {
    return onAbort(this.#over.signal, (error) => {
      if (error instanceof LeaseLostError && !error.released) {
        listener(error);
      }
    });
  }

  /** Whether the lease is valid, by the clock at this moment. */
  get alive(): boolean {
    return this.remainingMs > 0;
  }

  /** How long the lease is certainly valid without a renewal, milliseconds; 0 when it is over. */
  get remainingMs(): number {
    if (this.#over.signal.aborted) {
      return 0;
    }
    const left = this.ttlSeconds * 1000 - elapsedMs(this.#renewedAt);
    if (left <= 0) {
      this.#end("expired");
      return 0;
    }
    return left;
  }

  /** Throws LeaseLostError if the lease is over. */
  throwIfLost(): void {
    if (!this.alive) {
      throw this.#over.signal.reason;
    }
  }

  /**
   * Revokes the lease and deletes its keys. No error if it is over already. Rejects with
   * ClientError.
   */
  async revoke(options: CallOptions = {}): Promise<void> {
    this.#end("revoked");
    const { timeoutMs = timeoutMsDefault, signal } = options;
    // Revoking twice does what revoking once does, so it is tried until it is known to be done.
    await untilCertain(timeoutMs, signal, async (leftMs) => {
      const call = { timeoutMs: leftMs, signal };
      await this.#connection.client.leaseRevoke(this.id, call).catch((error: unknown) => {
        if (!(error instanceof LeaseNotFoundError)) {
          throw error;
        }
      });
    });
  }

  /** Revokes the lease. If that fails, it expires by itself. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.revoke().catch(() => {});
  }

  /** Stops the renewals, as when the store is closed. The lease expires when its time is over. */
  abandon(): void {
    this.#end("closed");
  }

  #end(why: LeaseEnd, cause?: unknown): void {
    if (this.#over.signal.aborted) {
      return;
    }
    clearTimeout(this.#timer);
    this.#connection.leases.delete(this);
    const error = new LeaseLostError(this.id, why, cause === undefined ? undefined : { cause });
    this.#resolveLost(error);
    this.#over.abort(error);
  }

  #watchClock(): void {
    const { remainingMs } = this;
    if (remainingMs > 0) {
      this.#timer = setTimeout(() => this.#watchClock(), timerMs(remainingMs));
    }
  }

  /** Renews the lease until it is over. Never rejects. */
  async #keep(): Promise<void> {
    const { signal } = this.#over;
    const pause = (ms: number): Promise<void> =>
      sleep(timerMs(ms), undefined, { signal }).catch(() => {});
    while (!signal.aborted) {
      await pause(this.ttlSeconds * 1000 * renewalPart - elapsedMs(this.#renewedAt));
      while (this.alive) {
        if (await this.#renew(this.remainingMs)) {
          break;
        }
        await pause(retryPauseMs);
      }
    }
  }

  /** Whether the renewal succeeded or the lease is over. */
  async #renew(timeoutMs: number): Promise<boolean> {
    const { signal } = this.#over;
    const sentAt = momentNow();
    try {
      const reply = await this.#connection.client.leaseKeepAliveOnce(this.id, {
        timeoutMs,
        signal,
      });
      if (reply.ttl <= 0) {
        this.#end("gone");
      } else if (this.alive) {
        this.#renewedAt = sentAt;
      }
      return true;
    } catch (error) {
      if (error instanceof LeaseNotFoundError) {
        this.#end("gone", error);
      }
      return signal.aborted;
    }
  }
}

/** A random id above 0 that fits int64. */
function randomLeaseId(): bigint {
  const [words] = [crypto.getRandomValues(new BigUint64Array(1))];
  return BigInt.asUintN(63, words[0] ?? 0n) || 1n;
}

/**
 * Grants a lease and renews it. The id is chosen here, so that the call can be repeated if its
 * answer was lost. Rejects with ClientError.
 */
export async function grantLease(connection: Connection, options: LeaseOptions): Promise<Lease> {
  checkOptions(options);
  const { ttlSeconds, timeoutMs = timeoutMsDefault, signal } = options;
  if (!(ttlSeconds > 0)) {
    throw new RangeError(`ttlSeconds must be above 0, not ${ttlSeconds}`);
  }
  const id = randomLeaseId();
  const ttl = Math.ceil(ttlSeconds);
  return await untilCertain(timeoutMs, signal, async (leftMs) => {
    const grantedAt = momentNow();
    const call = { timeoutMs: leftMs, signal };
    return new Lease(connection, id, await grantOnce(connection.client, id, ttl, call), grantedAt);
  });
}

/** Repeats `work` as long as it fails with an unknown outcome. */
async function untilCertain<T>(
  timeoutMs: number,
  signal: AbortSignal | undefined,
  work: (leftMs: number) => Promise<T>,
): Promise<T> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await work(Math.max(1, endMs - performance.now()));
    } catch (error) {
      const again = error instanceof ClientError && error.uncertain && signal?.aborted !== true;
      const isTime =
        performance.now() + retryPauseMs < endMs && !(error instanceof ClientClosedError);
      if (!again || !isTime) {
        throw error;
      }
      await sleep(retryPauseMs, undefined, { signal }).catch(() => {});
    }
  }
}

/** The granted seconds. A lease that exists already was granted by an earlier attempt. */
async function grantOnce(
  client: Client,
  id: bigint,
  ttl: number,
  options: CallOptions,
): Promise<number> {
  try {
    return (await client.leaseGrant({ id, ttl }, options)).ttl;
  } catch (error) {
    if (!(error instanceof LeaseExistsError)) {
      throw error;
    }
    return (await client.leaseKeepAliveOnce(id, options)).ttl;
  }
}
