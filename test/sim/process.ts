// One run of a member's process: everything that calls into it (timers, frames, finished disk
// operations) goes through `run`, so that a paused process hears nothing until it resumes and a
// dead one hears nothing ever again. Its clock may run fast or slow and its wall clock may jump.

import type { Clock, Timer } from "../../src/base/index.ts";
import type { Scheduler } from "./devices/scheduler.ts";

export interface ClockFault {
  /** How fast this process' monotonic time runs; 1 is true time. */
  readonly rate: number;
  readonly wallOffsetMs: number;
}

/** The date at which a run begins. */
export const wallClockStartMs = 1_700_000_000_000;

/** An event inside a process costs some time, so that ticks do not all fall on one instant. */
const turnMs = 0.01;

export class SimProcess {
  readonly #scheduler: Scheduler;
  readonly #startedMs: number;
  readonly #fault: ClockFault;
  #wallJumpMs = 0;
  /** How long its machine has slept, and since when it does. */
  #sleptMs = 0;
  #asleepSinceMs: number | undefined;
  #alive = true;
  #held: (() => void)[] | undefined;
  #awakeSinceMs: number;
  #pausedSinceMs: number | undefined;
  /** Of all pauses that have ended. */
  pausedMs = 0;
  /** Set by each event in this process; whoever checks it puts it back. */
  ran = false;

  constructor(scheduler: Scheduler, fault: ClockFault) {
    this.#scheduler = scheduler;
    this.#startedMs = scheduler.nowMs;
    this.#awakeSinceMs = scheduler.nowMs;
    this.#fault = fault;
  }

  get alive(): boolean {
    return this.#alive;
  }

  get paused(): boolean {
    return this.#held !== undefined;
  }

  /** When it last started or resumed. */
  get awakeSinceMs(): number {
    return this.#awakeSinceMs;
  }

  readonly clock: Clock = {
    monotonicMs: () => this.#monotonicMs(),
    wallMs: () =>
      wallClockStartMs +
      this.#fault.wallOffsetMs +
      this.#wallJumpMs +
      (this.#scheduler.nowMs - this.#startedMs) * this.#fault.rate,
    after: (delayMs, callback) => this.after(delayMs / this.#fault.rate, callback),
    soon: (callback) => {
      this.after(turnMs, callback);
    },
  };

  /** Calls into this process now, or when it resumes; never once it is dead. */
  run(callback: () => void): void {
    if (!this.#alive) {
      return;
    }
    if (this.#held === undefined) {
      this.ran = true;
      callback();
    } else {
      this.#held.push(callback);
    }
  }

  /** Calls into this process after `delayMs` of true time. */
  after(delayMs: number, callback: () => void): Timer {
    let cancelled = false;
    const timer = this.#scheduler.after(delayMs, () =>
      this.run(() => {
        if (!cancelled) {
          callback();
        }
      }),
    );
    return {
      cancel: () => {
        cancelled = true;
        timer.cancel();
      },
    };
  }

  jumpWallClock(byMs: number): void {
    this.#wallJumpMs += byMs;
  }

  /** With its machine, if that sleeps: then its monotonic clock stands still. */
  pause(isAsleep = false): void {
    this.#held ??= [];
    this.#pausedSinceMs ??= this.#scheduler.nowMs;
    if (isAsleep) {
      this.#asleepSinceMs ??= this.#scheduler.nowMs;
    }
  }

  /** What was held comes in at once, in order, one event each. */
  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    this.#awakeSinceMs = this.#scheduler.nowMs;
    this.pausedMs += this.#awakeSinceMs - (this.#pausedSinceMs ?? this.#awakeSinceMs);
    this.#pausedSinceMs = undefined;
    this.#sleptMs += this.#asleepMs;
    this.#asleepSinceMs = undefined;
    for (const callback of held) {
      this.#scheduler.after(0, () => this.run(callback));
    }
  }

  kill(): void {
    this.#alive = false;
    this.#held = undefined;
  }

  get #asleepMs(): number {
    return this.#scheduler.nowMs - (this.#asleepSinceMs ?? this.#scheduler.nowMs);
  }

  #monotonicMs(): number {
    const sleptMs = this.#sleptMs + this.#asleepMs;
    return (this.#scheduler.nowMs - this.#startedMs - sleptMs) * this.#fault.rate;
  }
}
