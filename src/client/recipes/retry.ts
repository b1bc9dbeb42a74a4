// Retries calls with exponential backoff while members are unavailable or the leader changes.

import { setTimeout as sleep } from "node:timers/promises";
import { grpcStatus } from "../../base/index.ts";
import type { Lease } from "../sdk/index.ts";
import {
  CallAbortedError,
  type CallOptions,
  ClientClosedError,
  ClientError,
  LeaseNotFoundError,
  NoSpaceError,
  timerMs,
} from "../transport/index.ts";

const pauseMsMin = 50;
const pauseMsMax = 1_000;
const timeoutMsMin = 1_000;
const timeoutMsMax = 8_000;

const transientStatuses: ReadonlySet<number> = new Set([
  grpcStatus.unavailable,
  grpcStatus.deadlineExceeded,
  grpcStatus.resourceExhausted,
]);

/** A refusal for size has the same status as one for a full store, which is transient. */
const tooLargeWords = /larger than max|too much to return/;

/** So many connections in a row may break in the middle of an answer. */
const interruptionsMax = 5;

/** Whether a connection seems to have ended in the middle of a call. */
function isInterrupted(error: unknown): boolean {
  return (
    error instanceof ClientError &&
    !(error instanceof CallAbortedError) &&
    !(error instanceof ClientClosedError) &&
    error.code === undefined &&
    (error.status === grpcStatus.internal || error.status === grpcStatus.cancelled)
  );
}

/** Whether the same call may succeed later. */
function isTransient(error: unknown): boolean {
  return (
    error instanceof ClientError &&
    !(error instanceof CallAbortedError) &&
    !(error instanceof ClientClosedError) &&
    (transientStatuses.has(error.status) || error.code === "tooManyRequests") &&
    !tooLargeWords.test(error.message)
  );
}

/**
 * Calls until there is an answer: `work` must be such that doing it twice is doing it once, also
 * when the first time comes late, after whatever the caller did next (a member that is cut off may
 * keep a request and pass it on when it is back). So writes are tied to what they replace, or to a
 * lease that ends with them. Each attempt gets a time limit, short at first: a member that is cut
 * off from the others holds a call for as long as it may, while another would answer at once.
 * Rejects with the first error that is not transient, and with the signal's reason when it aborts.
 */
export async function withRetry<T>(
  work: (call: CallOptions) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  let timeoutMs = timeoutMsMin;
  let interruptions = 0;
  let hasWarned = false;
  for (let pauseMs = pauseMsMin; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    signal?.throwIfAborted();
    try {
      return await work({ timeoutMs, signal });
    } catch (error) {
      signal?.throwIfAborted();
      interruptions = isInterrupted(error) ? interruptions + 1 : 0;
      if (!isTransient(error) && (interruptions === 0 || interruptions > interruptionsMax)) {
        throw error;
      }
      if (error instanceof NoSpaceError && !hasWarned) {
        hasWarned = true;
        process.emitWarning(`a call waits until the store has room again: ${error.message}`);
      }
      timeoutMs = Math.min(2 * timeoutMs, timeoutMsMax);
      await pause(pauseMs * (0.5 + Math.random() / 2), signal);
    }
  }
}

/**
 * Gives a lease back, and with it its keys, however often it must be asked, for as long as it may
 * live: one that is left behind stands in others' way, and every new leader of the store gives it
 * its full time again. Rejects with ClientError for what asking again cannot mend.
 */
export async function revokeWithRetry(lease: Lease): Promise<void> {
  const end = signalAfter(lease.ttlSeconds * 1000);
  try {
    await withRetry((call) => lease.revoke(call), end);
  } catch (error) {
    if (!end.aborted) {
      throw error;
    }
  }
}

/** The same for whoever does not wait for it. */
export function revokeInBackground(lease: Lease): void {
  revokeWithRetry(lease).catch(() => undefined);
}

/** Whether a call failed since its lease had ended. The store may know that before its holder. */
export function wasLeaseLost(lease: Lease, error: unknown): boolean {
  return error instanceof LeaseNotFoundError || !lease.alive;
}

/** Aborts after `ms`, or after some weeks if that is longer. */
export function signalAfter(ms: number): AbortSignal {
  return AbortSignal.timeout(Math.ceil(timerMs(ms)));
}

/** Resolves after `ms`, or when the signal aborts. */
export async function pause(ms: number, signal?: AbortSignal): Promise<void> {
  await sleep(timerMs(ms), undefined, { signal }).catch(() => undefined);
}

/** `promise`, or a rejection with the signal's reason as soon as it aborts. */
export async function inTime<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) {
    return await promise;
  }
  promise.catch(() => undefined);
  signal.throwIfAborted();
  let onAbort = (): void => {};
  const aborted = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason);
    signal.addEventListener("abort", onAbort, { once: true });
  });
  try {
    return await Promise.race([promise, aborted]);
  } finally {
    signal.removeEventListener("abort", onAbort);
  }
}

/** A signal that aborts when one of these does. */
export function anyOf(...signals: readonly (AbortSignal | undefined)[]): AbortSignal {
  return AbortSignal.any(signals.filter((signal) => signal !== undefined));
}
