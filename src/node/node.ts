// QuorateNode: the composition root of one member. It creates the replica (replica.ts) and the
// services around it, starts, ticks and stops them, and offers them as a NodeHandle. Clock, disk,
// network and random numbers are passed in, so the simulator runs this same class.

import {
  type Caller,
  type MemberId,
  type MetricsRegistry,
  nobody,
  noMember,
} from "../base/index.ts";
import type { RaftStatus } from "../raft/index.ts";
import { AccessChanges } from "./access/access-changes.ts";
import { AuditTrail } from "./access/audit-trail.ts";
import { CallerWatches } from "./access/caller-watches.ts";
import { TokenUsers } from "./access/token-users.ts";
import { DataChangeFeed } from "./apply/data-change-feed.ts";
import type { OpenedState } from "./apply/replicated-state.ts";
import { BackupSourceService } from "./backup/backup-source.ts";
import { writeBack } from "./checkpoints/write-back.ts";
import { makeSpaceMonitor, type SpaceMonitor } from "./compaction/space-monitor.ts";
import type { NodeConfig, NodeDevices } from "./devices.ts";
import { DiskMonitor } from "./disk/disk-monitor.ts";
import type { Environment } from "./environment.ts";
import { ExpiryService } from "./expiry/expiry-service.ts";
import type {
  AuthReader,
  CallerWatchSink,
  CallerWatchStream,
  CommandKind,
  CommandResult,
  DataQuota,
  DataReads,
  KeyUsage,
  Maintenance,
  NodeHandle,
  NodeStatus,
  Operations,
  Standing,
  StateReader,
  TableQuota,
  Trash,
} from "./handle.ts";
import { Hasher } from "./integrity/hasher.ts";
import { IntegrityChecks } from "./integrity/integrity-checks.ts";
import { type LeaseService, makeLeaseService } from "./leases/lease-service.ts";
import { Lifecycle } from "./lifecycle.ts";
import { Ticker } from "./loop/ticker.ts";
import { MaintenanceService } from "./maintenance-service.ts";
import { type FeatureAgreement, makeFeatureAgreement } from "./members/feature-agreement.ts";
import { type Leadership, makeLeadership } from "./members/leadership.ts";
import { type LearnerPromotion, makeLearnerPromotion } from "./members/learner-promotion.ts";
import { makeMembershipService, type MembershipService } from "./members/membership-service.ts";
import { makeMetrics, statusOf } from "./metrics/node-status.ts";
import { DataMigration } from "./migration/data-migration.ts";
import { forwardedCall } from "./peers/forwarding.ts";
import { makePeerExchange, type PeerCalls } from "./peers/make-peer-exchange.ts";
import type { PeerExchange } from "./peers/peer-exchange.ts";
import { ProtocolMessaging } from "./peers/protocol-messaging.ts";
import { OperationProposer } from "./proposals/operation-proposer.ts";
import { ProposalGate } from "./proposals/proposal-gate.ts";
import { DataReadService } from "./reads/data-read-service.ts";
import { Replica, type ReplicaHooks } from "./replica.ts";
import type { ReplicaParts } from "./parts.ts";
import { Startup } from "./startup.ts";

export class QuorateNode implements NodeHandle {
  readonly accessChanges = new AccessChanges();
  readonly features: FeatureAgreement;
  readonly operations: Operations;
  readonly dataReads: DataReads;
  readonly dataChanges: DataChangeFeed;
  readonly dataQuota: DataQuota;
  readonly tableQuota: TableQuota;
  readonly keyUsage: KeyUsage;
  readonly peers: ProtocolMessaging;
  readonly leases: LeaseService;
  readonly members: MembershipService;
  readonly maintenance: Maintenance;
  readonly trash: Trash;
  readonly backupSource: BackupSourceService;
  readonly audit: AuditTrail;
  readonly #environment: Environment;
  readonly #lifecycle: Lifecycle;
  readonly #replica: Replica;
  readonly #gate: ProposalGate;
  readonly #expiry: ExpiryService;
  readonly #migration: DataMigration;
  readonly #startup: Startup;
  readonly #tokens: TokenUsers;
  readonly #leadership: Leadership;
  readonly #promotion: LearnerPromotion;
  readonly #space: SpaceMonitor;
  readonly #integrity: IntegrityChecks;
  readonly #disk: DiskMonitor;
  readonly #exchange: PeerExchange;
  readonly #ticker: Ticker;

