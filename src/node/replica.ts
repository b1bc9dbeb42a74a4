// Connects Raft, the log and the state machine of one member. It has no logic of its own: it fixes
// the order in which the parts learn of each Raft round and each applied entry.

import { type ApplyOutcome, isOfDataStore } from "../state/apply/index.ts";
import { type LogIndex, noMember, release03Level } from "../base/index.ts";
import type { Message, RaftNode, RaftStatus } from "../raft/index.ts";
import type { OpenedState } from "./apply/replicated-state.ts";
import { StateMachine } from "./apply/state-machine.ts";
import type { Checkpointer } from "./checkpoints/checkpointer.ts";
import { makeCheckpointer } from "./checkpoints/make-checkpointer.ts";
import { CompactionTask } from "./compaction/compaction-task.ts";
import type { Environment } from "./environment.ts";
import type { DataResult } from "./handle.ts";
import { type BackgroundTask, taskOnState } from "./loop/background-task.ts";
import { Cooldown } from "./proposals/cooldown.ts";
import { hastenElection, makeRaft } from "./loop/make-raft.ts";
import { RaftDriver } from "./loop/raft-driver.ts";
import { RequestDeadlines } from "./loop/request-deadlines.ts";
import { MembershipApplier } from "./members/membership-applier.ts";
import type { ReplicaParts } from "./parts.ts";
import { PendingProposals } from "./proposals/pending-proposals.ts";
import { Proposer } from "./proposals/proposer.ts";
import { LinearizableReads } from "./reads/linearizable-reads.ts";
import { ReadIndex } from "./reads/read-index.ts";
import { StateReads } from "./reads/state-reads.ts";
import type { SnapshotExchange } from "./snapshots/snapshot-exchange.ts";
import { installSnapshot } from "./snapshots/install-snapshot.ts";
import { makeSnapshotExchange } from "./snapshots/stream-snapshot.ts";

/** What the replica tells the services around it. */
export interface ReplicaHooks {
  send(message: Message): void;
  /** Role, term or leader changed. */
  onRoleChange(before: RaftStatus, now: RaftStatus): void;
  /** Called before commands go to Raft, this member's or forwarded ones. */
  beforeCommands(commands: readonly Uint8Array[]): void;
  /** A command on the data store was applied. */
  onDataResult(result: DataResult, isLate: boolean): void;
  /** Users, roles or tokens may have changed. */
  onAuthChange(): void;
  /** The member list has changed, or was read for the first time. */
  onMembersChange(): void;
  /** A received snapshot has replaced the state. */
  onSnapshotInstalled(): void;
}

export class Replica implements ReplicaParts {
  readonly driver: RaftDriver;
  readonly machine: StateMachine;
  readonly checkpointer: Checkpointer;
  readonly compaction: CompactionTask;
  readonly deadlines: RequestDeadlines;
  readonly proposals: PendingProposals;
  readonly proposer: Proposer;
  readonly readIndex: ReadIndex;
  readonly linearizable: LinearizableReads;
  readonly stateReads: StateReads;
  readonly membership: MembershipApplier;
  readonly snapshots: SnapshotExchange;
  readonly #environment: Environment;
  readonly #hooks: ReplicaHooks;
  readonly #raft: RaftNode;
  readonly #cooldown: Cooldown;
  readonly #watchCatchUp: BackgroundTask;

