// Collects the status of a node and the values of its metrics.

import type { MetricsRegistry } from "../../base/index.ts";
import type { NodeConfig, NodeDevices } from "../devices.ts";
import type { PendingOperation } from "../disk/pending-operation.ts";
import type { NodeStatus } from "../handle.ts";
import { NodeMetrics } from "./node-metrics.ts";
import type { NodeMetricsSource } from "./node-metrics.ts";
import { ApplyMetrics } from "./apply-metrics.ts";
import type { Parts } from "../parts.ts";

/** Members, settings and the applied index, roughly, bytes: a store without keys is not empty. */
const ownRecordsBytes = 1024;

export function statusOf(
  config: NodeConfig,
  {
    driver,
    machine,
    checkpointer,
    proposer,
  }: Parts<"driver" | "machine" | "checkpointer" | "proposer">,
  logWrite: PendingOperation,
): NodeStatus {
  const { store, stores } = machine.state;
  const raft = driver.status;
  const sizeInUseBytes = store.sizeInUseBytes + ownRecordsBytes;
  return {
    clusterId: config.clusterId,
    memberId: config.memberId,
    name: config.name,
    leader: raft.leader,
    isLeader: raft.role === "leader",
    isLearner: raft.isLearner,
    term: raft.term,
    commit: raft.commit,
    applied: machine.applied,
    revision: store.revision,
    compactedRevision: store.compactedRevision,
    // The size on disk is some seconds old, and lags behind a fast writer.
    sizeBytes: Math.max(checkpointer.engine.sizeBytes(), stores.sizeInUseBytes, sizeInUseBytes),
    sizeInUseBytes,
    quotaBytes: config.quotaBytes,
    featureLevel: machine.state.features.value,
    safeFollowerCount: Math.floor(raft.conf.voters.length / 2),
    otherMemberCount: Math.max(0, raft.conf.voters.length + raft.conf.learners.length - 1),
    pendingProposals: proposer.queue.pending,
    logWriteMs: logWrite.elapsedMs,
    isLogStalled: logWrite.hangs,
  };
}

/** `replica` is made after the metrics that it reports to. */
export function makeMetrics(
  config: NodeConfig,
  { disk, logger }: NodeDevices,
  registry: MetricsRegistry,
  replica: () => Parts<"driver" | "machine" | "proposer" | "linearizable">,
  node: { status(): NodeStatus },
): NodeMetrics {
  const state = () => replica().machine.state;
  const source: NodeMetricsSource = {
    status: () => node.status(),
    pendingProposals: () => replica().proposer.queue.pending,
    store: () => state().store,
    watch: () => state().hub.stats(),
    alarms: () => state().alarms.list(),
    members: () => state().membership.members(),
    hasReadLease: () => replica().linearizable.isSure,
    matchIndexes: () =>
      [...replica().driver.raft.status().progress].map(([id, { match }]) => [id, match]),
    walWrittenBytes: () => disk.wal.writtenBytes(),
    recordsLoaded: () => replica().machine.recordsLoaded,
  };
  return new NodeMetrics(registry, source, new ApplyMetrics(registry, config.slowApplyMs, logger));
}
