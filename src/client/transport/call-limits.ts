// The deadline and the signal of a call, which also hold for what it waits for before it is sent.

import { DeadlineExceededError } from "./client-error.ts";
import { abortedBy } from "./failures.ts";
import { orAborted, timerMs } from "./timers.ts";

export interface CallLimits {
  /** performance.now() at which the call must end; undefined for never. */
  readonly deadlineMs: number | undefined;
  readonly signal: AbortSignal | undefined;
}

/** What `promise` gives, unless the call ends before. `lateText` says what took too long. */
export async function inLimits<T>(
  promise: Promise<T>,
  limits: CallLimits,
  lateText: string,
): Promise<T> {
  const { deadlineMs = Number.POSITIVE_INFINITY, signal } = limits;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    const give = (): void => reject(new DeadlineExceededError(lateText, { unsent: true }));
    timer = setTimeout(give, timerMs(deadlineMs - performance.now()));
  });
  try {
    return await orAborted(Promise.race([promise, late]), signal, abortedBy);
  } finally {
    clearTimeout(timer);
  }
}
