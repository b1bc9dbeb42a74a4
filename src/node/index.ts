// node: one member of a cluster, from its disk to the handle that protocols use.
//
// A write takes this way:
// 1. A front end calls `NodeHandle.propose`. The command gets an envelope and goes into the raft
//    core (proposals/proposal-queue.ts).
// 2. Once per tick of the event loop, loop/raft-driver.ts sends the new entries to the other
//    members and writes them to the log, in parallel.
// 3. Committed commands are applied in one synchronous run (apply/state-machine.ts). Their callers
//    get the results (proposals/pending-proposals.ts), and watchers get the events.
// 4. History and pages are written to the engine in the background (checkpoints/checkpointer.ts).
//
// Linearizable reads are collected (reads/pending-reads.ts), and one ReadIndex round serves all of
// them. Then each reads the applied state and loads what is not in memory.
//
// Rules:
// - Once the member has started, only loop/raft-driver.ts gives input to the raft core; others read
//   its status.
// - Everything runs on one thread, and nothing awaits between reading the state and changing it.
// - An error that other members might not see, such as a disk failure or damaged data, stops the
//   node. An error that all see alike is a result.
// - Clock, random numbers, disk and network are passed in (devices.ts), so the simulator runs this
//   code.
//
// Limits: a transaction that reads very many keys blocks the loop while it is applied. Proposals
// wait at most five seconds and two election timeouts, or less if they were sent to a former leader
// (proposals/former-leadership.ts). After that their outcome is unknown.
//
// Read next: node.ts (the services), handle.ts (what protocols see), then replica.ts and
// loop/raft-driver.ts.

export { AutoCompaction } from "./compaction/auto-compaction.ts";
export type { AutoCompactionPolicy } from "./compaction/auto-compaction.ts";
export { checkData } from "./files/check-data.ts";
export type { CheckedData, CheckOptions, LogSummary, StateSummary } from "./files/check-data.ts";
export type { NodeConfig, NodeDevices, NodeDisk } from "./devices.ts";
export type * from "./handle.ts";
export { deriveClusterId, deriveMemberId } from "./members/ids.ts";
export { DataLostError, RemovedError } from "./members/member-errors.ts";
export { QuorateNode } from "./node.ts";
export { askForPeerUrls } from "./members/join.ts";
export { openMember } from "./files/open-member.ts";
export type { Founding, OpenedMember } from "./files/open-member.ts";
export { BackupReplay } from "./files/backup-replay.ts";
export type { Contents } from "./files/state-contents.ts";
export { contentsOfRestored, defragmentData, hashOffline } from "./files/offline-data.ts";
export type { OfflineHashOptions } from "./files/offline-data.ts";
export { peerMetrics } from "./peers/peer-metrics.ts";
export { realClock } from "./real-clock.ts";
export { restoreSnapshot } from "./files/restore-snapshot.ts";
export type { Restored, RestoreOptions } from "./files/restore-snapshot.ts";
export { foundingRecords, openState } from "./apply/replicated-state.ts";
export type { OpenedState, StateOptions } from "./apply/replicated-state.ts";
