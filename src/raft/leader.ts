// The leader: accepts proposals, replicates and commits them, answers reads, and transfers
// leadership.

import { assert, emptyBytes, noMember } from "../base/index.ts";
import type { Entry, LogIndex, LogSlice, MemberId } from "../base/index.ts";
import { changeConf, isVoter } from "./confchange.ts";
import { entryOverheadBytes } from "./config.ts";
import type { CoreState, Transitions } from "./core-state.ts";
import type { AppendResponse, HeartbeatResponse, Message, ReadIndexRequest } from "./message.ts";
import type { Progress } from "./progress.ts";
import { ReadRounds } from "./read-index.ts";
import { ReadLease } from "./read-lease.ts";
import type { ClockReading, ConfChange, ProposeOutcome } from "./ready.ts";
import { Replication } from "./replication.ts";
import { Tracker } from "./tracker.ts";

export class LeaderRole {
  readonly kind = "leader";
  readonly tracker: Tracker;
  readonly #core: CoreState;
  readonly #transitions: Transitions;
  readonly #replication: Replication;
  readonly #rounds = new ReadRounds();
  readonly #lease: ReadLease;
  /** No membership change may be proposed before this index is applied. */
  #pendingConfIndex: LogIndex;
  #uncommittedBytes: number;
  #transferee = noMember;
  #timeoutNowSent = false;
  #transferElapsed = 0;
  #heartbeatElapsed = 0;
  /** Some member may be due an append. */
  #flushDue = true;
  /** The commit index rose and not everybody was told. */
  #commitNewsDue = false;

  /** Opens the term with an empty entry: only what follows may be committed by counting (5.4.2). */
  constructor(core: CoreState, transitions: Transitions) {
    const { log } = core;
    this.#core = core;
    this.#transitions = transitions;
    const next = (log.lastIndex + 1) as LogIndex;
    this.tracker = new Tracker(core.self, core.limits, core.conf, next);
    this.#replication = new Replication(core, this.tracker);
    this.#lease = new ReadLease(core, this.tracker);
    this.#uncommittedBytes = log.dataBytes(log.commit + 1, log.lastIndex);
    // The log may hold a change of an earlier leader; the empty entry stands behind all of it.
    this.#pendingConfIndex = log.append(core.term, "noop", emptyBytes).index;
    this.#noteOwnMatch();
  }

  get transferee(): MemberId {
    return this.#transferee;
  }

