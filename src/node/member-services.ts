// Creates the services around the core of a member and gives each only what it needs.

import { encodeSettings } from "../state/apply/index.ts";
import {
  idToHex,
  type MemberId,
  newestFeatureLevel,
  release02Level,
  system,
} from "../base/index.ts";
import { ElectionPromise } from "./loop/election-promise.ts";
import { Leadership } from "./loop/leadership.ts";
import type { DataClock } from "./expiry/data-clock.ts";
import { DataUpkeep, type DataUpkeepNode } from "./expiry/data-upkeep.ts";
import { Eviction } from "./expiry/eviction.ts";
import { ClockRefresh } from "./expiry/clock-refresh.ts";
import { DataLimits } from "./state/data-limits.ts";
import { RemovalDebt } from "./expiry/removal-debt.ts";
import { RoomQueue } from "./expiry/room-queue.ts";
import { DataService, type DataServiceParts } from "./state/data-service.ts";
import { KeyReads } from "./expiry/key-reads.ts";
import { DoorExchange } from "./peers/door-exchange.ts";
import { Introductions, isPublished } from "./peers/introductions.ts";
import { LaggingMembers } from "./peers/lagging-members.ts";
import { SnapshotExchange } from "./snapshots/snapshot-exchange.ts";
import { FeatureAgreement } from "./members/feature-agreement.ts";
import { FeatureLevelRecord } from "../wire/index.ts";
import type { ComparedStore } from "./integrity/compared-stores.ts";
import { CorruptionCheck } from "./integrity/corruption-check.ts";
import type { NodeConfig, NodeDevices } from "./devices.ts";
import type { CommandKind, CommandResult } from "./handle.ts";
import type { Hasher } from "./integrity/hasher.ts";
import { checkInitialHashes } from "./integrity/initial-check.ts";
import { LearnerPromotion } from "./members/learner-promotion.ts";
import { LeaseService, type LeaseServiceNode } from "./leases/lease-service.ts";
import type { MemberCore } from "./loop/member-core.ts";
import { MembershipService } from "./members/membership-service.ts";
import type { NodeMetrics } from "./node-metrics.ts";
import { QuotaCompaction } from "./compaction/quota-compaction.ts";
import { Scrubber } from "./integrity/scrubber.ts";
import { SpaceWatch } from "./compaction/space-watch.ts";

export interface ServiceParts {
  readonly config: NodeConfig;
  readonly devices: NodeDevices;
  readonly core: MemberCore;
  readonly metrics: NodeMetrics;
  readonly hasher: Hasher;
  /** For what the cluster does by itself. */
  propose(kind: CommandKind, encoded: Uint8Array): Promise<CommandResult>;
  onFatal(error: unknown): void;
  /** The node has stopped, or is about to. */
  isOver(): boolean;
}

function makeFeatureAgreement(
  config: NodeConfig,
  { logger }: NodeDevices,
  core: MemberCore,
): FeatureAgreement {
  return new FeatureAgreement(
    config.featureLevel ?? newestFeatureLevel,
    {
      level: () => core.machine.state.features.value,
      others: () =>
        core.machine.state.membership
          .members()
          .map(({ id }) => id)
          .filter((id) => id !== config.memberId),
      isFounding: () =>
        config.isNewCluster === true && !core.machine.state.membership.members().some(isPublished),
      linearize: () => core.linearize(),
      raise: (level) => core.propose("featureLevel", FeatureLevelRecord.encode({ level }), system),
    },
    logger,
  );
}

export function makeIntroductions(
  config: NodeConfig,
  devices: NodeDevices,
  core: MemberCore,
  time: DataClock,
  onFatal: (error: unknown) => void,
): Introductions {
  const { incarnations } = devices.disk;
  return new Introductions(
    {
      raft: () => core.driver.raft.status(),
      membership: () => core.machine.state.membership,
      isRemoved: (id) => core.isRemovedForGood(id),
      introduced: (from, promiseMs, saysThatItFollows) =>
        core.driver.introduced(from, promiseMs, saysThatItFollows),
      onFatal,
    },
    incarnations,
    makeFeatureAgreement(config, devices, core),
    time,
    new ElectionPromise(config, incarnations, devices.clock.monotonicMs()),
    devices.logger,
  );
}

