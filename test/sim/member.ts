// One simulated member across restarts: its disk outlives its processes. A run starts by the steps
// of src/node/files/open-member.ts.

import {
  type ClusterId,
  CorruptionError,
  type Logger,
  type MemberId,
  QuorateError,
  release02Level,
  SeededRng,
  system,
} from "../../src/base/index.ts";
import { type NodeConfig, type NodeStatus, openState, QuorateNode } from "../../src/node/index.ts";
import { backupChange, catalogChange, itemWrites } from "../../src/protocols/dynamodb/index.ts";
import { memcachedTransaction } from "../../src/protocols/memcached/index.ts";
import { redisTransactionWith } from "../../src/protocols/redis/commands/execution/transaction.ts";
import { scriptRuntimeWith } from "../../src/protocols/redis/operation.ts";
import type { MigratingStore, Operation } from "../../src/state/apply/index.ts";
import type { Store } from "../../src/state/mvcc/contract.ts";
import { Device, type EffectPoint } from "./devices/device.ts";
import type { VirtualDisk } from "./devices/disk.ts";
import type { SimNetwork } from "./devices/network.ts";
import type { Scheduler } from "./devices/scheduler.ts";
import type { Marks } from "./marks.ts";
import { SimMetrics } from "./metrics.ts";
import type { SimOptions } from "./options.ts";
import { type ClockFault, SimProcess } from "./process.ts";
import { SimScriptEngine } from "./redis/script-engine.ts";

/** Short, so that tokens run out in a run. */
const authTokenTtlMs = 5_000;

/**
 * Compaction forgives what one write adds beyond half of the debt that it allows. So that must be
 * more than a random command writes, as it is in a real member, or writes would outrun it.
 */
const randomCommandsDebtBytesMin = 40_000;
/** How often a member starts with an older version before it is upgraded. */
const olderStarts = 2;

export interface MemberSurroundings {
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly options: SimOptions;
  readonly clusterId: ClusterId;
  readonly marks: Marks;
  readonly logger: (member: SimMember) => Logger;
  /** An effect of a member's disk begins or has become durable. */
  onPoint(member: SimMember, point: EffectPoint): void;
  /** The node ended by itself. */
  onStopped(member: SimMember, error: unknown): void;
  /** The node could not be started. */
  onRefused(member: SimMember, error: unknown): void;
  onStarted(member: SimMember): void;
}

export class SimMember {
  readonly id: MemberId;
  readonly position: number;
  readonly #around: MemberSurroundings;
  #disk: VirtualDisk;
  #lostDisk: VirtualDisk | undefined;
  #starts = 0;
  #process: SimProcess | undefined;
  #device: Device | undefined;
  #node: QuorateNode | undefined;
  #scriptEngine: SimScriptEngine | undefined;
  #metrics = new SimMetrics();
  /** Its disk cannot be trusted any more: it stays away. */
  isLost = false;
  /** No longer part of the cluster, and knows it. */
  isRemoved = false;
  /** A fault was put into this run's disk: the node may stop because of it. */
  mayFail = false;
  /** Something on its disk was damaged: nothing is to be expected of it. */
  isSuspect = false;
  /** It stands for a member of the previous release. */
  isOlder = false;
  /** The disk cannot be read when it starts next. */
  failsNextStart = false;
  clockFault: ClockFault = { rate: 1, wallOffsetMs: 0 };

  constructor(id: MemberId, position: number, disk: VirtualDisk, around: MemberSurroundings) {
    this.id = id;
    this.position = position;
    this.#disk = disk;
    this.#around = around;
  }

  get disk(): VirtualDisk {
    return this.#disk;
  }

  /** While it is down: another disk, which has not what it had promised. */
  replaceDisk(disk: VirtualDisk): void {
    this.#lostDisk = this.#disk;
    this.#disk = disk;
  }

  /** Its disk was lost or set back: what it had promised is forgotten. */
  get hasForgotten(): boolean {
    return this.#lostDisk !== undefined;
  }

  /** Whether it has an entry on its disk, or had it when it acknowledged it. */
  holds(index: number, term: number): boolean {
    return [this.#disk, this.#lostDisk].some(
      (disk) =>
        disk !== undefined &&
        (Math.max(disk.durable.snapshot?.index ?? 0, disk.installedIndex) >= index ||
          disk.durable.termAt(index) === term),
    );
  }

