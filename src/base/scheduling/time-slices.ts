// Bounds the time that one kind of work takes in a turn of the event loop. What comes after that
// waits for later turns, in its order (docs/architecture/protocols.md).

import type { Clock } from "../environment.ts";
import { Fifo } from "../collections/fifo.ts";

const sliceMs = 10;
/** After the end of a turn, the next one is not looked for so long: most turns are far shorter. */
const unwatchedMs = 1;

/** A request that waits for a shorter command in each of its turns is still in time. */
const longCommandMs = 200;
const cooldownShare = 1 / 4;
const cooldownMsMax = 1_000;

/** For how long others should have the thread after a command that has held it for `tookMs`. */
export function cooldownMsAfter(tookMs: number): number {
  return tookMs < longCommandMs ? 0 : Math.min(cooldownMsMax, tookMs * cooldownShare);
}

export type LoopClock = Pick<Clock, "monotonicMs" | "soon">;

export class TimeSlices {
  readonly #clock: LoopClock;
  readonly #isHeld: () => boolean;
  readonly #waiting = new Fifo<() => void>();
  /** Whether `#endTurn` is due. */
  #isWatching = false;
  /** When `#isWatching` last changed. */
  #sinceMs = Number.NEGATIVE_INFINITY;
  #sliceEndMs = 0;

  /** No work is done while `isHeld`, which is asked in every turn. */
  constructor(clock: LoopClock, isHeld: () => boolean = () => false) {
    this.#clock = clock;
    this.#isHeld = isHeld;
  }

  /** Whether work may be done right now. If not, it is for `enqueue`. */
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

  /** Calls `work` at the end of this turn or of a later one. */
  enqueue(work: () => void): void {
    this.#waiting.push(work);
    this.#watch();
  }

  /** As `enqueue`, for work that runs later than `wake`, where it cannot be timed. */
  enqueueAwaited(wake: () => void, estimatedMs: number): void {
    this.enqueue(() => {
      this.#sliceEndMs -= estimatedMs;
      wake();
    });
  }

  /** Does the work that has waited longest, whatever the time. */
  runFirst(): void {
    this.#waiting.shift()?.();
  }

  #watch(): void {
    if (!this.#isWatching) {
      this.#isWatching = true;
      this.#sinceMs = this.#clock.monotonicMs();
      this.#clock.soon(this.#endTurn);
    }
  }

  readonly #endTurn = (): void => {
    this.#sliceEndMs = this.#clock.monotonicMs() + sliceMs;
    // What is enqueued meanwhile has had its turn.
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
