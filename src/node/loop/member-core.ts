// MemberCore: the main loop of a member. It feeds the raft driver, applies committed entries,
// answers proposals and reads, writes to the engine, and installs a received state. QuorateNode is
// built around it.

import {
  applyBacklogEntriesMax,
  noMember,
  QuorateError,
  release03Level,
  system,
} from "../../base/index.ts";
import type { Caller, Entry, LogIndex, MemberId, SnapshotMeta } from "../../base/index.ts";
import { type ApplyOutcome, encodeCommand, isOfDataStore } from "../../state/apply/index.ts";
import type { Message, RaftNode, RaftStatus } from "../../raft/index.ts";
import type { Engine, EngineView } from "../../storage/engine/engine.ts";
import { streamSnapshot } from "../../storage/index.ts";
import { Checkpointer } from "../state/checkpointer.ts";
import type { NodeConfig, NodeDevices } from "../devices.ts";
import { bumpProposer } from "../proposals/bump-proposer.ts";
import { CommandProposer } from "../proposals/command-proposer.ts";
import { applyConfChange } from "./committed-conf-change.ts";
import { compactionWork } from "../compaction/compaction-work.ts";
import { Cooldown } from "../proposals/cooldown.ts";
import { CurrentReads } from "../reads/current-reads.ts";
import { FormerLeadership } from "../proposals/former-leadership.ts";
import type { CommandKind, DataResult, StateReader } from "../handle.ts";
import type { NodeMetrics } from "../node-metrics.ts";
import { keepFrom, logGrowthBytesMax } from "./log-cut.ts";
import { hastenElection, makeRaft } from "./make-raft.ts";
import type { PeerExchange } from "../peers/peer-exchange.ts";
import { Proposals, type Propose } from "../proposals/proposals.ts";
import { RaftDriver } from "./raft-driver.ts";
import { PendingReads } from "../reads/pending-reads.ts";
import { openState } from "../state/replicated-state.ts";
import type { OpenedState } from "../state/replicated-state.ts";
import { StateReaders } from "../reads/state-reader.ts";
import type { SnapshotExchange } from "../snapshots/snapshot-exchange.ts";
import { StateMachine } from "../state/state-machine.ts";
import { writeBack } from "../state/write-back.ts";
import { Standstills } from "./standstills.ts";
import { type Rest, SteppedWork } from "./stepped-work.ts";

/** Log bytes that ask for a synced point and a cut, whatever --snapshot-count says. */
const walSizeBytesMax = 256 * 1024 * 1024;
/** A ReadIndex round without an answer is asked again after this, milliseconds. */
const readRetryMs = 500;

/** What the core calls outside itself. */
export interface MemberCoreHooks {
  readonly metrics: NodeMetrics;
  peers(): PeerExchange;
  snapshots(): SnapshotExchange;
  /** Role, term or leader changed. */
  onRaftChange(before: RaftStatus, now: RaftStatus): void;
  onStateReplaced(): void;
  checkAccess(): void;
  /** Called before this member gives commands to the core, its own or forwarded ones. */
  beforeCommands(commands: readonly Uint8Array[]): void;
  /** What a command on the data store has done, on every member. */
  onDataResult(result: DataResult, isLate?: boolean): void;
  /** The member list is another than before, or read for the first time. */
  onMembersChanged(): void;
  /** A change that was applied has taken this member out. */
  onRemoved(): void;
  onFatal(error: unknown): void;
}

export class MemberCore {
  readonly proposals: Proposals;
  readonly proposer: CommandProposer;
  readonly reads: PendingReads;
  readonly currentReads: CurrentReads;
  readonly driver: RaftDriver;
  readonly machine: StateMachine;
  readonly checkpointer: Checkpointer;
  readonly compaction: SteppedWork;
  readonly standstills = new Standstills();
  readonly #config: NodeConfig;
  readonly #devices: NodeDevices;
  readonly #hooks: MemberCoreHooks;
  readonly #raft: RaftNode;
  readonly #former: FormerLeadership;
  readonly #cooldown: Cooldown;
  readonly #catchUp: SteppedWork;
  readonly #proposeBump = bumpProposer(this, () => this.#devices.clock.wallMs());
  #opened: OpenedState;
  #readers: StateReaders;
  #status: RaftStatus;
  #stopped = false;