  /** Whether `flush` would produce something; without `tellCommit`, more than a commit index. */
  hasWork(tellCommit: boolean): boolean {
    return (
      (this.#isFlushDue(tellCommit) && this.tracker.others.length > 0) ||
      (this.#rounds.isDue && this.#mayAnswerReads)
    );
  }

  tick(): void {
    const { limits } = this.#core;
    this.tracker.tick();
    if (!this.tracker.hearsQuorum()) {
      this.#transitions.becomeFollower(this.#core.term, noMember);
      return;
    }
    if (this.#transferee !== noMember && ++this.#transferElapsed >= limits.electionTicks) {
      this.#endTransfer();
    }
    this.#heartbeatElapsed++;
    if (this.#heartbeatElapsed >= limits.heartbeatTicks) {
      this.#heartbeatElapsed = 0;
      const number = this.#numberHeartbeat();
      for (const progress of this.tracker.others) {
        progress.noteHeartbeat();
        this.#sendHeartbeat(progress, number);
      }
    }
  }

  /** Without a lease it repeats the question of the round under way, whose number is not new. */
  #numberHeartbeat(): number {
    if (!this.#lease.isUsed) {
      return this.#rounds.current;
    }
    const number = this.#rounds.nextNumber();
    this.#lease.made(number);
    return number;
  }

  step(message: Message): void {
    switch (message.kind) {
      case "appendResponse":
        this.#onAppendResponse(message);
        return;
      case "heartbeatResponse":
        this.#onHeartbeatResponse(message);
        return;
      case "proposeForward":
        this.takeOver(message.proposals);
        return;
      case "readIndexRequest":
        this.#onReadIndexRequest(message);
        return;
      case "transferForward":
        this.transferTo(message.transferee);
        return;
      case "appendRequest":
      case "heartbeatRequest":
      case "snapshotRequest":
        // Nobody else leads this term.
        this.#core.counters.messagesInvalid++;
        return;
      default:
        this.#core.counters.messagesIgnored++;
    }
  }

  /** Whether proposals of so many bytes are taken. None is too large for an idle leader. */
  hasCapacityFor(bytes: number): boolean {
    const { log, limits } = this.#core;
    const held = this.#uncommittedBytes;
    const backlog = log.unappliedBytes - held - (log.lastIndex - log.commit) * entryOverheadBytes;
    const fits = held === 0 || held + bytes <= limits.uncommittedBytesMax;
    return fits && backlog <= 2 * limits.unappliedBytesMax;
  }

  propose(data: Uint8Array): ProposeOutcome {
    if (this.#transferee !== noMember) {
      return { kind: "refused", reason: "transferring" };
    }
    if (!this.hasCapacityFor(data.length)) {
      return { kind: "refused", reason: "backlog" };
    }
    this.#uncommittedBytes += data.length;
    this.#flushDue = true;
    const { index, term } = this.#core.log.append(this.#core.term, "command", data);
    return { kind: "appended", index, term };
  }

  proposeConfChange(change: ConfChange, data: Uint8Array): ProposeOutcome {
    const core = this.#core;
    if (this.#transferee !== noMember) {
      return { kind: "refused", reason: "transferring" };
    }
    if (this.#pendingConfIndex > core.log.applied || core.conf.votersOutgoing.length > 0) {
      return { kind: "refused", reason: "pendingChange" };
    }
    // Without steps it changes what the caller keeps beside the configuration: addresses, say.
    if (change.steps.length > 0 && changeConf(core.conf, change) === undefined) {
      return { kind: "refused", reason: "invalidChange" };
    }
    const { index, term } = this.#appendConfChange(data);
    return { kind: "appended", index, term };
  }

  readIndex(context: number): void {
    this.#rounds.add({ context, from: noMember });
  }

  /** Hands leadership to a voter, once it holds the whole log. */
  transferTo(to: MemberId): void {
    const progress = this.tracker.get(to);
    if (
      progress === undefined ||
      progress.isLearner ||
      !this.#core.conf.voters.includes(to) ||
      to === this.#core.self ||
      to === this.#transferee
    ) {
      return;
    }
    this.#transferee = to;
    this.#transferElapsed = 0;
    this.#timeoutNowSent = false;
    this.#continueTransfer(progress);
  }

  /** See RaftCore. */
  readAtOnce(now: ClockReading | undefined): LogIndex | undefined {
    const { hasSoleVote, log } = this.#core;
    const isSure = hasSoleVote || this.#lease.holds(now, this.#pendingConfIndex);
    return isSure && this.#mayAnswerReads ? log.commit : undefined;
  }

  /** Produces the appends and the read round that are due. */
  flush(tellCommit: boolean, now: ClockReading | undefined): void {
    if (this.#rounds.isDue && this.#mayAnswerReads) {
      const round = this.#rounds.start(this.#core.log.commit);
      if (this.#lease.holds(now, this.#pendingConfIndex)) {
        this.#finishRound();
      } else {
        this.#lease.made(round);
        this.#askVoters(round);
      }
    }
    this.#lease.sending(now);
    if (this.#isFlushDue(tellCommit)) {
      this.#flushDue = false;
      this.#commitNewsDue = false;
      this.#replication.flush();
    }
  }

  #askVoters(round: number): void {
    for (const progress of this.tracker.others) {
      if (!progress.isLearner) {
        this.#sendHeartbeat(progress, round);
      }
    }
    this.#finishRoundIfReached(round);
  }