  get name(): string {
    return `m${this.position + 1}`;
  }

  get starts(): number {
    return this.#starts;
  }

  get process(): SimProcess | undefined {
    return this.#process;
  }

  get device(): Device | undefined {
    return this.#device;
  }

  /** Undefined while it is down or on its way up. */
  get node(): QuorateNode | undefined {
    return this.#node;
  }

  /** That of its process. */
  get scriptEngine(): SimScriptEngine | undefined {
    return this.#scriptEngine;
  }

  /** How far the log goes on its disk, or went on the one that it has lost. */
  get reachedIndex(): number {
    const disks = [this.#disk, ...(this.#lostDisk === undefined ? [] : [this.#lostDisk])];
    return Math.max(...disks.map((disk) => Math.max(disk.durable.lastIndex, disk.installedIndex)));
  }

  /** Its disk can be relied on. */
  get isSound(): boolean {
    return !this.isLost && !this.isSuspect && !this.hasForgotten;
  }

  get isUp(): boolean {
    return this.#process !== undefined;
  }

  status(): NodeStatus | undefined {
    return this.#node?.status();
  }

  /** Commands of this node that somebody waits for. */
  get pendingProposals(): number {
    return this.#metrics.read("etcd_server_proposals_pending");
  }

  /** Old revisions are being taken out of its store. */
  get isCompacting(): boolean {
    try {
      const isPending = this.#node?.read(
        system,
        false,
        ({ store }) => (store as Store).compactionPending,
      );
      return isPending === true;
    } catch (error) {
      if (error instanceof QuorateError) {
        return false;
      }
      throw error;
    }
  }

  /** The same for the data of Redis clients. It must be up. */
  get isCompactingData(): boolean {
    const isPending = (data: unknown): boolean =>
      (data as MigratingStore).history?.compactionPending === true;
    return this.#node?.dataReads.read(system, [], false, isPending, true) !== false;
  }

