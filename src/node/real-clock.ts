// The clock of a real process.

import { performance } from "node:perf_hooks";
import { type Clock, type Timer, timerMsMax } from "../base/index.ts";

export const realClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  after(delayMs: number, callback: () => void): Timer {
    if (delayMs > timerMsMax) {
      let part = realClock.after(timerMsMax, () => {
        part = realClock.after(delayMs - timerMsMax, callback);
      });
      return { cancel: () => part.cancel() };
    }
    // Of a time that has passed Node.js would warn, in the middle of the log.
    const timer = setTimeout(callback, Math.max(0, delayMs));
    return { cancel: () => clearTimeout(timer) };
  },
  soon(callback: () => void): void {
    setImmediate(callback);
  },
};
