// Keeps the event loop awake for a moment while one client sends request after request.
//
// Falling asleep and being woken takes longer than answering a read. But polling takes CPU time, so
// it has a budget, which only the requests that it catches refill quickly.

import type { LoopClock } from "../../base/index.ts";
import { loopClock } from "./accept-queue.ts";

/** So many requests in a row came from one client: it is the only one that talks. */
const streakMin = 8;
/** The longest wait for one request. */
const windowMs = 0.1;
/** What a request adds to the budget if it comes during a poll. */
const rewardMs = 0.05;
/** This part of all time is added too, for finding out whether polling pays. */
const probeShare = 0.001;
/** Lets polling go on when the client is late now and then. */
const budgetMsMax = 1;
/** If half of so many caught requests had the process preempted, the client needs this core. */
const sampleSize = 32;

export class BusyPoll {
  /** Only the server command sets it: an embedded node must not spin the loop of its host. */
  isEnabled = false;
  readonly #clock: LoopClock;
  readonly #countPreemptions: () => number;
  #clientCount = 0;
  /** A number, so that nothing of a closed connection is kept. */
  #lastClient = 0;
  #streak = 0;
  #budgetMs = 0;
  #refilledMs = Number.NEGATIVE_INFINITY;
  /** Whether `#endTick` is due. */
  #isAwake = false;
  #hasHeard = false;
  /** Of the present poll. */
  #leftMs = 0;
  #turnStartMs = 0;
  #polledMs = 0;
  #sampled = 0;
  #preemptionsBefore = 0;

  constructor(clock: LoopClock, countPreemptions: () => number) {
    this.#clock = clock;
    this.#countPreemptions = countPreemptions;
  }

  /** The time that was spent on waiting, which Node.js counts as work. */
  get polledMs(): number {
    return this.#polledMs;
  }

  /** What a new connection gives to `heard`. */
  addClient(): number {
    return ++this.#clientCount;
  }

  /** A client has sent something. */
  heard(client: number): void {
    if (!this.isEnabled) {
      return;
    }
    this.#streak = client === this.#lastClient ? this.#streak + 1 : 1;
    this.#lastClient = client;
    if (this.#streak < streakMin) {
      return;
    }
    const nowMs = this.#clock.monotonicMs();
    const isCaught = this.#isAwake && !this.#hasHeard;
    const addedMs = (nowMs - this.#refilledMs) * probeShare + (isCaught ? rewardMs : 0);
    this.#budgetMs = Math.min(budgetMsMax, this.#budgetMs + addedMs);
    this.#refilledMs = nowMs;
    this.#hasHeard = true;
    if (isCaught && this.#sharesCore()) {
      this.#budgetMs = 0;
    }
    if (!this.#isAwake && this.#budgetMs >= windowMs) {
      this.#isAwake = true;
      this.#clock.soon(this.#endTick);
    }
  }

  /** Is asked for each caught request, and can tell at the end of a sample. */
  #sharesCore(): boolean {
    if (this.#sampled++ === 0) {
      this.#preemptionsBefore = this.#countPreemptions();
    }
    if (this.#sampled < sampleSize) {
      return false;
    }
    this.#sampled = 0;
    return this.#countPreemptions() - this.#preemptionsBefore >= sampleSize / 2;
  }

  readonly #endTick = (): void => {
    const nowMs = this.#clock.monotonicMs();
    if (this.#hasHeard) {
      this.#hasHeard = false;
      this.#leftMs = this.#budgetMs >= windowMs ? windowMs : 0;
    } else {
      // A longer tick had other work.
      const spentMs = Math.min(this.#leftMs, nowMs - this.#turnStartMs);
      this.#leftMs -= spentMs;
      this.#budgetMs -= spentMs;
      this.#polledMs += spentMs;
    }
    this.#turnStartMs = nowMs;
    this.#isAwake = this.#leftMs > 0 && this.#streak >= streakMin;
    if (this.#isAwake) {
      this.#clock.soon(this.#endTick);
    }
  };
}

/** One for all ports, since they share the event loop. */
export const busyPoll = new BusyPoll(
  loopClock,
  () => process.resourceUsage().involuntaryContextSwitches,
);
