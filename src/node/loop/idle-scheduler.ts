// Schedules low-priority background work in the idle time of the event loop.
//
// After each step other events run. If that took no time, the next step follows at once. If it did,
// others are busy, and the work pauses until it has had only a small share of the time. The longer
// the work goes on, the more of it has accumulated, and the larger the share becomes: so it is done
// in the end, however busy the member stays.

import type { Clock, Timer } from "../../base/index.ts";

/**
 * Other events took this long, milliseconds: it was more than a look at what there is, also on a
 * slow machine.
 */
const busyMs = 0.2;
const shareMin = 1 / 20;
const shareMax = 1 / 2;
/**
 * The share grows by `shareMin` each time that the work has gone on for this long, milliseconds.
 */
const growMs = 5_000;
/** Without a step for this long the work was done, milliseconds, even if it was not told so. */
const forgetMs = 2_000;

export class IdleScheduler {
  readonly #clock: Clock;
  /** Since when there has been work, and when there was some last. */
  #sinceMs = Number.NEGATIVE_INFINITY;
  #lastMs = Number.NEGATIVE_INFINITY;
  #wasBusy = false;
  #pause: { readonly timer: Timer; readonly next: () => void } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `next` when it is time for it, after a step that took `workMs`. */
  wait(workMs: number, mustYield: boolean, pauseMsMax: () => number, next: () => void): void {
    const clock = this.#clock;
    const endedMs = clock.monotonicMs();
    if (endedMs - this.#lastMs > forgetMs) {
      this.#sinceMs = endedMs;
    }
    this.#lastMs = endedMs;
    clock.soon(() => {
      const othersMs = clock.monotonicMs() - endedMs;
      const isBusy = othersMs > busyMs;
      // A single delay may come from the operating system's scheduler.
      const yields = mustYield || (isBusy && this.#wasBusy);
      const dueMs = yields ? workMs / this.#share - workMs - othersMs : 0;
      const pauseMs = Math.min(dueMs, pauseMsMax());
      this.#wasBusy = isBusy;
      if (pauseMs > 0) {
        const timer = clock.after(pauseMs, () => {
          this.#pause = undefined;
          next();
        });
        this.#pause = { timer, next };
      } else {
        next();
      }
    });
  }

  endPause(): void {
    if (this.#pause !== undefined) {
      this.#pause.timer.cancel();
      this.#clock.soon(this.#pause.next);
      this.#pause = undefined;
    }
  }

  get #share(): number {
    const steps = (this.#lastMs - this.#sinceMs) / growMs;
    return Math.min(shareMax, shareMin * (1 + steps));
  }
}
