// Gives the snapshot exchange its source: the engine at a checkpoint, as a stream of chunks.

import { streamSnapshot } from "../../storage/index.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Checkpointer } from "../checkpoints/checkpointer.ts";
import type { Environment } from "../environment.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";
import { LaggingMembers } from "./lagging-members.ts";
import { SnapshotExchange, type SnapshotExchangeCore } from "./snapshot-exchange.ts";

interface SnapshotParts extends Omit<Environment, "rng" | "metrics"> {
  readonly driver: SnapshotExchangeCore["driver"] & Pick<RaftDriver, "raft">;
  readonly machine: Pick<StateMachine, "state">;
}

export function makeSnapshotExchange(
  parts: SnapshotParts,
  checkpointer: Pick<Checkpointer, "atPoint" | "openEngine">,
): SnapshotExchange {
  const { config, disk, logger, lifecycle, driver, machine } = parts;
  const streamState: SnapshotExchangeCore["streamState"] = () =>
    checkpointer.atPoint({ sync: false }, (meta, engine) => ({
      meta,
      chunks: streamSnapshot(engine, { clusterId: config.clusterId, meta }, (error) => {
        // Installing a snapshot closes the old engine under its readers.
        if (engine === checkpointer.openEngine) {
          lifecycle.fail(error);
        }
      }),
    }));
  const node = {
    raft: () => driver.raft.status(),
    stateBytes: () => machine.state.stores.sizeInUseBytes,
  };
  const lagging = new LaggingMembers(node, disk.wal.archive, logger);
  return new SnapshotExchange({ driver, streamState }, parts, lagging, lifecycle.fail);
}