export function makeMembership(parts: ServiceParts): MembershipService {
  const { config, devices, core, metrics } = parts;
  return new MembershipService(
    {
      self: config.memberId,
      driver: core.driver,
      proposals: core.proposals,
      learnersMax: config.learnersMax,
      strict: config.strictReconfiguration,
      membership: () => core.machine.state.membership,
      raft: () => core.driver.raft.status(),
      isLeader: () => core.status.role === "leader",
      leader: () => core.status.leader,
      isOver: () => parts.isOver(),
      deadlineMs: () => core.deadlineMs(),
      overdueMs: () => core.standstills.overdueMs(devices.clock.monotonicMs()),
      linearize: (deadlineMs) => core.linearize(deadlineMs),
      onPromotion: (refused) => metrics.promotion(refused),
    },
    devices.network,
    devices.clock,
  );
}

export function makeLeases(parts: ServiceParts, read: LeaseServiceNode["read"]): LeaseService {
  const { config, devices, core, metrics } = parts;
  return new LeaseService(
    {
      state: () => core.machine.state,
      isLeader: () => core.status.role === "leader",
      leader: () => core.status.leader,
      term: () => core.status.term,
      deadlineMs: () => core.deadlineMs(),
      overdueMs: () => core.standstills.overdueMs(devices.clock.monotonicMs()),
      isOver: () => parts.isOver(),
      linearize: () => core.linearize(),
      availableMs: core.driver.availableTime.nowMs,
      read,
      propose: (kind, encoded) => parts.propose(kind, encoded),
    },
    devices.network,
    devices.clock,
    config.electionTimeoutMs,
    metrics.leases,
  );
}

export function makeLearnerPromotion(
  { config, devices, core }: ServiceParts,
  membership: MembershipService,
): LearnerPromotion {
  return new LearnerPromotion(
    {
      raft: () => core.driver.raft.status(),
      members: () => core.machine.state.membership.members(),
      promote: (id) => membership.promote(id),
    },
    config.promoteLearners ?? false,
    config.electionTimeoutMs,
    (id, error) => {
      if (error === undefined) {
        devices.logger.info({ member: idToHex(id) }, "promoted a learner that has caught up");
      } else {
        devices.logger.warn({ member: idToHex(id), err: error }, "could not promote a learner");
      }
    },
  );
}

function isCaughtUp({ driver, machine }: MemberCore): boolean {
  const { commit, term } = driver.raft.status();
  return machine.applied >= commit && machine.appliedTerm === term;
}

export function makeDataService(
  config: NodeConfig,
  devices: NodeDevices,
  core: MemberCore,
  metrics: NodeMetrics,
  proposer: DataServiceParts["proposer"],
): DataService {
  const node: DataUpkeepNode = {
    self: config.memberId,
    network: devices.network,
    logger: devices.logger,
    voters: () => core.machine.state.membership.confState.voters,
    leader: () => core.status.leader,
    leadingTerm: () => {
      const { role, term } = core.driver.raft.status();
      return role === "leader" ? term : undefined;
    },
    linearize: () => core.linearize(),
    state: () => core.machine.state,
    read: (read) => core.machine.read(read),
    isCaughtUp: () => isCaughtUp(core),
    append: (kind, encoded) => core.append(kind, encoded),
    fault: (error) => metrics.fault("DataMaintenance", error, devices.clock.monotonicMs()),
  };
  const limits = new DataLimits(config);
  metrics.showData({
    store: () => core.machine.state.data,
    limits,
    read: (read) => core.machine.read(({ data }) => read(data)),
  });
  const reads = new KeyReads(() => core.machine.state.data.revision);
  // It names no setting, so it changes none. Members of all versions with a data store know it.
  const probeLog = () =>
    proposer.proposeOnData("dataSettings", encodeSettings({}), system, release02Level);
  const evictedRoom = new RoomQueue(devices.clock, probeLog);
  const eviction = new Eviction(limits, reads, devices, () => evictedRoom.giveUp());
  const debt = new RemovalDebt(
    {
      pauseWrites: (until) => core.proposer.pauseOperations(until),
      onPaused: (elapsedMs) => metrics.work.removalWaitSeconds.inc(elapsedMs / 1_000),
    },
    devices.clock,
  );
  const upkeep = new DataUpkeep(node, eviction, debt, devices.clock, config.overwrittenBytesMin);
  const { clock, network, rng } = devices;
  const peers = new DoorExchange(
    config.memberId,
    network,
    (id) => core.driver.raft.status().progress.get(id)?.match,
  );
  const parts = {
    core,
    upkeep,
    limits,
    reads,
    evictedRoom,
    removedRoom: new RoomQueue(devices.clock, probeLog),
    refresh: new ClockRefresh(probeLog),
    debt,
    metrics,
    clock,
    rng,
    network,
    peers,
    proposer,
  };
  return new DataService(parts);
}

