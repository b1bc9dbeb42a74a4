// The status of a node, and the figures for its metrics.

import type { MetricsRegistry } from "../../base/index.ts";
import type { NodeConfig, NodeDevices } from "../devices.ts";
import type { PendingOperation } from "../disk/pending-operation.ts";
import type { NodeStatus } from "../handle.ts";
import { NodeMetrics } from "../node-metrics.ts";
import type { NodeMetricsSource } from "../node-metrics.ts";
import { ApplyMetrics } from "../state/apply-metrics.ts";
import type { MemberCore } from "./member-core.ts";

/** Members, settings and the applied index, roughly, bytes: a store without keys is not empty. */
const ownRecordsBytes = 1024;

export function statusOf(
  config: NodeConfig,
  core: MemberCore,
  logWrite: PendingOperation,
): NodeStatus {
  const { store } = core.machine.state;
  const raft = core.status;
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
    applied: core.machine.applied,
    revision: store.revision,
    compactedRevision: store.compactedRevision,
    // The size on disk is some seconds old.
    sizeBytes: Math.max(core.sizeBytes, sizeInUseBytes),
    sizeInUseBytes,
    quotaBytes: config.quotaBytes,
    featureLevel: core.machine.state.features.value,
    safeFollowerCount: Math.floor(raft.conf.voters.length / 2),
    otherMemberCount: Math.max(0, raft.conf.voters.length + raft.conf.learners.length - 1),
    pendingProposals: core.proposer.pending,
    logWriteMs: logWrite.elapsedMs,
    isLogStalled: logWrite.hangs,
  };
}

/** `core` is made after the metrics that it reports to. */
export function makeMetrics(
  config: NodeConfig,
  { disk, logger }: NodeDevices,
  registry: MetricsRegistry,
  core: () => MemberCore,
  node: { status(): NodeStatus },
): NodeMetrics {
  const state = (): MemberCore["machine"]["state"] => core().machine.state;
  const source: NodeMetricsSource = {
    status: () => node.status(),
    pendingProposals: () => core().proposer.pending,
    store: () => state().store,
    watch: () => state().hub.stats(),
    alarms: () => state().alarms.list(),
    members: () => state().membership.members(),
    hasReadLease: () => core().currentReads.isSure,
    matchIndexes: () =>
      [...core().driver.raft.status().progress].map(([id, { match }]) => [id, match]),
    walWrittenBytes: () => disk.wal.writtenBytes(),
    recordsLoaded: () => core().machine.recordsLoaded,
  };
  return new NodeMetrics(registry, source, new ApplyMetrics(registry, config.slowApplyMs, logger));
}
