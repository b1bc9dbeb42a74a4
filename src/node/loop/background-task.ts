// Runs background work in small steps between requests: compaction, watchers that catch up,
// hashing. If a step needs records that are not in memory, they are loaded and the step runs again.

import type { Clock } from "../../base/index.ts";
import { MissingRecords } from "../../state/paging/index.ts";
import { IdleScheduler } from "./idle-scheduler.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Environment } from "../environment.ts";

/**
 * The pause between steps, milliseconds; 0 lets other events run and continues. With an object the
 * work takes the time that others leave (idle-scheduler.ts). While its `mustYield` is true, the
 * member counts as busy even if it looks idle.
 */
export type Pacing = number | { mustYield(): boolean };

/** What seems to have been a long step may have been a pause of the whole process. */
const pauseMsMax = 200;
/** The same while somebody waits for the end of the work. */
const awaitedPauseMsMax = 2;

export interface BackgroundTaskOptions {
  /** One bounded chunk of work; true while more is left. */
  readonly step: () => boolean;
  readonly load: (missing: MissingRecords) => Promise<void>;
  readonly clock: Clock;
  readonly pacing: Pacing;
  readonly onFatal: (error: unknown) => void;
}

interface Waiter {
  readonly resolve: () => void;
  readonly isDone: (() => boolean) | undefined;
}

export class BackgroundTask {
  readonly #options: BackgroundTaskOptions;
  readonly #idle: IdleScheduler;
  /** Time that the step has taken so far, milliseconds, with attempts that missed something. */
  #workMs = 0;
  #active = false;
  #stopped = false;
  #isHurried = false;
  readonly #waiters = new Set<Waiter>();

  constructor(options: BackgroundTaskOptions) {
    this.#options = options;
    this.#idle = new IdleScheduler(options.clock);
  }

  /** There may be work: begins unless it is in progress. */
  wake(): void {
    if (!this.#active && !this.#stopped) {
      this.#active = true;
      this.#next();
    }
  }

  /** While others wait for the work, it does not pause. */
  hurry(isHurried: boolean): void {
    this.#isHurried = isHurried;
    if (isHurried) {
      this.#idle.endPause();
      this.wake();
    }
  }

  /**
   * Resolves when no step is left, or `isDone` holds after a step; at once when none is in
   * progress.
   */
  whenIdle(isDone?: () => boolean): Promise<void> {
    return this.#active
      ? new Promise((resolve) => {
          this.#waiters.add({ resolve, isDone });
        })
      : Promise.resolve();
  }

  stop(): void {
    this.#stopped = true;
    this.#becomeIdle();
  }

  #next(): void {
    const { clock, pacing } = this.#options;
    const run = (): void => this.#step();
    if (typeof pacing !== "number") {
      const workMs = this.#workMs;
      this.#workMs = 0;
      const mustYield = this.#waiters.size === 0 && pacing.mustYield();
      this.#idle.wait(workMs, mustYield, () => this.#pauseMsMax, run);
    } else if (pacing > 0) {
      clock.after(pacing, run);
    } else {
      clock.soon(run);
    }
  }

  get #pauseMsMax(): number {
    return this.#isHurried ? 0 : this.#waiters.size > 0 ? awaitedPauseMsMax : pauseMsMax;
  }

  #step(): void {
    if (this.#stopped) {
      return;
    }
    const startedMs = this.#options.clock.monotonicMs();
    try {
      const isMoreLeft = this.#options.step();
      this.#noteWork(startedMs);
      if (isMoreLeft) {
        this.#release();
        this.#next();
      } else {
        this.#becomeIdle();
      }
    } catch (error) {
      if (!(error instanceof MissingRecords)) {
        this.#options.onFatal(error);
        return;
      }
      this.#noteWork(startedMs);
      this.#options.load(error).then(
        () => this.#step(),
        (failure: unknown) => this.#options.onFatal(failure),
      );
    }
  }

  #noteWork(startedMs: number): void {
    this.#workMs += this.#options.clock.monotonicMs() - startedMs;
  }

  #becomeIdle(): void {
    this.#active = false;
    this.#release();
  }

  #release(): void {
    for (const waiter of this.#waiters) {
      if (!this.#active || waiter.isDone?.()) {
        this.#waiters.delete(waiter);
        waiter.resolve();
      }
    }
  }
}

export interface TaskParts extends Pick<Environment, "clock" | "lifecycle"> {
  readonly machine: Pick<StateMachine, "step" | "load">;
}

/** A task whose steps read or change the replicated state. */
export function taskOnState(
  { clock, lifecycle, machine }: TaskParts,
  pacing: Pacing,
  step: () => boolean,
): BackgroundTask {
  return new BackgroundTask({
    step: () => machine.step(step),
    load: (missing) => machine.load(missing),
    clock,
    pacing,
    onFatal: lifecycle.fail,
  });
}
