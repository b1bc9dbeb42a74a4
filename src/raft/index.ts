// raft: the consensus core.
// It keeps one log of entries the same on every member, as long as a majority of them is alive, and
// tells which entries are committed.
//
// WHAT IT IS
//
// The core is a synchronous state machine. Inputs go in (`tick`, `step`, `propose`, `readIndex`,
// ...), and a list of work comes out (`ready`). It opens no file, sends no message, reads no clock,
// and takes random numbers only from the Rng that it is given. So a whole cluster can run in one
// process from one seed, and the same inputs give the same outputs on every machine.
//
// The sources are "In Search of an Understandable Consensus Algorithm" (Ongaro, Ousterhout 2014),
// called the paper, and Ongaro's dissertation (2014):
//
//   leader election, log replication, commitment    paper 5.1 - 5.4          voter, candidate,
//                                                                            follower, leader
//   pre-vote; votes ignored while a leader is heard dissertation 9.6, 4.2.3  voter, candidate
//   check-quorum: a leader nobody hears steps down  dissertation 6.2         leader, tracker
//   leadership transfer                             dissertation 3.10        leader
//   pipelining, flow control                        dissertation 10.2.1      replication, progress
//   membership: single steps, learners, joint       dissertation 4           confchange, quorum
//   snapshots (their position; not their data)      paper 7                  replication, follower
//   linearizable reads by ReadIndex                 dissertation 6.4         read-index, leader
//   and by a lease of the leader                    dissertation 6.4.1       read-lease,
//                                                                            vote-promise
//   disk write beside replication                   dissertation 10.2.1      persistence
//
// Pre-vote and check-quorum are always on. Without them, a member that was disconnected would
// unseat a healthy leader, and a leader that is partly disconnected would stay in office. A lease
// is used only if the caller tells the time, since it trusts clocks.
//
// RULES OF THE PROTOCOL, and where the code keeps them
//
//   - A member votes at most once per term. The vote is durable before it is sent.  persistence.ts
//   - A candidate's own vote is durable before it asks others for theirs.           candidate.ts
//   - A leader counts acknowledgements only for entries of its own term.            leader.ts
//   - Before it has committed one, it answers no read and changes no member.        leader.ts
//   - There is one membership change at a time, in force once it is *applied*.      leader.ts
//   - Committed entries are never cut off, nor does a late append cut anything.     log/log.ts
//   - An acknowledgement of a read round confirms this round and earlier ones of
//     the same leadership. An answer belongs only to the request that it names.     read-index.ts
//   - A snapshot never replaces the state while entries are being applied.          follower.ts
//   - A member on which leases may rely elects nobody else for one election timeout
//     after it heard a leader, whatever terms it hears of, and if it restarts.      vote-promise.ts
//
// THE CONTRACT OF READY
//
// The caller runs this loop after every input:
//
//   while (core.hasReady(!writeIsOut)) {
//     const ready = core.ready(!writeIsOut);
//     send(ready.sendNow);                  // at once, beside the write
//     if (ready.persist) startWrite(...);   // one at a time
//     apply(ready.committed);               // in order; then core.appliedTo(index)
//     answer(ready.reads);                  // once applied >= index
//     retry(ready.readsDropped);            // under a new context
//   }
//   when the write is durable: core.persisted(); send(persist.thenSend); look again
//
// 1. `persist.thenSend` holds the messages that promise something: votes, acknowledgements, and
//    requests for votes. They may be sent only after the write. Messages that arise during a write
//    wait for the next one. A leader's appends are in `sendNow`, in parallel with its own write;
//    its own copy counts only after `persisted` was called.
// 2. One write contains hard state, snapshot and entries. No part of it counts as durable before
//    all of it is. If a write fails the member must stop; the core has no call for it.
// 3. `committed` contains only entries that are also durable here, each once. After a restart they
//    begin again after `initial.applied`. The bytes in one Ready are limited; the rest follows at
//    once.
// 4. Each `confChange` entry is reported by `applyConfChange`, in order, before `appliedTo` passes
//    it. So the configuration of the core is that of the applied state.
// 5. Messages may be lost, duplicated, reordered and delayed.
// 6. A forwarded proposal may get lost unnoticed, or be appended although no answer arrives. So the
//    caller gives its commands an id and limits its waiting. A transfer of leadership by itself
//    loses none, since members hold forwarded proposals during it.
// 7. Bytes that are passed in belong to the core and must not change. Arrays that it returns belong
//    to the caller.
//
// THE LOG AND THE DISK
//
// All entries since the last compaction are in memory. `compactTo` sets which entries are kept for
// members that lag; for a member that needs older ones the core asks for a snapshot.
//
// Sending a snapshot: the core keeps none. Its `snapshotRequest` contains the applied position of
// that moment. The caller replaces this by the position of the view that it sends, which must not
// be earlier. In the end it always calls `reportSnapshot`, or the core sends nothing more to that
// member. A caller that still has the older entries on its disk may answer with `supplyEntries`.
//
// Receiving a snapshot: the caller steps the message in when the data is complete.
// `persist.snapshot` then says "install it as a part of this write", which waits while entries are
// being applied. It never comes if the core has no use for the snapshot, because its sender no
// longer leads or the log has caught up; `wantsSnapshot` tells.
//
// A founding member starts from `bootstrapState`, which stands at index 1. A member that joins
// later starts from `joinState` at index 0. So it always begins with a snapshot, from which it
// learns the founders. A member whose disk was lost must join as a new one, since it has forgotten
// its votes.
//
// ERRORS
//
// Misuse by the caller fails an assertion. Messages of peers are checked; those that break the
// format or the rules of a term are counted in `counters()` and ignored. Malicious members are out
// of scope: one may block the cluster, but not crash it.
//
// LIMITS
//
// - Up to a few dozen members, since quorums are counted by walking all of them.
// - Proposals are refused beyond `uncommittedBytesMax`. Appends to a member wait beyond
//   `inflightMessagesMax` or `inflightBytesMax`, and while it has more than `unappliedBytesMax` to
//   apply.
// - Reads of other members are limited (config.ts); the caller limits its own.
// - A member that is removed while it is away does not learn this from the core.
//
// Read next: ready.ts, message.ts, node.ts, then test/scripts/raft/election.txt.

export { bootstrapState, emptyConf, joinState } from "./config.ts";
export type { RaftConfig, RaftInitialState } from "./config.ts";
export type * from "./message.ts";
export { RaftNode } from "./node.ts";
export { majoritySize } from "./quorum.ts";
export type * from "./ready.ts";
