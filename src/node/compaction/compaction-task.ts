// Runs the compaction of history as a low-priority background task.

import type { StateMachine } from "../apply/state-machine.ts";
import type { Checkpointer } from "../checkpoints/checkpointer.ts";
import type { Environment } from "../environment.ts";
import { type BackgroundTask, taskOnState } from "../loop/background-task.ts";
import { SteadyWrites } from "./steady-writes.ts";

interface CompactionParts extends Pick<Environment, "config" | "clock" | "metrics" | "lifecycle"> {
  readonly machine: Pick<StateMachine, "state" | "step" | "load">;
}

export class CompactionTask {
  readonly #parts: CompactionParts;
  readonly #checkpointer: Pick<Checkpointer, "nudge" | "flush">;
  readonly #task: BackgroundTask;
  #isStopped = false;

  constructor(parts: CompactionParts, checkpointer: Pick<Checkpointer, "nudge" | "flush">) {
    const { config, clock, machine } = parts;
    this.#parts = parts;
    this.#checkpointer = checkpointer;
    const writes = new SteadyWrites(config.quotaBytes);
    const mustYield = (): boolean => writes.havePriority(machine.state.store, clock.monotonicMs());
    this.#task = taskOnState(parts, { mustYield }, () => this.#step());
  }

  /** There may be something to compact. */
  wake(): void {
    this.#task.wake();
  }

  /** Continues a compaction that has stopped to wait for a checkpoint or a long read. */
  resume(): void {
    if (this.#parts.machine.state.stores.compactionPending) {
      this.#task.wake();
      this.#checkpointer.nudge();
    }
  }

  /** While writes wait for compaction, it runs without pauses. */
  writesStalled(): void {
    this.#task.hurry(true);
  }

  writesResumed(waitedMs: number): void {
    this.#task.hurry(false);
    this.#parts.metrics.work.compactionWaitSeconds.inc(waitedMs / 1000);
  }

  /** Waits for etcd's keys only: under steady writes, the data of release 0.2 always compacts. */
  async done(): Promise<void> {
    const { machine } = this.#parts;
    do {
      this.#task.wake();
      await this.#task.whenIdle(() => !machine.state.stores.hasMainSteps);
      await this.#checkpointer.flush({ sync: false });
    } while (machine.state.store.compactionPending && !this.#isStopped);
  }

  stop(): void {
    this.#isStopped = true;
    this.#task.stop();
  }

  #step(): boolean {
    const { clock, metrics, machine } = this.#parts;
    const { stores } = machine.state;
    const isMoreLeft = metrics.work.compactionStep(
      clock,
      () => stores.compactStep(),
      () => stores.compactionPending,
    );
    if (!isMoreLeft) {
      // Disk space is freed only by the next checkpoint, and no write may come to trigger one.
      this.#checkpointer.nudge();
    }
    return isMoreLeft;
  }
}
