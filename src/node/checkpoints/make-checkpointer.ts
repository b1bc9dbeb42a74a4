// Connects the checkpointer to the state machine and the log.

import type { LogIndex } from "../../base/index.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Environment } from "../environment.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";
import { Checkpointer } from "./checkpointer.ts";
import { keepFrom, logGrowthBytesMax } from "./log-truncation.ts";

/** Growth of the log on disk that forces a synced checkpoint, whatever --snapshot-count says. */
const walSizeBytesMax = 256 * 1024 * 1024;

interface CheckpointerParts
  extends Pick<Environment, "config" | "clock" | "disk" | "metrics" | "lifecycle"> {
  readonly driver: Pick<RaftDriver, "raft" | "compactTo">;
  readonly machine: Pick<
    StateMachine,
    "state" | "takeCheckpoint" | "paused" | "pendingBytes" | "applied"
  >;
}

export function makeCheckpointer(parts: CheckpointerParts, afterWrite: () => void): Checkpointer {
  const { config, clock, disk, metrics, lifecycle, driver, machine } = parts;
  const source = {
    take: () => machine.takeCheckpoint(),
    done: () => machine.state.stores.checkpointDone(),
    paused: () => machine.paused,
    pendingBytes: () => machine.pendingBytes,
    isGathering: () => machine.state.data.records.hasChanges,
    applied: () => machine.applied,
    logBytes: () => driver.raft.logSizeBytes,
    keepFrom: (index: LogIndex) => keepFrom(driver.raft, index, config.catchUpEntries),
  };
  const synced = disk.recovered.snapshot?.index ?? (0 as LogIndex);
  const limits = { snapshotCount: config.snapshotCount, logGrowthBytesMax, walSizeBytesMax };
  return new Checkpointer(disk.engine, disk.wal, clock, source, synced, limits, {
    onCut: (keep) => driver.compactTo(keep),
    onWrite: (elapsedMs, isSynced) => {
      metrics.checkpoint(elapsedMs, isSynced);
      afterWrite();
    },
    onFatal: lifecycle.fail,
  });
}
