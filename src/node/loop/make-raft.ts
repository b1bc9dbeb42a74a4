// Creates the Raft core of a member from its configuration and its disk, and shortens its first
// election.

import type { ConfState } from "../../base/index.ts";
import { RaftNode } from "../../raft/index.ts";
import type { NodeConfig, NodeDevices } from "../devices.ts";
import type { OpenedState } from "../apply/replicated-state.ts";
import { electionTicksOf, restartPromiseTicks } from "./election-promise.ts";

export function makeRaft(config: NodeConfig, devices: NodeDevices, opened: OpenedState): RaftNode {
  const { incarnations, recovered } = devices.disk;
  const { hardState, snapshot, entries } = recovered;
  return new RaftNode({
    self: config.memberId,
    rng: devices.rng,
    electionTicks: electionTicksOf(config),
    heartbeatTicks: 1,
    keepsPromise: config.leaseReads === true,
    restartPromiseTicks: restartPromiseTicks(config, incarnations),
    messageSizeBytesMax: config.messageSizeBytesMax,
    initial: { hardState, snapshot, entries, applied: opened.applied.index, conf: opened.conf },
  });
}

/**
 * A sole voter need not wait for anybody. Others leave a leader that lives two heartbeats and the
 * random part of the election timeout to show itself, as etcd does; the pre-vote keeps that safe.
 */
export function hastenElection(raft: RaftNode, config: NodeConfig, conf: ConfState): void {
  if (conf.voters.length === 1 && conf.votersOutgoing.length === 0) {
    raft.campaign();
  } else if (config.electionTickAdvance) {
    raft.advanceElection(electionTicksOf(config) - 2);
  }
}