  constructor(
    config: NodeConfig,
    devices: NodeDevices,
    opened: OpenedState,
    hooks: MemberCoreHooks,
  ) {
    this.#config = config;
    this.#devices = devices;
    this.#hooks = hooks;
    this.#opened = opened;
    const { clock, rng, disk } = devices;
    const raft = makeRaft(config, devices, opened);
    this.#raft = raft;
    const node = { linearize: () => this.linearize() };
    this.#cooldown = new Cooldown(clock, (over) => this.proposer.restartOperations(over));
    const current = {
      ...node,
      cooldown: this.#cooldown,
      raft,
      applied: () => this.machine.applied,
      onRoundSaved: () => hooks.metrics.agreements.readsWithoutRound.inc(),
    };
    this.currentReads = new CurrentReads(current, clock, config.leaseReads === true);
    this.#status = raft.status();
    this.proposals = new Proposals(rng.next64());
    this.reads = new PendingReads(1 + rng.below(0x1000_0000) * 0x1_0000);
    this.driver = this.#makeDriver(raft);
    raft.onHeldProposals((held) => this.#beforeCommands(held));
    const proposing = {
      ...node,
      propose: (data: Uint8Array) => {
        this.#beforeCommands([data]);
        return this.driver.propose(data);
      },
      status: () => this.#status,
      isBehind: () => this.#status.commit - this.machine.applied > applyBacklogEntriesMax,
      backlogMs: () => this.machine.backlogMs,
      onRepeated: (count: number) => hooks.metrics.agreements.proposalsRepeated.inc(count),
    };
    this.proposer = new CommandProposer(proposing, this.proposals, clock);
    this.#former = new FormerLeadership(raft.status().term, config.electionTimeoutMs);
    this.machine = new StateMachine(opened.state, disk.engine, opened.applied, clock, {
      onApplied: (outcome, elapsedMs, nowMs) => this.#onApplied(outcome, elapsedMs, nowMs),
      onConfChange: (entry) => this.#onConfChange(entry),
      onProgress: (index) => this.#onProgress(index),
      onWork: this.driver.keepAlive.onWork,
      onFull: () => this.checkpointer.nudge(),
      onCompactionWaitBegin: () => this.compaction.hurry(true),
      onCompactionWaitEnd: (waitedMs) => {
        this.compaction.hurry(false);
        hooks.metrics.work.compactionWaitSeconds.inc(waitedMs / 1000);
      },
      onFatal: (error) => hooks.onFatal(error),
    });
    this.#readers = new StateReaders(opened.state, this.driver.availableTime.nowMs);
    this.checkpointer = this.#makeCheckpointer();
    const { rest, step } = compactionWork(this, config.quotaBytes, clock, hooks.metrics.work);
    this.compaction = this.steppedWork(rest, step);
    this.#catchUp = this.steppedWork(0, () => this.machine.state.hub.catchUp());
    opened.state.hub.onCatchUp(() => this.#catchUp.wake());
  }

  /** The core's state after the last pump. */
  get status(): RaftStatus {
    return this.#status;
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  get engine(): Engine {
    return this.#opened.engine;
  }

  /**
   * Bytes that the store takes. Files are measured now and then and written in the background, so
   * they lag behind a fast writer; what the state holds is known at once.
   */
  get sizeBytes(): number {
    return Math.max(this.#opened.engine.sizeBytes(), this.machine.state.stores.sizeInUseBytes);
  }

  /** Begins to take part; the links must be open. */
  start(): void {
    this.compaction.wake();
    hastenElection(this.#raft, this.#config, this.#opened);
    this.driver.schedule();
  }

  readonly propose: Propose = (kind, encoded, caller, onPart, deadlineMs = this.deadlineMs()) => {
    const { operationSizeBytesMax, requestSizeBytesMax } = this.#config;
    if (encoded.length > (kind === "operation" ? operationSizeBytesMax : requestSizeBytesMax)) {
      throw new QuorateError("requestTooLarge");
    }
    return this.proposer.propose(kind, encoded, caller, deadlineMs, onPart);
  };

  /** Takes a message of another member, which may bring commands to a leader. */
  step(message: Message): void {
    if (message.kind === "proposeForward") {
      this.#beforeCommands(message.proposals);
    }
    this.driver.step(message);
  }

  /** Appends a command of the leader itself to its log; false when it is refused. */
  append(kind: CommandKind, encoded: Uint8Array): boolean {
    const envelope = { origin: this.proposals.origin, sequence: 0, ...system };
    return this.driver.propose(encodeCommand(kind, encoded, envelope)).kind !== "refused";
  }

  read<T>(caller: Caller, read: (state: StateReader) => T): T | Promise<T> {
    return this.machine.read(() => read(this.#readers.of(caller)));
  }

  /**
   * Resolves when the state applied here includes everything acknowledged before this call; rejects
   * at `deadlineMs`.
   */
  linearize(deadlineMs: number = this.deadlineMs()): Promise<void> {
    const done = this.reads.wait(deadlineMs);
    this.driver.schedule();
    return done;
  }

  /** Lets compaction go on if it has stopped to wait for a checkpoint or a long read. */
  pursueCompaction(): void {
    if (this.machine.state.stores.compactionPending) {
      this.compaction.wake();
      this.checkpointer.nudge();
    }
  }

  /** Waits for etcd's keys only: under steady writes, the data store is always compacting. */
  async compactionDone(): Promise<void> {
    do {
      this.compaction.wake();
      await this.compaction.whenIdle(() => !this.machine.state.stores.hasMainSteps);
      await this.checkpointer.flush({ sync: false });
    } while (this.machine.state.store.compactionPending && !this.#stopped);
  }

  /** Gives up on those who have waited too long, or in vain; called some times a second. */
  expireWaiters(nowMs: number): void {
    const { metrics } = this.#hooks;
    this.proposer.tick(nowMs);
    metrics.slowReadIndexes.inc(this.reads.retryStale(nowMs, readRetryMs) ? 1 : 0);
    const dueMs = this.standstills.overdueMs(nowMs);
    if (dueMs === Number.NEGATIVE_INFINITY) {
      return;
    }
    const isLeaderless = this.#status.leader === noMember;
    const overdue = isLeaderless ? "timeoutLeaderFailure" : "timeout";
    const lost = this.#former.lostUpTo(this.machine.appliedTerm, nowMs);
    const failed = this.proposals.giveUp(lost, "timeoutLeaderFailure");
    metrics.proposalsFailed.inc(failed + this.proposer.expire(dueMs, overdue));
    metrics.readIndexesFailed.inc(this.reads.expire(dueMs, isLeaderless ? "noLeader" : "timeout"));
  }

  /** The other members' addresses, as the member list has them. */
  followMembership(): void {
    this.#hooks.onMembersChanged();
    this.#devices.network.setPeers(
      this.machine.state.membership
        .members()
        .filter((member) => member.id !== this.#config.memberId)
        .map((member) => ({ id: member.id, urls: member.peerUrls })),
    );
  }

  /**
   * Whether `id` was removed by a change that this member cannot forget any more, so that `id` may
   * go: a voter who knows the change can be elected without it. What a learner knows helps no
   * voter who has not heard of the commit.
   */
  isRemovedForGood(id: MemberId): boolean {
    if (!this.machine.state.membership.isRemoved(id)) {
      return false;
    }
    const { confIsDurable, isLearner } = this.driver.raft.status();
    return confIsDurable && !isLearner;
  }

  steppedWork(rest: Rest, step: () => boolean): SteppedWork {
    return new SteppedWork({
      step: () => this.machine.step(step),
      load: (missing) => this.machine.load(missing),
      clock: this.#devices.clock,
      rest,
      onFatal: (error) => this.#hooks.onFatal(error),
    });
  }

  /** The state as it is now, for another member. */
  streamState(): Promise<{ meta: SnapshotMeta; chunks: AsyncIterable<Uint8Array> }> {
    const { clusterId } = this.#config;
    return this.checkpointer.atPoint({ sync: false }, (meta, engine) => ({
      meta,
      chunks: streamSnapshot(engine, { clusterId, meta }, (error) => {
        // Not when another state is put in place, which closes this one under its readers.
        if (engine === this.engine && !this.checkpointer.suspended) {
          this.#hooks.onFatal(error);
        }
      }),
    }));
  }

  /** The engine with everything applied so far in it, and where that stands in the log. */
  viewAtPoint(): Promise<{ readonly meta: SnapshotMeta; readonly view: EngineView }> {
    return this.checkpointer.atPoint({ sync: false }, (meta, engine) => ({
      meta,
      view: engine.view(),
    }));
  }

  /** The last checkpoint. */
  writeBack(): Promise<void> {
    return writeBack(this.machine.state.stores, this.checkpointer, this.#devices.clock);
  }

  /** Ends the turns and fails those who wait; the engine may still be written. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.currentReads.stop();
    this.compaction.stop();
    this.#catchUp.stop();
    this.machine.state.hub.close();
    await this.driver.stop();
    this.proposer.expire(Number.POSITIVE_INFINITY, "stopped");
    this.reads.failAll("stopped");
    this.machine.stop();
    await this.checkpointer.stop();
  }

  /** When a request that comes in now is given up; etcd's: 5 s and two election timeouts. */
  deadlineMs(): number {
    return this.#devices.clock.monotonicMs() + 5_000 + 2 * this.#config.electionTimeoutMs;
  }

  #makeDriver(raft: RaftNode): RaftDriver {
    const { disk, clock, network } = this.#devices;
    return new RaftDriver(raft, disk.wal, clock, this.#config.heartbeatIntervalMs, {
      send: (message) => this.#hooks.peers().send(message),
      flush: () => network.flush(),
      onAlive: (listeners) => {
        const areKnown = this.machine.state.features.value >= release03Level;
        network.tick(areKnown ? listeners : [], this.#config.heartbeatIntervalMs);
      },
      onCommitted: (entries) => this.machine.enqueue(entries),
      onReads: (reads) => {
        for (const read of reads) {
          this.reads.confirmed(read.context, read.index, this.machine.applied);
        }
      },
      onReadsDropped: (contexts) => {
        for (const context of contexts) {
          this.reads.dropped(context);
        }
      },
      installSnapshot: (meta) => this.#installState(meta),
      leaseNow: () => this.currentReads.now(),
      beforePump: () => this.#beforePump(),
      afterPump: () => this.#afterPump(),
      onWalWrite: (elapsedMs) => this.#hooks.metrics.walWrite(elapsedMs),
      onFatal: (error) => this.#hooks.onFatal(error),
    });
  }

  #makeCheckpointer(): Checkpointer {
    const { disk, clock } = this.#devices;
    const source = {
      take: () => this.machine.takeCheckpoint(),
      done: () => this.machine.state.stores.checkpointDone(),
      guard: () => this.#guardData(this.machine.state.features.value),
      paused: () => this.machine.paused,
      pendingBytes: () => this.machine.pendingBytes,
      applied: () => this.machine.applied,
      logBytes: () => this.driver.raft.logSizeBytes,
      keepFrom: (index: LogIndex) => keepFrom(this.driver.raft, index, this.#config.catchUpEntries),
    };
    const synced = disk.recovered.snapshot?.index ?? (0 as LogIndex);
    const config = {
      snapshotCount: this.#config.snapshotCount,
      logGrowthBytesMax,
      walSizeBytesMax,
    };
    return new Checkpointer(disk.engine, disk.wal, clock, source, synced, config, {
      onCut: (keep) => this.driver.compactTo(keep),
      onWrite: (elapsedMs, synced) => {
        this.#hooks.metrics.checkpoint(elapsedMs, synced);
        this.pursueCompaction();
      },
      onFatal: (error) => this.#hooks.onFatal(error),
    });
  }

  /** Resolves when versions that would misread the data of this level refuse them. */
  #guardData(level: number): Promise<void> | undefined {
    return level > 0 ? this.#devices.disk.raiseFormat?.(level) : undefined;
  }

  #beforeCommands(commands: readonly Uint8Array[]): void {
    this.#proposeBump();
    this.#hooks.beforeCommands(commands);
  }

  #beforePump(): void {
    this.#proposeBump();
    if (this.#status.leader === noMember) {
      return;
    }
    this.proposer.retry();
    if (this.reads.isQuestionDue) {
      this.driver.readIndex(this.reads.ask(this.#devices.clock.monotonicMs()));
    }
  }

  #afterPump(): void {
    const before = this.#status;
    const now = this.driver.raft.status();
    this.#status = now;
    this.#former.follow(now.term, (this.proposer.first ?? this.proposals.next) - 1);
    if (before.leader !== now.leader || before.term !== now.term || before.role !== now.role) {
      this.driver.updateListeners();
      this.#hooks.onRaftChange(before, now);
      // What waited for a leader waits for the next pump.
      this.driver.schedule();
    }
  }

  #onApplied(outcome: ApplyOutcome, elapsedMs: number, nowMs: number): void {
    for (const commit of outcome.commits) {
      this.machine.state.hub.publish(commit);
    }
    this.#hooks.metrics.applied(outcome, elapsedMs, nowMs);
    const { origin, sequence, result, isPart } = outcome;
    const isLate = this.proposals.applied(origin, sequence, result, isPart);
    if (result.kind === "compaction") {
      this.compaction.wake();
    } else if (isOfDataStore(result)) {
      this.#hooks.onDataResult(result, isLate);
      this.#cooldown.noteCommand(nowMs - elapsedMs);
    } else if (result.kind === "done" || result.kind === "aclDeletion") {
      this.#hooks.checkAccess();
    }
  }

  #onConfChange(entry: Entry): void {
    const isApplied = applyConfChange(this, entry, this.#devices.logger);
    if (isApplied && this.machine.state.membership.isRemoved(this.#config.memberId)) {
      this.#hooks.onRemoved();
    }
  }

  #onProgress(index: LogIndex): void {
    this.driver.appliedTo(index);
    this.proposer.applied(this.machine.appliedTerm);
    const snapshots = this.#hooks.snapshots();
    if (snapshots.hasReceived) {
      // What waited for this may have turned out to be of no use.
      void snapshots.discardUnwanted();
    }
    this.reads.applied(index);
    this.checkpointer.nudge();
  }

  async #installState(meta: SnapshotMeta): Promise<void> {
    const received = this.#hooks.snapshots().take(meta);
    const { installing } = this.#hooks.metrics;
    installing.set(1);
    await this.checkpointer.suspend();
    await this.machine.quiesce();
    const engine = await received.install();
    const opened = await openState(engine, {
      ...this.#config,
      rng: this.#devices.rng,
      operations: this.machine.state.applier.operations,
    });
    await this.#guardData(opened.state.features.value);
    const { hub } = this.machine.state;
    this.#opened = opened;
    opened.state.hub.onCatchUp(() => this.#catchUp.wake());
    this.proposer.stateReplaced();
    this.machine.replace(opened.state, engine, opened.applied);
    this.#readers = new StateReaders(opened.state, this.driver.availableTime.nowMs);
    opened.state.hub.adopt(hub);
    this.checkpointer.resume(engine, meta);
    this.followMembership();
    this.#hooks.checkAccess();
    this.#hooks.onStateReplaced();
    this.#hooks.onDataResult({ kind: "dataReplaced" });
    await this.#hooks.snapshots().discardUnwanted();
    this.reads.applied(meta.index);
    this.checkpointer.nudge();
    installing.set(0);
    this.#devices.logger.info({ index: meta.index }, "installed a received snapshot");
  }
}
