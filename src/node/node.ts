// QuorateNode: one member and the NodeHandle that the protocols use. This file starts and stops the
// member and its services; loop/member-core.ts runs the main loop. Clock, disk, network and random
// numbers are passed in, so the simulator runs this same class.

import {
  adviceToRejoin,
  CorruptionError,
  nobody,
  noMember,
  release02Level,
  permit,
  QuorateError,
  system,
} from "../base/index.ts";
import type { Caller, LeaseId, MemberId, MetricsRegistry, Revision } from "../base/index.ts";
import { encodeOperation } from "../state/apply/index.ts";
import type { RaftStatus } from "../raft/index.ts";
import { AccessChanges } from "./state/access-changes.ts";
import { makeBackup } from "./snapshots/backup.ts";
import { CatchUp } from "./loop/catch-up.ts";
import { type ComparedStore, makeComparedStores } from "./integrity/compared-stores.ts";
import type { CorruptionCheck } from "./integrity/corruption-check.ts";
import type { NodeConfig, NodeDevices } from "./devices.ts";
import type {
  AnyOperation,
  AuthReader,
  Backup,
  CallerWatchSink,
  CallerWatchStream,
  CommandKind,
  CommandResult,
  ErrorResult,
  HashResult,
  LeaseTimeToLive,
  Member,
  NodeHandle,
  NodeStatus,
  OperationResult,
  Standing,
  StateReader,
} from "./handle.ts";
import { DiskWatch } from "./disk/disk-watch.ts";
import { Hasher } from "./integrity/hasher.ts";
import { makeLatch } from "./loop/latch.ts";
import type { Leadership } from "./loop/leadership.ts";
import type { LearnerPromotion } from "./members/learner-promotion.ts";
import type { LeaseService } from "./leases/lease-service.ts";
import { MemberCore } from "./loop/member-core.ts";
import { Ticker } from "./loop/ticker.ts";
import { makePeerExchange } from "./member-peers.ts";
import {
  checkAgainstOthers,
  makeCorruptionCheck,
  makeDataService,
  makeLeadership,
  makeLearnerPromotion,
  makeLeases,
  makeMembership,
  makeScrubber,
  makeSnapshotExchange,
  makeSpaceWatch,
} from "./member-services.ts";
import type { ServiceParts } from "./member-services.ts";
import { RemovedError } from "./members/member-errors.ts";
import type { MembershipService } from "./members/membership-service.ts";
import type { NodeMetrics } from "./node-metrics.ts";
import { makeMetrics, statusOf } from "./loop/node-status.ts";
import type { OnPart } from "./proposals/proposals.ts";
import type { PeerExchange } from "./peers/peer-exchange.ts";
import { publishAttributes } from "./members/publish.ts";
import { CallerWatches } from "./state/caller-watches.ts";
import type { DataService } from "./state/data-service.ts";
import type { OpenedState } from "./state/replicated-state.ts";
import { TokenUsers } from "./state/token-users.ts";
import type { Scrubber } from "./integrity/scrubber.ts";
import type { SnapshotExchange } from "./snapshots/snapshot-exchange.ts";
import type { SpaceWatch } from "./compaction/space-watch.ts";
import { timed } from "./work-metrics.ts";

/** A removed member that nobody refuses stops after this many election timeouts. */
const removedStayElections = 30;

export class QuorateNode implements NodeHandle {
  readonly #config: NodeConfig;
  readonly #devices: NodeDevices;
  readonly #tokens: TokenUsers;
  readonly #onStopped: (error: unknown) => void;
  readonly #metrics: NodeMetrics;
  readonly #core: MemberCore;
  readonly data: DataService;
  readonly accessChanges = new AccessChanges();
  readonly #catchUp: CatchUp;
  readonly #leadership: Leadership;
  readonly #leases: LeaseService;
  readonly #membership: MembershipService;
  readonly #promotion: LearnerPromotion;
  readonly #snapshots: SnapshotExchange;
  readonly #peers: PeerExchange;
  readonly #hasher: Hasher;
  readonly #space: SpaceWatch;
  readonly #compared: readonly ComparedStore[];
  readonly #initialCheck: () => Promise<void>;
  readonly #corruption: readonly CorruptionCheck[];
  readonly #scrubber: Scrubber;
  readonly #diskWatch: DiskWatch;
  readonly #ticker: Ticker;
  #published: Promise<void> = Promise.resolve();
  #stopping: Promise<void> | undefined;
  /** Why the node stopped by itself. */
  #failure: { readonly reason: unknown } | undefined;
  /** Opens with `#failure`. */
  readonly #failed = makeLatch();

