// The real clock until it is stopped, as when its member is killed. From then on nothing that waits
// is called, nor keeps the process running.

import { type Clock, PassingSet, type Timer } from "../base/index.ts";
import { realClock } from "../node/index.ts";

export class StoppableClock implements Clock {
  readonly #timers = new PassingSet<Timer>();
  #isStopped = false;

  monotonicMs(): number {
    return realClock.monotonicMs();
  }

  wallMs(): number {
    return realClock.wallMs();
  }

  after(delayMs: number, callback: () => void): Timer {
    const timer = realClock.after(delayMs, () => {
      this.#timers.delete(timer);
      callback();
    });
    const cancel = (): void => {
      this.#timers.delete(timer);
      timer.cancel();
    };
    this.#timers.add(timer);
    if (this.#isStopped) {
      cancel();
    }
    return { cancel };
  }

  soon(callback: () => void): void {
    realClock.soon(() => {
      if (!this.#isStopped) {
        callback();
      }
    });
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) {
      timer.cancel();
      this.#timers.delete(timer);
    }
  }
}