  constructor(environment: Environment, opened: OpenedState, hooks: ReplicaHooks) {
    const { config, clock, rng } = environment;
    this.#environment = environment;
    this.#hooks = hooks;
    this.#raft = makeRaft(config, environment, opened);
    this.#cooldown = new Cooldown(clock, (over) => this.proposer.queue.restartOperations(over));
    this.deadlines = new RequestDeadlines(clock, config.electionTimeoutMs);
    this.proposals = new PendingProposals(rng.next64());
    this.driver = this.#makeDriver();
    this.machine = this.#makeStateMachine(opened);
    const { driver, machine, deadlines, proposals } = this;
    const parts = { ...environment, driver, machine, deadlines, proposals };
    this.readIndex = new ReadIndex(parts);
    this.linearizable = this.#makeLinearizableReads();
    this.stateReads = new StateReads(parts, this.linearizable);
    this.proposer = new Proposer(parts, this.readIndex, hooks.beforeCommands);
    this.#raft.onHeldProposals((held) => this.proposer.beforeCommands(held));
    this.checkpointer = makeCheckpointer(parts, () => this.compaction.resume());
    this.compaction = new CompactionTask(parts, this.checkpointer);
    this.membership = new MembershipApplier(parts, hooks.onMembersChange);
    this.snapshots = makeSnapshotExchange(parts, this.checkpointer);
    this.#watchCatchUp = taskOnState(parts, 0, () => machine.state.hub.catchUp());
    opened.state.hub.onCatchUp(() => this.#watchCatchUp.wake());
  }

  /** Begins to take part; the links must be open. */
  start(): void {
    this.compaction.wake();
    hastenElection(this.#raft, this.#environment.config, this.machine.state.membership.confState);
    this.driver.schedule();
  }

  /** Retries or fails requests that have waited too long; called several times a second. */
  expireRequests(nowMs: number): void {
    this.proposer.queue.tick(nowMs);
    this.readIndex.retryStale(nowMs);
    const dueMs = this.deadlines.overdueMs(nowMs);
    if (dueMs !== Number.NEGATIVE_INFINITY) {
      this.proposer.expire(nowMs, dueMs);
      this.readIndex.expire(dueMs);
    }
  }

  /** Stops the loop and fails waiting requests. The engine may still be written. */
  async stop(): Promise<void> {
    this.linearizable.stop();
    this.compaction.stop();
    this.#watchCatchUp.stop();
    this.machine.state.hub.close();
    await this.driver.stop();
    this.proposer.stop();
    this.readIndex.stop();
    this.machine.stop();
    await this.checkpointer.stop();
  }

  #makeDriver(): RaftDriver {
    const { config, disk, clock, network, metrics, lifecycle } = this.#environment;
    return new RaftDriver(this.#raft, disk.wal, clock, config.heartbeatIntervalMs, {
      send: this.#hooks.send,
      flush: () => network.flush(),
      onAlive: (listeners) => {
        const areKnown = this.machine.state.features.value >= release03Level;
        network.tick(areKnown ? listeners : [], config.heartbeatIntervalMs);
      },
      onCommitted: (entries) => this.machine.enqueue(entries),
      onReads: (reads) => this.readIndex.confirmed(reads),
      onReadsDropped: (contexts) => this.readIndex.dropped(contexts),
      installSnapshot: (meta) =>
        installSnapshot({ ...this.#environment, ...(this as ReplicaParts) }, meta, {
          onWatchesBehind: () => this.#watchCatchUp.wake(),
          onInstalled: this.#hooks.onSnapshotInstalled,
        }),
      leaseNow: () => this.linearizable.now(),
      beforePump: () => this.#beforePump(),
      afterPump: (before) => this.#afterPump(before),
      onWalWrite: (elapsedMs) => metrics.walWrite(elapsedMs),
      onFatal: lifecycle.fail,
    });
  }

  #makeStateMachine({ state, engine, applied }: OpenedState): StateMachine {
    const { clock, lifecycle } = this.#environment;
    return new StateMachine(state, engine, applied, clock, {
      onApplied: (outcome, elapsedMs, nowMs) => this.#onApplied(outcome, elapsedMs, nowMs),
      onConfChange: (entry) => this.membership.apply(entry),
      onProgress: (index) => this.#onProgress(index),
      onWork: this.driver.keepAlive.onWork,
      onFull: () => this.checkpointer.nudge(),
      onCompactionWaitBegin: () => this.compaction.writesStalled(),
      onCompactionWaitEnd: (waitedMs) => this.compaction.writesResumed(waitedMs),
      onFatal: lifecycle.fail,
    });
  }

  #makeLinearizableReads(): LinearizableReads {
    const { config, clock, metrics } = this.#environment;
    const { machine, readIndex } = this;
    const node = {
      raft: this.#raft,
      cooldown: this.#cooldown,
      applied: () => machine.applied,
      linearize: () => readIndex.linearize(),
      onRoundSaved: () => metrics.agreements.readsWithoutRound.inc(),
    };
    return new LinearizableReads(node, clock, config.leaseReads === true);
  }

  #beforePump(): void {
    this.proposer.proposeBump();
    if (this.driver.status.leader !== noMember) {
      this.proposer.queue.retry();
      this.readIndex.request();
    }
  }

  #afterPump(before: RaftStatus): void {
    const now = this.driver.status;
    this.proposer.observeTerm(now.term);
    if (before.leader !== now.leader || before.term !== now.term || before.role !== now.role) {
      this.driver.updateListeners();
      this.#hooks.onRoleChange(before, now);
      // What waited for a leader is retried by the next pump.
      this.driver.schedule();
    }
  }

  #onApplied(outcome: ApplyOutcome, elapsedMs: number, nowMs: number): void {
    for (const commit of outcome.commits) {
      this.machine.state.hub.publish(commit);
    }
    this.#environment.metrics.applied(outcome, elapsedMs, nowMs);
    const { origin, sequence, result, isPart } = outcome;
    const isLate = this.proposals.applied(origin, sequence, result, isPart);
    if (result.kind === "compaction") {
      this.compaction.wake();
    } else if (isOfDataStore(result)) {
      this.#hooks.onDataResult(result, isLate);
      this.#cooldown.noteCommand(nowMs - elapsedMs);
    } else if (result.kind === "done" || result.kind === "aclDeletion") {
      this.#hooks.onAuthChange();
    }
  }

  #onProgress(index: LogIndex): void {
    this.driver.appliedTo(index);
    this.proposer.queue.applied(this.machine.appliedTerm);
    if (this.snapshots.hasReceived) {
      // The log may have caught up with a snapshot that waits to be installed.
      void this.snapshots.discardUnwanted();
    }
    this.readIndex.applied(index);
    this.checkpointer.nudge();
  }
}
