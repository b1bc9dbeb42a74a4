// Runs the compaction of a member's stores in the time that it has to spare (loop/spare-time.ts).
//
// Under steady writes a member looks idle whenever its clients wait for the disk or for other
// members. But each write would then wait behind a step several times on its way. So steady writes
// of etcd's keys count as being busy, up to half of the quota. Those of other keys do not: their
// compaction follows them all the time, so there is no quieter time to leave it to.

import type { Clock } from "../../base/index.ts";
import type { WorkMetrics } from "../work-metrics.ts";
import type { StateMachine } from "../state/state-machine.ts";
import type { SteppedWorkOptions } from "../loop/stepped-work.ts";

const windowMs = 100;
const steadyRevisionsPerSecondMin = 200;
/** Of the quota: with more in use, space matters more than latency. */
const roomyShareMax = 1 / 2;

interface WrittenStore {
  readonly revision: number;
  readonly sizeInUseBytes: number;
}

export class SteadyWrites {
  readonly #roomyBytesMax: number;
  #sinceMs = Number.NEGATIVE_INFINITY;
  #revision = 0;
  #areSteady = false;

  constructor(quotaBytes: number) {
    this.#roomyBytesMax = quotaBytes > 0 ? quotaBytes * roomyShareMax : Number.POSITIVE_INFINITY;
  }

  /** Whether they have priority over compaction, judged by the last whole window. */
  havePriority({ revision, sizeInUseBytes }: WrittenStore, nowMs: number): boolean {
    const elapsedMs = nowMs - this.#sinceMs;
    if (elapsedMs >= windowMs) {
      const perSecond = ((revision - this.#revision) * 1000) / elapsedMs;
      this.#areSteady = perSecond >= steadyRevisionsPerSecondMin;
      this.#sinceMs = nowMs;
      this.#revision = revision;
    }
    return this.#areSteady && sizeInUseBytes <= this.#roomyBytesMax;
  }
}

interface CompactingMember {
  readonly machine: Pick<StateMachine, "state">;
  readonly checkpointer: { nudge(): void };
}

export function compactionWork(
  { machine, checkpointer }: CompactingMember,
  quotaBytes: number,
  clock: Clock,
  metrics: WorkMetrics,
): Pick<SteppedWorkOptions, "rest" | "step"> {
  const writes = new SteadyWrites(quotaBytes);
  return {
    rest: { mustYield: () => writes.havePriority(machine.state.store, clock.monotonicMs()) },
    step: () => {
      const { stores } = machine.state;
      const isMoreLeft = metrics.compactionStep(
        clock,
        () => stores.compactStep(),
        () => stores.compactionPending,
      );
      if (!isMoreLeft) {
        // What it freed is free on disk only with the next checkpoint, and nothing else may come.
        checkpointer.nudge();
      }
      return isMoreLeft;
    },
  };
}
