// Limits the time that one kind of work takes in a tick of the event loop. Further work is queued
// for later ticks, in order.

import type { Clock } from "../environment.ts";
import { Fifo } from "../collections/fifo.ts";

const sliceMs = 10;
/** After a tick has ended, timing resumes only after this long: most ticks are far shorter. */
const unwatchedMs = 1;

/** A request that waits behind a shorter command in each tick still finishes in time. */
const longCommandMs = 200;
const cooldownShare = 1 / 4;
const cooldownMsMax = 1_000;

/** How long to pause after a command that has blocked the thread for `tookMs`. */
export function cooldownMsAfter(tookMs: number): number {
  return tookMs < longCommandMs ? 0 : Math.min(cooldownMsMax, tookMs * cooldownShare);
}

export type LoopClock = Pick<Clock, "monotonicMs" | "soon">;

export class TimeSlices {
  readonly #clock: LoopClock;
  readonly #isHeld: () => boolean;
  readonly #waiting = new Fifo<() => void>();
  /** Whether `#endTick` is scheduled. */
  #isWatching = false;
  /** When `#isWatching` last changed. */
  #sinceMs = Number.NEGATIVE_INFINITY;
  #sliceEndMs = 0;

  /** No work runs while `isHeld`, which is checked in every tick. */
  constructor(clock: LoopClock, isHeld: () => boolean = () => false) {
    this.#clock = clock;
    this.#isHeld = isHeld;
  }

  /** Whether work may run right now. If not, pass it to `enqueue`. */
  admits(): boolean {
    if (this.#waiting.length > 0 || this.#isHeld()) {
      return false;
    }
    const elapsedMs = this.#clock.monotonicMs() - this.#sinceMs;
    if (this.#isWatching) {
      return elapsedMs < sliceMs;
    }
    if (elapsedMs >= unwatchedMs) {
      this.#watch();
    }
    return true;
  }

  /** Calls `work` at the end of this tick or of a later one. */
  enqueue(work: () => void): void {
    this.#waiting.push(work);
    this.#watch();
  }

  /** Like `enqueue`, for work that runs after `wake` has returned and so cannot be timed. */
  enqueueAwaited(wake: () => void, estimatedMs: number): void {
    this.enqueue(() => {
      this.#sliceEndMs -= estimatedMs;
      wake();
    });
  }

  /** Runs the oldest queued work, even if the slice is used up. */
  runFirst(): void {
    this.#waiting.shift()?.();
  }

  #watch(): void {
    if (!this.#isWatching) {
      this.#isWatching = true;
      this.#sinceMs = this.#clock.monotonicMs();
      this.#clock.soon(this.#endTick);
    }
  }

  readonly #endTick = (): void => {
    this.#sliceEndMs = this.#clock.monotonicMs() + sliceMs;
    // Work that is enqueued meanwhile waits for the next tick.
    let left = this.#isHeld() ? 0 : this.#waiting.length;
    try {
      for (; left > 0 && this.#clock.monotonicMs() < this.#sliceEndMs; left--) {
        this.runFirst();
      }
    } finally {
      this.#isWatching = false;
      this.#sinceMs = this.#clock.monotonicMs();
      if (this.#waiting.length > 0) {
        this.#watch();
      }
    }
  };
}
