// Helpers for timers and abort signals.

import { setMaxListeners } from "node:events";
import { timerMsMax } from "../../base/index.ts";

/** One signal may end any number of calls: Node.js shall not warn of a leak at the eleventh. */
export function takeManyListeners(signal: AbortSignal): void {
  setMaxListeners(0, signal);
}

/** Calls back when `signal` aborts, now if it has already; returns what takes the listener off. */
export function onAbort(signal: AbortSignal, listener: (reason: unknown) => void): () => void {
  const told = (): void => listener(signal.reason);
  if (signal.aborted) {
    told();
    return () => {};
  }
  signal.addEventListener("abort", told, { once: true });
  return () => signal.removeEventListener("abort", told);
}

/** `ms` as a timer takes it. */
export function timerMs(ms: number): number {
  return Math.min(Math.max(0, ms), timerMsMax);
}

/** `promise`, or a rejection with `reason()` as soon as `signal` aborts. */
export function orAborted<T>(
  promise: Promise<T>,
  signal: AbortSignal | undefined,
  reason: (signal: AbortSignal) => Error,
): Promise<T> {
  if (signal === undefined) {
    return promise;
  }
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(reason(signal));
    if (signal.aborted) {
      abort();
    }
    signal.addEventListener("abort", abort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
  });
}
