// The lease by which a leader answers linearizable reads without asking anybody (dissertation
// 6.4.1).
//
// A voter that has heard a leader gives no vote for a time that it has told (vote-promise.ts). So
// once a quorum has answered a numbered heartbeat, nobody else can be elected for that long,
// counted from when the heartbeat was *sent*. The caller tells the time; the core reads no clock.
//
// Clocks are trusted this far: each runs at most a fifth too fast or too slow. Monotonic clocks
// stand still while a machine is suspended, so the wall clock must agree on the time that has
// passed.
//
// There is no lease
//   - while a change of the members is under way, as another quorum might elect somebody;
//   - after it, until voters have answered what was sent since;
//   - once this leader has told somebody to stand for election, for the rest of its term: whoever
//     that member asks votes for it at once, and the message may arrive late.

import type { LogIndex } from "../base/index.ts";
import type { CoreState } from "./core-state.ts";
import type { Progress } from "./progress.ts";
import type { ClockReading } from "./ready.ts";
import type { Tracker } from "./tracker.ts";

/** In a second of true time a clock shows so many fifths of a second, at least and at most. */
const slowestFifths = 4;
const fastestFifths = 6;
/** Wall clocks show whole milliseconds, and are corrected by some now and then. */
const wallSlackMs = 20;
/** Heartbeats that may wait for their answers; older ones prolong no lease. */
const heartbeatsMax = 16;

interface SentHeartbeat {
  readonly number: number;
  readonly at: ClockReading;
}

export class ReadLease {
  readonly #core: CoreState;
  readonly #tracker: Tracker;
  /** Ascending. */
  #sent: SentHeartbeat[] = [];
  /** Heartbeats with this number have yet to leave. */
  #unsent: number | undefined;
  /** Voters count if they hold the log up to here; undefined while no lease is used. */
  #leastMatch: LogIndex | undefined;
  #hasAbdicated = false;

  constructor(core: CoreState, tracker: Tracker) {
    this.#core = core;
    this.#tracker = tracker;
  }

  /** Whether heartbeats need numbers. */
  get isUsed(): boolean {
    return this.#leastMatch !== undefined;
  }

  /** The first heartbeats with `number` were made, and leave at the next `sending`. */
  made(number: number): void {
    this.#unsent = number;
  }

  /** What was made leaves at `now` or later. Without a time no lease is used. */
  sending(now: ClockReading | undefined): void {
    if (now === undefined) {
      this.#endUse();
    } else {
      // With the first time that it gives, the caller says that all members know the rules. A voter
      // that holds what is committed by then cannot go back to a version that does not.
      this.#leastMatch ??= this.#core.log.commit;
      if (this.#unsent !== undefined) {
        this.#sent.push({ number: this.#unsent, at: now });
      }
      if (this.#sent.length > heartbeatsMax) {
        this.#sent.shift();
      }
    }
    this.#unsent = undefined;
  }

  #endUse(): void {
    if (this.#leastMatch !== undefined) {
      this.#leastMatch = undefined;
      this.#sent = [];
    }
  }

  /** `voter` has answered the heartbeat with `number`, so it heard this leader after all before. */
  answered(voter: Progress, number: number): void {
    const heard = this.#sent.findLast((heartbeat) => heartbeat.number <= number);
    if (heard !== undefined) {
      const promiseMs = this.#core.promisesMs.get(voter.id) ?? 0;
      voter.promise = { from: heard.at, forMs: (promiseMs * slowestFifths) / fastestFifths };
    }
  }

  abdicate(): void {
    this.#hasAbdicated = true;
  }

  /** The members have changed: only answers to what is sent from now on count. */
  reset(): void {
    this.#sent = [];
    this.#unsent = undefined;
    for (const progress of this.#tracker.others) {
      progress.promise = undefined;
    }
  }

  /**
   * Whether a quorum elects nobody else yet. `confIndex` is the last change of the members in the
   * log, or an entry after it. A voter that does not hold it might take others for the voters after
   * a restart.
   */
  holds(now: ClockReading | undefined, confIndex: LogIndex): boolean {
    if (now === undefined || this.#leastMatch === undefined || this.#hasAbdicated) {
      return false;
    }
    const least = Math.max(this.#leastMatch, confIndex);
    return (
      confIndex <= this.#core.log.applied &&
      this.#tracker.isQuorum((voter) => voter.match >= least && keepsPromise(voter, now))
    );
  }
}

function keepsPromise({ promise }: Progress, now: ClockReading): boolean {
  if (promise === undefined) {
    return false;
  }
  const elapsedMs = now.monotonicMs - promise.from.monotonicMs;
  const wallElapsedMs = now.wallMs - promise.from.wallMs;
  return (
    Math.max(elapsedMs, wallElapsedMs) < promise.forMs && wallElapsedMs > elapsedMs - wallSlackMs
  );
}