  /** The versions that compaction has freed in this run, in both stores. It must be up. */
  get freedVersions(): number {
    const freedIn = (store: unknown): number =>
      (store as Store | undefined)?.compactedVersions ?? 0;
    return [
      this.#node?.read(system, false, ({ store }) => freedIn(store)),
      this.#node?.dataReads.read(
        system,
        [],
        false,
        (data) => freedIn((data as MigratingStore).history),
        true,
      ),
    ].reduce((sum: number, freed) => sum + (typeof freed === "number" ? freed : 0), 0);
  }

  /** Whether it would answer a linearizable read now without asking others. */
  get hasReadLease(): boolean {
    return this.#metrics.readAlone("quorate_read_lease") === 1;
  }

  /** The feature level that it has applied; 0 while it is down. */
  get featureLevel(): number {
    return this.status()?.featureLevel ?? 0;
  }

  start(): void {
    const { scheduler, options } = this.#around;
    // Who joins later is of this version: an older one would be refused once the level has risen.
    const isFounder = this.position < options.members;
    this.isOlder = isFounder && this.position < options.olderMembers && this.#starts < olderStarts;
    this.#starts++;
    this.mayFail = this.isSuspect || this.hasForgotten || this.failsNextStart;
    const process = new SimProcess(scheduler, this.#clockFaultNow());
    const stream = 1000 * this.#starts + 10 * this.position;
    const device = new Device(
      scheduler,
      process,
      new SeededRng(options.seed, stream + 1),
      (point) => {
        if (this.#process === process) {
          this.#around.onPoint(this, point);
        }
      },
      options.readTailMs,
    );
    device.failsReads = this.failsNextStart;
    this.failsNextStart = false;
    this.#process = process;
    this.#device = device;
    this.#scriptEngine = new SimScriptEngine(this.#around.marks);
    this.#open(process, device, new SeededRng(options.seed, stream + 2)).catch((error: unknown) => {
      if (this.#process === process) {
        this.#around.onRefused(this, error);
      }
    });
  }

  /**
   * Wall clocks begin anew with each process, but where keys or items expire. There only
   * one member's may be wrong, and ahead: if all were down, the others must know better.
   */
  #clockFaultNow(): ClockFault {
    const { scheduler, options } = this.#around;
    const { rate, wallOffsetMs } = this.clockFault;
    return options.redis || options.dynamodb
      ? { rate, wallOffsetMs: scheduler.nowMs + this.#wallErrorOf(wallOffsetMs) }
      : this.clockFault;
  }

  #wallErrorOf(wallOffsetMs: number): number {
    const { redis, dynamodb, members, faults } = this.#around.options;
    if (!redis && !dynamodb) {
      return wallOffsetMs;
    }
    const mayBeWrong = this.position === 0 && members > 1 && !faults.includes("membership");
    return mayBeWrong ? Math.abs(wallOffsetMs) : 0;
  }

  jumpWallClock(byMs: number): void {
    this.#process?.jumpWallClock(this.#wallErrorOf(byMs));
  }

  async #open(process: SimProcess, device: Device, rng: SeededRng): Promise<void> {
    const { network, options, clusterId } = this.#around;
    const disk = await this.disk.open(device);
    const config: NodeConfig = {
      name: this.name,
      clusterId,
      memberId: this.id,
      clientUrls: [`http://${this.name}:2379`],
      heartbeatIntervalMs: options.heartbeatIntervalMs,
      electionTimeoutMs: options.electionTimeoutMs,
      snapshotCount: options.snapshotCount,
      catchUpEntries: options.catchUpEntries,
      requestSizeBytesMax: 1024 * 1024,
      operationSizeBytesMax: 1024 * 1024,
      quotaBytes: 1024 * 1024 * 1024,
      memoryBudgetBytes: options.memoryBudgetBytes,
      messageSizeBytesMax: options.messageSizeBytesMax,
      progressNotifyIntervalMs: options.progressNotifyIntervalMs,
      introductionIntervalMs: options.introductionIntervalMs,
      featureLevel: this.isOlder ? release02Level : undefined,
      isNewCluster: options.isNewCluster && options.olderMembers === 0,
      learnersMax: 1,
      strictReconfiguration: true,
      electionTickAdvance: options.electionTickAdvance,
      leaseReads: options.leaseReads,
      trashRetentionMs: options.trashRetentionMs ?? 0,
      authTokenTtlMs: options.auth ? authTokenTtlMs : undefined,
      // Scaled down with the store's other bounds, so that runs compact by volume too.
      overwrittenBytesMin: 4 * options.redoSizeBytesMax,
      store: {
        pageSizeBytesMax: options.pageSizeBytesMax,
        blockSizeBytesTarget: options.blockSizeBytesTarget,
        groupPagesMax: options.groupPagesMax,
        redoSizeBytesMax: options.redoSizeBytesMax,
        compactionDebtBytesMin: Math.max(
          options.redoSizeBytesMax,
          options.redis && options.allCommands ? randomCommandsDebtBytesMin : 0,
        ),
        stepKeysMax: options.stepKeysMax,
      },
    };
    const operations = [
      redisTransactionWith(scriptRuntimeWith(this.#scriptEngine as SimScriptEngine)) as Operation,
      memcachedTransaction as Operation,
      itemWrites as Operation,
      catalogChange as Operation,
      backupChange as Operation,
    ];
    const opened = await openState(disk.engine, { ...config, rng, operations });
    const first = disk.recovered.snapshot?.index ?? 0;
    const last = disk.recovered.entries.at(-1)?.index ?? first;
    if (opened.applied.index < first || opened.applied.index > last) {
      throw new CorruptionError(
        `the state stands at ${opened.applied.index}, the log goes from ${first} to ${last}`,
      );
    }
    if (options.transferMs > 0) {
      this.disk.arrival = () =>
        new Promise((end) => void process.clock.after(options.transferMs, end));
    }
    const logger = this.#around.logger(this);
    const devices = {
      clock: process.clock,
      rng,
      logger,
      disk,
      network: network.attach(this.id, process),
    };
    const metrics = new SimMetrics();
    const node = new QuorateNode(config, devices, opened, metrics, (error) => {
      if (this.#process === process) {
        this.#around.onStopped(this, error);
      }
    });
    await node.start();
    if (this.#process === process) {
      this.#node = node;
      this.#metrics = metrics;
      this.#around.onStarted(this);
    }
  }

  /** The process ends between two instructions. */
  kill(rng: SeededRng, power: boolean): void {
    this.#process?.kill();
    this.#process = undefined;
    this.#node = undefined;
    this.#device = undefined;
    this.disk.crash(rng, power);
  }
}