  /**
   * `opened` is the state found in the engine. `onStopped` is called when the node stops by itself:
   * its disk failed, or it was removed from the cluster.
   */
  constructor(
    config: NodeConfig,
    devices: NodeDevices,
    opened: OpenedState,
    registry: MetricsRegistry,
    onStopped: (error: unknown) => void,
  ) {
    this.#lifecycle = new Lifecycle(devices.logger, onStopped);
    const metrics = makeMetrics(config, devices, registry, () => this.#replica, this);
    this.#environment = { ...devices, config, metrics, lifecycle: this.#lifecycle };
    this.#replica = new Replica(this.#environment, opened, this.#replicaHooks());
    const parts = { ...this.#environment, ...(this.#replica as ReplicaParts) };
    this.features = makeFeatureAgreement(parts);
    this.#gate = new ProposalGate(parts.proposer, this.features);
    this.peers = new ProtocolMessaging(parts);
    this.operations = new OperationProposer(parts, this.#gate, this.peers);
    this.#migration = new DataMigration(parts);
    this.#expiry = new ExpiryService(parts, this.#gate, this.#migration.compaction);
    const { maintainer, quota, tableQuota, usage, trash } = this.#expiry;
    this.trash = trash;
    this.backupSource = new BackupSourceService(parts, this.features);
    this.audit = new AuditTrail(parts);
    this.dataQuota = quota;
    this.tableQuota = tableQuota;
    this.keyUsage = usage;
    this.dataReads = new DataReadService(parts, maintainer, this.#gate.probeLog, this.reportFault);
    this.dataChanges = new DataChangeFeed(this.reportFault);
    this.#startup = new Startup(parts, this.features);
    this.#tokens = new TokenUsers(parts, this.#startup);
    this.#leadership = makeLeadership(parts);
    this.leases = makeLeaseService(parts);
    this.members = makeMembershipService(parts);
    this.#promotion = makeLearnerPromotion(parts, this.members);
    this.#space = makeSpaceMonitor(parts);
    const hasher = new Hasher(parts);
    this.maintenance = new MaintenanceService(parts, hasher, this.#space);
    this.#integrity = new IntegrityChecks(parts, hasher, this.#migration.compaction);
    this.#disk = new DiskMonitor(parts, this.#leadership, registry);
    this.#exchange = makePeerExchange(parts, {
      features: this.features,
      leadership: this.#leadership,
      time: maintainer.time,
      calls: this.#peerCalls(),
    });
    this.#ticker = this.#makeTicker();
  }

  /** Opens the links and begins to take part. */
  async start(): Promise<void> {
    const { network, disk } = this.#environment;
    this.#replica.membership.announce();
    await network.start(this.#exchange);
    this.#replica.start();
    this.#ticker.start();
    // The directory of a removed member: the others decide, for one may still need its vote.
    this.#replica.membership.leaveIfRemoved();
    this.#integrity.start();
    disk.crashChecked?.catch(this.#lifecycle.fail);
    this.#startup.begin();
  }

  /**
   * Resolves when this member knows a leader, its state is as current as the leader's, and the
   * member list knows its name: until then it does not count as started. Rejects with the reason
   * when the member stops by itself before that.
   */
  async untilReady(): Promise<void> {
    await this.#lifecycle.whileRunning(this.#startup.caughtUp);
    await this.#lifecycle.whileRunning(this.#startup.published);
  }

  /** Throws CorruptionError if this store differs from the others', or no majority agrees. */
  checkAgainstOthers(): Promise<void> {
    return this.#integrity.checkAgainstOthers();
  }

  /**
   * Transfers leadership, if this member leads and another one can take over; never rejects. This
   * member keeps serving, and forwards requests to the new leader.
   */
  async handOver(): Promise<void> {
    if (!this.#lifecycle.hasFailed) {
      await this.leases.handOver();
      await this.#leadership.handOver();
    }
  }

  /** Transfers leadership, writes out what is applied, and closes disk and network. */
  stop(): Promise<void> {
    return this.#lifecycle.stop(async () => {
      const { network, disk, clock } = this.#environment;
      const { snapshots, machine, checkpointer } = this.#replica;
      await this.handOver();
      this.#ticker.stop();
      this.#integrity.stop();
      this.#expiry.maintainer.stop();
      this.#migration.stop();
      await this.#replica.stop();
      await snapshots.close();
      await network.close();
      if (!this.#lifecycle.hasFailed) {
        await writeBack(machine.state.stores, checkpointer, clock);
      }
      await disk.close();
    });
  }

  status(): NodeStatus {
    return statusOf(this.#environment.config, this.#replica, this.#disk.logWrite);
  }

  get standing(): Standing {
    return this.#replica.driver.status;
  }

  get isStalled(): boolean {
    return this.#disk.isStalled;
  }

  get hasJoined(): boolean {
    return this.#startup.hasJoined;
  }

  get auth(): AuthReader {
    return this.#replica.machine.state.auth;
  }

  userOfToken(token: string): string | undefined {
    return this.#tokens.userOf(token);
  }

  hasSpaceFor(sizeBytes: number): boolean {
    return this.#space.hasSpaceFor(sizeBytes);
  }

  propose(kind: CommandKind, encoded: Uint8Array, caller: Caller = nobody): Promise<CommandResult> {
    return this.#gate.propose(kind, encoded, caller);
  }

  read<T>(caller: Caller, linearizable: boolean, read: (state: StateReader) => T): T | Promise<T> {
    return this.#replica.stateReads.read(caller, linearizable, read);
  }

  openWatchStream(sink: CallerWatchSink): CallerWatchStream {
    this.#lifecycle.checkRunning();
    return new CallerWatches(this, this.#replica.machine.state.hub, sink);
  }

  async moveLeader(to: MemberId): Promise<void> {
    await this.leases.handOver();
    return this.#leadership.move(to);
  }

  readonly reportFault = (operation: string, error: unknown): void => {
    const { metrics, clock } = this.#environment;
    metrics.fault(operation, error, clock.monotonicMs());
  };

  #replicaHooks(): ReplicaHooks {
    return {
      send: (message) => this.#exchange.send(message),
      onRoleChange: (before, now) => this.#onRoleChange(before, now),
      beforeCommands: (commands) => this.#expiry.maintainer.beforeCommands(commands),
      onDataResult: (result, isLate) => {
        this.#expiry.applied(result);
        this.dataChanges.publish(result, isLate);
      },
      onAuthChange: () => this.accessChanges.check(this.auth),
      onMembersChange: () => this.members.followMembership(),
      onSnapshotInstalled: () => {
        this.accessChanges.check(this.auth);
        this.leases.stateReplaced();
        this.#expiry.applied({ kind: "dataReplaced" });
        this.dataChanges.publish({ kind: "dataReplaced" });
      },
    };
  }

  #onRoleChange(before: RaftStatus, now: RaftStatus): void {
    if (this.#leadership.follow(before, now) && now.leader !== noMember) {
      this.#environment.metrics.leaderChanges.inc();
    }
    this.leases.followRole();
    this.#expiry.maintainer.followRole();
    this.members.followLeader();
  }

  #peerCalls(): PeerCalls {
    return {
      [forwardedCall.leaseKeepAlive]: (body, call) => this.leases.answer(call, body),
      [forwardedCall.leaseTimeToLive]: (body, call) => this.leases.answer(call, body),
      [forwardedCall.memberChange]: (body) => this.members.answer(body),
      [forwardedCall.hashKv]: (body) => this.#integrity.keys.hashes.answer(body),
      [forwardedCall.hashData]: (body) => this.#integrity.data.hashes.answer(body),
      [forwardedCall.keysRead]: (body) => this.#expiry.usage.answer(body),
      [forwardedCall.time]: () => this.#expiry.maintainer.exchange.answer(),
      [forwardedCall.protocolNotification]: (body, call) => this.peers.answer(call, body),
      [forwardedCall.protocolRequest]: (body, call) => this.peers.answer(call, body),
      [forwardedCall.appliedIndex]: () => this.#disk.answer(),
      [forwardedCall.auditEvents]: () => this.audit.answer(),
    };
  }

  #makeTicker(): Ticker {
    const { config, clock, metrics } = this.#environment;
    const { driver, machine } = this.#replica;
    const ticked = {
      tick: () => {
        driver.tick();
        this.#disk.tick();
        machine.state.hub.progress(clock.monotonicMs());
      },
      onLate: () => {
        if (driver.isLeader) {
          metrics.heartbeatSendFailures.inc();
        }
      },
      housekeeping: (nowMs: number) => this.#housekeeping(nowMs),
    };
    return new Ticker(ticked, clock, config.heartbeatIntervalMs);
  }

  #housekeeping(nowMs: number): void {
    const { compaction, snapshots } = this.#replica;
    this.#replica.expireRequests(nowMs);
    this.#tokens.expire(nowMs);
    this.leases.tick();
    compaction.resume();
    this.#space.tick(nowMs);
    this.#disk.files.tick(nowMs);
    this.#expiry.tick(nowMs);
    this.#migration.tick(nowMs);
    this.#integrity.tick(nowMs);
    this.#promotion.tick(nowMs);
    this.#exchange.tick(nowMs);
    this.backupSource.tick(nowMs);
    this.audit.tick(nowMs);
    snapshots.tick();
  }
}
