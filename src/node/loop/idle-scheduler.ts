// When background work goes on that may take all the time that nobody else wants.
//
// After each step other events get their turn. If that took no time, the next step follows at once.
// If it did, others are busy, and the work rests until it has had only a small share of the time.
// The longer the work goes on, the more of it has gathered, and the larger the share becomes: so it
// is done in the end, however busy the member stays.

import type { Clock, Timer } from "../../base/index.ts";

/**
 * Other events took this long, milliseconds: it was more than a look at what there is, also on a
 * slow machine.
 */
const busyMs = 0.2;
const shareMin = 1 / 20;
const shareMax = 1 / 2;
/** The share grows by `shareMin` each time that the work has gone on for so long, milliseconds. */
const growMs = 5_000;
/** Without a step for so long the work was done, milliseconds, even if it was not told so. */
const forgetMs = 2_000;

export class IdleScheduler {
  readonly #clock: Clock;
  /** Since when there has been work, and when there was some last. */
  #sinceMs = Number.NEGATIVE_INFINITY;
  #lastMs = Number.NEGATIVE_INFINITY;
  #wasBusy = false;
  #rest: { readonly timer: Timer; readonly next: () => void } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `next` when it is time for it, after a step that took `workMs`. */
  wait(workMs: number, mustYield: boolean, restMsMax: () => number, next: () => void): void {
    const clock = this.#clock;
    const endedMs = clock.monotonicMs();
    if (endedMs - this.#lastMs > forgetMs) {
      this.#sinceMs = endedMs;
    }
    this.#lastMs = endedMs;
    clock.soon(() => {
      const othersMs = clock.monotonicMs() - endedMs;
      const isBusy = othersMs > busyMs;
      // Once may be chance: the system, too, lets a process wait.
      const yields = mustYield || (isBusy && this.#wasBusy);
      const dueMs = yields ? workMs / this.#share - workMs - othersMs : 0;
      const restMs = Math.min(dueMs, restMsMax());
      this.#wasBusy = isBusy;
      if (restMs > 0) {
        const timer = clock.after(restMs, () => {
          this.#rest = undefined;
          next();
        });
        this.#rest = { timer, next };
      } else {
        next();
      }
    });
  }

  endRest(): void {
    if (this.#rest !== undefined) {
      this.#rest.timer.cancel();
      this.#clock.soon(this.#rest.next);
      this.#rest = undefined;
    }
  }

  get #share(): number {
    const steps = (this.#lastMs - this.#sinceMs) / growMs;
    return Math.min(shareMax, shareMin * (1 + steps));
  }
}
