// Converts between Memcached's expiry times and deadlines.

import { type ClockOffset, fromUnixMs } from "../../../state/keyspace/index.ts";

/** More seconds than 30 days are a time since 1970. */
const relativeSecondsMax = 2_592_000;

/** By the clock of the state; 0 for never. What is not after `nowMs` has expired already. */
export function deadlineOf(clock: ClockOffset, expirySeconds: number, nowMs: number): number {
  if (expirySeconds === 0) {
    return 0;
  }
  if (expirySeconds < 0) {
    return 1;
  }
  const timeMs = expirySeconds * 1_000;
  return expirySeconds > relativeSecondsMax ? fromUnixMs(clock, timeMs) : nowMs + timeMs;
}

/** Whole seconds, -1 for a key that never expires. */
export function secondsLeft(deadlineMs: number, nowMs: number): number {
  return deadlineMs === 0 ? -1 : Math.max(0, Math.ceil((deadlineMs - nowMs) / 1_000));
}