  #isFlushDue(tellCommit: boolean): boolean {
    return this.#flushDue || (tellCommit && this.#commitNewsDue);
  }

  /** This member's write is durable. */
  persisted(): void {
    this.#noteOwnMatch();
    this.#advanceCommit();
  }

  /** Entries were applied: a joint configuration that came into force is left again. */
  applied(): void {
    const { conf, log } = this.#core;
    if (conf.autoLeave && log.applied >= this.#pendingConfIndex) {
      this.#appendConfChange(emptyBytes);
    }
  }

  /** Takes over `core.conf`, already changed. Steps down when it leaves this member no vote. */
  reconfigure(): void {
    const core = this.#core;
    // Members on their way out learn here that the change is committed; afterwards nobody tells.
    this.#replication.flush();
    this.tracker.reconfigure(core.conf, (core.log.lastIndex + 1) as LogIndex);
    this.#lease.reset();
    if (!isVoter(core.conf, core.self)) {
      this.#stepDownForSuccessor();
      return;
    }
    if (this.#transferee !== noMember && !core.conf.voters.includes(this.#transferee)) {
      this.#endTransfer();
    }
    this.#flushDue = true;
    this.#advanceCommit();
    this.#finishRoundIfReached(this.#rounds.current);
  }

  /** Called when the role ends: reads that wait here will not be answered. */
  retire(): void {
    this.#rounds.dropOwn(this.#core.readsDropped);
  }

  reportSnapshot(to: MemberId, delivered: boolean): void {
    const progress = this.tracker.get(to);
    if (progress?.state !== "snapshot") {
      return;
    }
    if (!delivered) {
      progress.snapshotIndex = 0 as LogIndex;
    }
    progress.becomeProbe();
    // Wait for its acknowledgement or a heartbeat's answer rather than ask at once.
    progress.probeSent = true;
  }

  supplyEntries(to: MemberId, slice: LogSlice): void {
    const progress = this.tracker.get(to);
    if (progress?.state === "snapshot") {
      this.#replication.supply(progress, slice);
      this.#flushDue = true;
    }
  }

  reportUnreachable(to: MemberId): void {
    const progress = this.tracker.get(to);
    if (progress?.state === "replicate") {
      progress.becomeProbe();
      this.#flushDue = true;
    }
  }

  #onAppendResponse(message: AppendResponse): void {
    const { log, counters } = this.#core;
    const progress = this.tracker.get(message.from);
    if (progress === undefined) {
      counters.messagesIgnored++;
      return;
    }
    if (message.index > log.lastIndex) {
      counters.messagesInvalid++;
      return;
    }
    progress.silentTicks = 0;
    if (message.rejected) {
      // Both sides skip whole terms: the member named the last entry that it could agree on, this
      // log names the last entry of that term or an earlier one.
      const hint = log.lastIndexAtTerm(message.hintIndex, message.hintTerm);
      if (progress.refused(message.index, hint)) {
        this.#flushDue = true;
      }
      return;
    }
    this.#onAccepted(progress, message.index);
  }

  #onAccepted(progress: Progress, index: LogIndex): void {
    const { log } = this.#core;
    const advanced = progress.accepted(index);
    if (!advanced && !(progress.state === "probe" && progress.match === index)) {
      return;
    }
    switch (progress.state) {
      case "probe":
        progress.becomeReplicate();
        break;
      case "replicate":
        progress.inflights.freeTo(index);
        break;
      case "snapshot":
        if (log.termAt(progress.match) !== undefined) {
          progress.becomeReplicate();
        }
        break;
    }
    if (advanced) {
      this.#advanceCommit();
    }
    this.#flushDue ||= progress.next <= log.lastIndex;
    this.#commitNewsDue ||= progress.commitSent < log.commit;
    if (progress.id === this.#transferee) {
      this.#continueTransfer(progress);
    }
  }

  #onHeartbeatResponse(message: HeartbeatResponse): void {
    const { log, counters } = this.#core;
    const progress = this.tracker.get(message.from);
    if (progress === undefined) {
      counters.messagesIgnored++;
      return;
    }
    if (message.readRound > this.#rounds.lastNumber) {
      counters.messagesInvalid++;
      return;
    }
    progress.silentTicks = 0;
    if (progress.takeStalled(log.lastIndex)) {
      this.#flushDue = true;
    }
    if (message.readRound > progress.readRound) {
      progress.readRound = message.readRound;
      this.#lease.answered(progress, message.readRound);
      this.#finishRoundIfReached(this.#rounds.current);
    }
  }

  /** Appends forwarded proposals, as far as the limits allow. */
  takeOver(proposals: readonly Uint8Array[]): void {
    const { forwards, limits, counters } = this.#core;
    for (const data of proposals) {
      const isTaken =
        this.#transferee === noMember
          ? this.propose(data).kind === "appended"
          : forwards.addProposal(data, limits.uncommittedBytesMax);
      if (!isTaken) {
        counters.proposalsDropped++;
      }
    }
  }

  /** The same for what was held here for want of a leader, or for one that was to follow. */
  takeHeld(proposals: readonly Uint8Array[]): void {
    if (proposals.length > 0) {
      this.#core.beforeHeld(proposals);
      this.takeOver(proposals);
    }
  }

  #onReadIndexRequest(message: ReadIndexRequest): void {
    if (!this.#rounds.add({ context: message.context, from: message.from })) {
      this.#core.counters.readsRefused++;
    }
  }

  /** Before an entry of its own term is committed, a leader's commit index may lag (6.4). */
  get #mayAnswerReads(): boolean {
    const { log, term } = this.#core;
    return log.termAt(log.commit) === term;
  }

  #finishRoundIfReached(round: number): void {
    if (round !== 0 && this.tracker.roundReached(round)) {
      this.#finishRound();
    }
  }

  #finishRound(): void {
    const core = this.#core;
    const { index, reads } = this.#rounds.finish();
    for (const { context, from } of reads) {
      if (from === noMember) {
        core.reads.push({ context, index });
      } else {
        core.sendNow.push({
          kind: "readIndexResponse",
          from: core.self,
          to: from,
          term: core.term,
          context,
          index,
        });
      }
    }
  }

  #sendHeartbeat(progress: Progress, number: number): void {
    const core = this.#core;
    core.sendNow.push({
      kind: "heartbeatRequest",
      from: core.self,
      to: progress.id,
      term: core.term,
      // A member may hold a conflicting entry beyond its match: it must not commit that.
      commit: Math.min(progress.match, core.log.commit) as LogIndex,
      readRound: number,
    });
  }

  #noteOwnMatch(): void {
    this.tracker.get(this.#core.self)?.accepted(this.#core.log.durable);
  }

  /** Commits what a majority holds, if it is of this term; older entries follow along (5.4.2). */
  #advanceCommit(): void {
    const { log, term } = this.#core;
    const index = this.tracker.majorityMatch();
    const before = log.commit;
    if (index <= before || log.termAt(index) !== term) {
      return;
    }
    log.commitTo(index as LogIndex);
    this.#uncommittedBytes -= log.dataBytes(before + 1, index);
    assert(this.#uncommittedBytes >= 0, "uncommitted bytes below zero");
    this.#commitNewsDue = true;
  }

  #appendConfChange(data: Uint8Array): Entry {
    const entry = this.#core.log.append(this.#core.term, "confChange", data);
    this.#uncommittedBytes += data.length;
    this.#pendingConfIndex = entry.index;
    this.#flushDue = true;
    return entry;
  }

  #continueTransfer(progress: Progress): void {
    const core = this.#core;
    if (progress.match < core.log.lastIndex) {
      progress.emptyDue = true;
      this.#flushDue = true;
    } else if (!this.#timeoutNowSent) {
      this.#timeoutNowSent = true;
      this.#sendTimeoutNow(progress);
    }
  }

  #sendTimeoutNow(progress: Progress): void {
    const { self, term, sendNow } = this.#core;
    this.#lease.abdicate();
    sendNow.push({ kind: "timeoutNow", from: self, to: progress.id, term });
  }

  #endTransfer(): void {
    this.#transferee = noMember;
    this.#transferElapsed = 0;
    this.#timeoutNowSent = false;
    this.takeHeld(this.#core.forwards.takeProposals());
  }

  /** Steps down after its own removal, and tells the most up-to-date voter to campaign. */
  #stepDownForSuccessor(): void {
    const core = this.#core;
    this.#replication.flush();
    const successor = this.tracker.bestSuccessor();
    if (successor !== undefined && successor.match >= core.log.commit) {
      this.#sendTimeoutNow(successor);
    }
    this.#transitions.becomeFollower(core.term, noMember);
  }
}