export function makeLeadership(
  { memberId, electionTimeoutMs }: NodeConfig,
  { clock, logger }: NodeDevices,
  core: MemberCore,
): Leadership {
  const node = {
    self: memberId,
    electionTimeoutMs,
    status: () => core.driver.raft.status(),
    transfer: (to: MemberId) => core.driver.transferLeadership(to),
  };
  return new Leadership(node, clock, logger);
}

export function makeSnapshotExchange(
  devices: NodeDevices,
  core: MemberCore,
  onFatal: (error: unknown) => void,
): SnapshotExchange {
  const node = {
    raft: () => core.driver.raft.status(),
    stateBytes: () => core.machine.state.stores.sizeInUseBytes,
  };
  const lagging = new LaggingMembers(node, devices.disk.wal.archive, devices.logger);
  return new SnapshotExchange(core, devices, lagging, onFatal);
}

export function makeSpaceWatch(parts: ServiceParts): SpaceWatch {
  const { config, devices, core, metrics } = parts;
  return new SpaceWatch(
    {
      isLeader: () => core.status.role === "leader",
      alarms: () => core.machine.state.alarms.list(),
      sizeInUseBytes: () => core.machine.state.store.sizeInUseBytes,
      storedBytes: () => core.machine.state.stores.sizeInUseBytes,
      unsweptBytes: () => core.machine.state.stores.unsweptBytes,
      sizeBytes: () => core.engine.sizeBytes(),
      engine: () => (core.checkpointer.suspended ? undefined : core.engine),
      compactedRevision: () =>
        core.machine.state.store.compactedRevision + core.machine.state.data.compactedRevision,
      isCompacting: () => core.machine.state.stores.compactionPending,
      flush: () => core.checkpointer.flush({ sync: false }),
      propose: (kind, encoded) => parts.propose(kind, encoded),
      onReclaim: (elapsedMs) => metrics.work.reclaim(elapsedMs),
      onFatal: (error) => parts.onFatal(error),
    },
    config.quotaBytes,
    devices.clock,
    devices.logger,
    makeQuotaCompaction(parts),
  );
}

function makeQuotaCompaction(parts: ServiceParts): QuotaCompaction | undefined {
  const { config, devices, core } = parts;
  const { quotaBytes, quotaCompactionRetentionMs: retentionMs = 0 } = config;
  if (retentionMs === 0 || quotaBytes <= 0 || quotaBytes === Number.POSITIVE_INFINITY) {
    return undefined;
  }
  const node = {
    isLeader: () => core.status.role === "leader",
    sizeInUseBytes: () => core.machine.state.store.sizeInUseBytes,
    history: () => core.machine.state.store,
    propose: (kind: CommandKind, encoded: Uint8Array) => parts.propose(kind, encoded),
  };
  return new QuotaCompaction(node, quotaBytes, retentionMs, devices.logger);
}

export function makeScrubber({ devices, core, onFatal }: ServiceParts): Scrubber {
  const engine = () => (core.checkpointer.suspended ? undefined : core.engine);
  return new Scrubber(engine, devices.clock, onFatal, (key) =>
    core.machine.read(({ store, data }) => store.isOrphan(key) || data.isOrphan(key)),
  );
}

/** See integrity/initial-check.ts. */
export async function checkAgainstOthers(
  { config, devices, core }: ServiceParts,
  stores: readonly ComparedStore[],
): Promise<void> {
  const node = {
    self: config.memberId,
    members: () => core.machine.state.membership.members().map(({ id }) => id),
  };
  for (const store of stores.filter((each) => each.isUsed())) {
    await checkInitialHashes(node, store, devices.clock, devices.logger);
  }
}

export function makeCorruptionCheck(parts: ServiceParts, store: ComparedStore): CorruptionCheck {
  const { config, devices, core } = parts;
  return new CorruptionCheck(
    {
      isLeader: () => core.status.role === "leader",
      members: () => core.machine.state.membership.members().map(({ id }) => id),
      propose: (kind, encoded) => parts.propose(kind, encoded),
    },
    store,
    config.corruptionCheck ?? { everyMs: 0, afterCompactionMs: 0 },
    devices.logger,
  );
}
