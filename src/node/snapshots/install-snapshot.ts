// Replaces the state of this member by a snapshot from the leader.

import type { SnapshotMeta } from "../../base/index.ts";
import { openState } from "../apply/replicated-state.ts";
import type { Parts } from "../parts.ts";

type InstallParts = Parts<
  | "config"
  | "rng"
  | "disk"
  | "logger"
  | "metrics"
  | "machine"
  | "checkpointer"
  | "proposer"
  | "readIndex"
  | "stateReads"
  | "membership"
  | "snapshots"
>;

export interface InstallHooks {
  /** Watches of the new state need to read history. */
  onWatchesBehind(): void;
  onInstalled(): void;
}

export async function installSnapshot(
  parts: InstallParts,
  meta: SnapshotMeta,
  hooks: InstallHooks,
): Promise<void> {
  const { config, rng, metrics, machine, checkpointer, snapshots } = parts;
  const received = snapshots.take(meta);
  metrics.installing.set(1);
  await checkpointer.suspend();
  await machine.quiesce();
  const engine = await received.install();
  const { operations } = machine.state.applier;
  const { state, applied } = await openState(engine, { ...config, rng, operations });
  // Nothing awaits until all parts have switched to the new state.
  const { hub } = machine.state;
  state.hub.onCatchUp(hooks.onWatchesBehind);
  parts.proposer.queue.stateReplaced();
  machine.replace(state, engine, applied);
  parts.stateReads.stateReplaced();
  state.hub.adopt(hub);
  checkpointer.resume(engine, meta);
  parts.membership.announce();
  hooks.onInstalled();
  await snapshots.discardUnwanted();
  parts.readIndex.applied(meta.index);
  checkpointer.nudge();
  metrics.installing.set(0);
  parts.logger.info({ index: meta.index }, "installed a received snapshot");
}
