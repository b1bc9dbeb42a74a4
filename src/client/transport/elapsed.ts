// Elapsed time, for leases and for the age of cached data. It includes the time for which the
// machine was suspended, and does not change when somebody sets the wall clock.
//
// On Linux the monotonic clock of Node.js stops while the machine is suspended; on macOS and
// Windows it goes on. The uptime of the machine always goes on, but reading it on Linux costs a
// file access. So it is read only if the monotonic clock and the wall clock disagree: then
// either the machine was suspended or the wall clock was set.

import { uptime } from "node:os";

/** A moment by three clocks. */
export interface Moment {
  readonly monotonicMs: number;
  readonly wallMs: number;
  readonly uptimeMs: number;
}

/** The resolution of the uptime on Linux is 10 ms; clocks that differ by less agree. */
const toleranceMs = 20;
const countsSuspension = process.platform !== "linux";

export function momentNow(): Moment {
  return {
    monotonicMs: performance.now(),
    wallMs: Date.now(),
    uptimeMs: countsSuspension ? 0 : uptime() * 1000,
  };
}

/** Milliseconds since `then`; by up to 20 too many after a suspension, never too few. */
export function elapsedMs(then: Moment): number {
  const monotonicMs = performance.now() - then.monotonicMs;
  const wallMs = Date.now() - then.wallMs;
  if (countsSuspension || Math.abs(wallMs - monotonicMs) <= toleranceMs) {
    return monotonicMs;
  }
  const uptimeMs = uptime() * 1000 - then.uptimeMs;
  return uptimeMs - monotonicMs > toleranceMs ? uptimeMs + toleranceMs : monotonicMs;
}
