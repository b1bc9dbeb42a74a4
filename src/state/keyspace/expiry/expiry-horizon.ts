// Keeps linearizable reads from returning a key that may have expired. Keys are hidden by the
// replicated clock, which lags behind the true time. A read that meets a deadline between the two
// waits until the log has moved the clock.

import { StacklessError } from "../../../base/index.ts";

/** The latest time that the leader's clock may show now. Only asked where a deadline is met. */
export type ExpiryHorizon = () => number;

/** The read must be retried after the leader could move the clock. */
export class ClockBehind extends StacklessError {}

/** For a deadline that the clock of the state has not passed, or 0. Throws ClockBehind. */
export function checkDeadline(deadlineMs: number, horizon: ExpiryHorizon | undefined): void {
  if (deadlineMs !== 0 && horizon !== undefined && deadlineMs < horizon()) {
    throw new ClockBehind("a deadline may have passed");
  }
}