  /**
   * `opened` is the state found in the engine. `onStopped` hears when the node stops by itself:
   * its disk failed, or it was removed from the cluster.
   */
  constructor(
    config: NodeConfig,
    devices: NodeDevices,
    opened: OpenedState,
    registry: MetricsRegistry,
    onStopped: (error: unknown) => void,
  ) {
    this.#config = config;
    this.#devices = devices;
    this.#onStopped = onStopped;
    this.#ticker = this.#makeTicker();
    this.#metrics = makeMetrics(config, devices, registry, () => this.#core, this);
    this.#core = new MemberCore(config, devices, opened, {
      metrics: this.#metrics,
      peers: () => this.#peers,
      snapshots: () => this.#snapshots,
      onRaftChange: (before, now) => this.#onRaftChange(before, now),
      onStateReplaced: () => this.#leases.stateReplaced(),
      checkAccess: () => this.accessChanges.check(this.auth),
      onMembersChanged: () => this.#membership.followMembership(),
      onRemoved: () => this.#leave(),
      beforeCommands: (commands) => this.data.upkeep.beforeCommands(commands),
      onDataResult: (result, isLate) => this.data.applied(result, isLate),
      onFatal: (error) => this.#fail(error),
    });
    this.data = makeDataService(config, devices, this.#core, this.#metrics, this);
    this.#catchUp = new CatchUp(this.#core, devices.logger, () => this.#isOver);
    this.#tokens = new TokenUsers(this.#core, this.#catchUp, devices.clock, config.authTokenTtlMs);
    this.#leadership = makeLeadership(config, devices, this.#core);
    this.#snapshots = makeSnapshotExchange(devices, this.#core, this.#fail);
    this.#hasher = new Hasher(
      this.#core.machine,
      (restMs, step) => this.#core.steppedWork(restMs, step),
      async () => (await this.#core.viewAtPoint()).view,
      () => devices.disk.createScratchFile?.(),
      devices.clock,
      this.#metrics.work,
    );
    const parts: ServiceParts = {
      config,
      devices,
      core: this.#core,
      metrics: this.#metrics,
      hasher: this.#hasher,
      propose: (kind, encoded) => this.propose(kind, encoded, system),
      onFatal: (error) => this.#fail(error),
      isOver: () => this.#isOver,
    };
    this.#leases = makeLeases(parts, (linearizable, read) => this.read(system, linearizable, read));
    this.#membership = makeMembership(parts);
    this.#promotion = makeLearnerPromotion(parts, this.#membership);
    this.#space = makeSpaceWatch(parts);
    this.#compared = makeComparedStores(parts, this.data.upkeep);
    this.#initialCheck = () => checkAgainstOthers(parts, this.#compared);
    this.#corruption = this.#compared.map((store) => makeCorruptionCheck(parts, store));
    this.#scrubber = makeScrubber(parts);
    this.#diskWatch = new DiskWatch(parts, this.#leadership, registry);
    this.#peers = makePeerExchange(parts, {
      leadership: this.#leadership,
      snapshots: this.#snapshots,
      membership: this.#membership,
      leases: this.#leases,
      data: this.data,
      disk: this.#diskWatch,
      compared: this.#compared,
    });
  }

  /** Opens the links and begins to take part. */
  async start(): Promise<void> {
    this.#core.followMembership();
    await this.#devices.network.start(this.#peers);
    this.#core.start();
    this.#ticker.start();
    // The directory of a removed member: the others decide, for one may still need its vote.
    if (this.#core.machine.state.membership.isRemoved(this.#config.memberId)) {
      this.#leave();
    }
    if (this.#config.scrub === true) {
      this.#scrubber.start();
    }
    this.#devices.disk.crashChecked?.catch((error: unknown) => this.#fail(error));
    this.#catchUp.begin(() => this.#peers.features.beforeServing());
    this.#published = this.#catchUp
      .done()
      .then(() => publishAttributes(this, this.#config, this.#devices.clock, () => this.#isOver));
  }

  /**
   * Resolves when this member knows a leader, its state is as current as the leader's, and the
   * member list knows its name: until then it does not count as started. Rejects with the reason
   * when the member stops by itself before that.
   */
  async untilReady(): Promise<void> {
    for (const step of [this.#catchUp.done(), this.#published]) {
      await Promise.race([step, this.#failed.opened]);
      if (this.#failure !== undefined) {
        throw this.#failure.reason;
      }
      this.#checkRunning();
    }
  }

  /** Throws CorruptionError if this store differs from the others', or no majority agrees. */
  checkAgainstOthers(): Promise<void> {
    return this.#initialCheck();
  }

  get standing(): Standing {
    return this.#core.status;
  }

  get isStalled(): boolean {
    return this.#diskWatch.isStalled;
  }

  get hasJoined(): boolean {
    if (this.#catchUp.isCurrent) {
      return true;
    }
    // A member publishes its client URLs only once it has caught up.
    const self = this.#core.machine.state.membership.member(this.#config.memberId);
    return self !== undefined && self.clientUrls.length > 0;
  }

  hasRoomFor(sizeBytes: number): boolean {
    const { quotaBytes } = this.#config;
    return (
      quotaBytes <= 0 || this.#core.machine.state.store.sizeInUseBytes + sizeBytes < quotaBytes
    );
  }

  status(): NodeStatus {
    return statusOf(this.#config, this.#core, this.#diskWatch.logWrite);
  }

  get auth(): AuthReader {
    return this.#core.machine.state.auth;
  }

  userOfToken(token: string): string | undefined {
    return this.#tokens.userOf(token);
  }

  propose(
    kind: CommandKind,
    encoded: Uint8Array,
    caller: Caller = nobody,
    onPart?: OnPart,
    deadlineMs?: number,
  ): Promise<CommandResult> {
    // Not an async function: that would be a second promise for each command.
    try {
      this.#checkRunning();
      return this.#core.propose(kind, encoded, caller, onPart, deadlineMs);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  execute<Request, Value>(
    operation: AnyOperation<Request, Value>,
    request: Request,
    caller: Caller = nobody,
    onPart?: (part: OperationResult<Value>) => void,
    deadlineMs?: number,
  ): Promise<OperationResult<Value> | ErrorResult> {
    const body = encodeOperation(operation, request);
    const result = this.#peers.features.use(release02Level, () =>
      this.propose("operation", body, caller, onPart as OnPart, deadlineMs),
    );
    return result as Promise<OperationResult<Value>>;
  }

  /** Proposes a command that needs the feature `level`. */
  proposeOnData(
    kind: CommandKind,
    encoded: Uint8Array,
    caller: Caller,
    level: number,
  ): Promise<CommandResult> {
    return this.#peers.features.use(level, () => this.propose(kind, encoded, caller));
  }

  advanceFeatureLevel(): Promise<void> | undefined {
    return this.#peers.features.advance();
  }

  read<T>(caller: Caller, linearizable: boolean, read: (state: StateReader) => T): T | Promise<T> {
    this.#checkRunning();
    const readHere = (): T | Promise<T> => this.#core.read(caller, read);
    return linearizable ? this.#core.currentReads.read("keys", readHere) : readHere();
  }

  openWatchStream(sink: CallerWatchSink): CallerWatchStream {
    this.#checkRunning();
    return new CallerWatches(this, this.#core.machine.state.hub, sink);
  }

  leaseKeepAlive(id: LeaseId): Promise<number> {
    return this.#leases.keepAlive(id);
  }

  leaseTimeToLive(caller: Caller, id: LeaseId, wantKeys: boolean): Promise<LeaseTimeToLive> {
    return this.#leases.timeToLive(caller, id, wantKeys);
  }

  async hashKv(revision: Revision | 0): Promise<HashResult> {
    await this.compactionDone();
    return this.#hasher.hashKv(revision);
  }

  hash(): Promise<number> {
    return this.#hasher.hash();
  }

  compactionDone(): Promise<void> {
    return this.#core.compactionDone();
  }

  async backup(caller: Caller, storageVersion: string, signal: AbortSignal): Promise<Backup> {
    this.#checkRunning();
    permit(this.auth.checkRoot(caller));
    const source = {
      view: () => this.#core.viewAtPoint(),
      createFile: () => this.#devices.disk.createScratchFile?.(),
      clock: this.#devices.clock,
      isAnonymous: caller === nobody,
    };
    return timed(this.#devices.clock, this.#metrics.work.backupSeconds, () =>
      makeBackup(source, storageVersion, signal),
    );
  }

  reclaimSpace(): void {
    this.#checkRunning();
    this.#space.reclaim();
  }

  async moveLeader(to: MemberId): Promise<void> {
    await this.#leases.handOver();
    return this.#leadership.move(to);
  }

  memberAdd(peerUrls: readonly string[], isLearner: boolean): Promise<Member> {
    return this.#membership.add(peerUrls, isLearner);
  }

  memberRemove(id: MemberId): Promise<void> {
    return this.#membership.remove(id);
  }

  memberUpdate(id: MemberId, peerUrls: readonly string[]): Promise<void> {
    return this.#membership.update(id, peerUrls);
  }

  memberPromote(id: MemberId): Promise<void> {
    return this.#membership.promote(id);
  }

  /** Hands leadership over, writes out what is applied, and lets go of disk and network. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  /**
   * Gives leadership to another member, if this one leads and there is one to take it; never
   * rejects. This member goes on meanwhile and after: what it is asked it passes on.
   */
  async handOver(): Promise<void> {
    if (this.#failure === undefined) {
      await this.#leases.handOver();
      await this.#leadership.handOver();
    }
  }

  async #stop(): Promise<void> {
    await this.handOver();
    this.#ticker.stop();
    this.#scrubber.stop();
    this.data.upkeep.stop();
    this.#compared.forEach(({ hashes }) => hashes.stop());
    await this.#core.stop();
    await this.#snapshots.close();
    await this.#devices.network.close();
    if (this.#failure === undefined) {
      await this.#core.writeBack();
    }
    await this.#devices.disk.close();
  }

  get #isOver(): boolean {
    return this.#stopping !== undefined || this.#failure !== undefined;
  }

  #checkRunning(): void {
    if (this.#isOver) {
      throw new QuorateError("stopped");
    }
  }

  #makeTicker(): Ticker {
    const onLate = (): void => {
      if (this.#core.status.role === "leader") {
        this.#metrics.heartbeatSendFailures.inc();
      }
    };
    return new Ticker(
      {
        tick: () => {
          this.#core.driver.tick();
          this.#diskWatch.tick();
          this.#core.machine.state.hub.progress(this.#devices.clock.monotonicMs());
        },
        onLate,
        housekeeping: (nowMs) => this.#housekeeping(nowMs),
      },
      this.#devices.clock,
      this.#config.heartbeatIntervalMs,
    );
  }

  #housekeeping(nowMs: number): void {
    this.#core.expireWaiters(nowMs);
    this.#tokens.expire(nowMs);
    this.#leases.tick();
    this.#core.pursueCompaction();
    this.#space.tick(nowMs);
    this.#diskWatch.files.tick(nowMs);
    this.data.tick(nowMs);
    this.#corruption.forEach((check) => check.tick(nowMs));
    this.#promotion.tick(nowMs);
    this.#peers.tick(nowMs);
    this.#snapshots.tick();
  }

  #onRaftChange(before: RaftStatus, now: RaftStatus): void {
    if (this.#leadership.follow(before, now) && now.leader !== noMember) {
      this.#metrics.leaderChanges.inc();
    }
    this.#leases.followRole();
    this.data.upkeep.followRole();
    this.#membership.followLeader();
  }

  /**
   * Removed: stays until a voter refuses it, which shows that the change is durable there.
   * Gone earlier, it might leave a survivor that was killed at the wrong moment without its vote.
   */
  #leave(): void {
    const stayMs = removedStayElections * this.#config.electionTimeoutMs;
    this.#devices.clock.after(stayMs, () => this.#fail(new RemovedError()));
  }

  readonly #fail = (error: unknown): void => {
    if (this.#isOver) {
      return;
    }
    this.#failure = { reason: error };
    this.#failed.open();
    const advice = error instanceof CorruptionError ? `. ${adviceToRejoin}` : "";
    this.#devices.logger.error({ err: error }, `the node stops${advice}`);
    this.#onStopped(error);
  };
}
