// The data of the other protocols, for the front doors: reads for a caller, what commands have
// done, and its limits. Its clock and its housekeeping are in expiry/data-upkeep.ts.

import {
  type DataMaintenanceResult,
  type DataStoreSettings,
  encodeSettings,
  isOfThisMember,
  readSettings,
  readTogether,
} from "../../state/apply/index.ts";
import type { AuthReader } from "../../state/auth/index.ts";
import {
  type Caller,
  type Clock,
  emptyBytes,
  greatestOf,
  InternalError,
  permit,
  release02Level,
  release03Level,
  type Revision,
  type Rng,
} from "../../base/index.ts";
import type { KeyRange, PinnedReader, ReadSteps } from "../../state/mvcc/contract.ts";
import { MissingRecords } from "../../state/mvcc/index.ts";
import {
  ClockBehind,
  commonDatabase,
  type DataReader,
  evictsByFrequency,
  type ExpiryHorizon,
  hasLeftovers,
  readClock,
} from "../../state/keyspace/index.ts";
import { reserveBytesOf } from "../expiry/eviction.ts";
import { FallingLimit } from "../expiry/falling-limit.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import type { DoorExchange } from "../peers/door-exchange.ts";
import { forwardedCall } from "../peers/forwarding.ts";
import type { DataUpkeep } from "../expiry/data-upkeep.ts";
import type {
  CommandKind,
  CommandResult,
  DataHandle,
  DataRead,
  DataResult,
  OpenRead,
} from "../handle.ts";
import type { MemberCore } from "../loop/member-core.ts";
import type { NodeMetrics } from "../node-metrics.ts";
import type { ClockRefresh } from "../expiry/clock-refresh.ts";
import type { DataLimits } from "./data-limits.ts";
import { IdleTimes } from "../expiry/idle-times.ts";
import { KeyFrequencies } from "../expiry/key-frequencies.ts";
import type { KeyReads } from "../expiry/key-reads.ts";
import type { RemovalDebt } from "../expiry/removal-debt.ts";
import type { ReplicatedState } from "./replicated-state.ts";
import type { RoomQueue } from "../expiry/room-queue.ts";
import { type PinnedRead, SteppedReads } from "../reads/stepped-reads.ts";

const newsTimeoutMs = 1_000;

/** For each database of clients. */
function noCounts(): number[] {
  return Array.from({ length: commonDatabase + 1 }, () => 0);
}

function permitRanges(auth: AuthReader, caller: Caller, ranges: readonly KeyRange[]): void {
  if (auth.enabled) {
    permit(auth.checkLogin(caller));
    const renewed = auth.renewed(caller);
    ranges.forEach(({ key, rangeEnd }) => permit(auth.checkRead(renewed, key, rangeEnd)));
  }
}

export interface DataServiceParts {
  readonly core: MemberCore;
  readonly peers: DoorExchange;
  readonly upkeep: DataUpkeep;
  readonly limits: DataLimits;
  readonly reads: KeyReads;
  /** Writes that wait for keys to be evicted. */
  readonly evictedRoom: RoomQueue;
  /** Writes that wait for what has expired or was deleted to be removed. */
  readonly removedRoom: RoomQueue;
  readonly refresh: ClockRefresh;
  readonly debt: RemovalDebt;
  readonly metrics: Pick<NodeMetrics, "fault" | "evictedKeys">;
  readonly clock: Pick<Clock, "monotonicMs" | "soon" | "after">;
  readonly rng: Rng;
  readonly network: Pick<PeerNetwork, "links" | "request">;
  readonly proposer: {
    proposeOnData(
      kind: CommandKind,
      encoded: Uint8Array,
      caller: Caller,
      level: number,
    ): Promise<CommandResult>;
    advanceFeatureLevel(): Promise<void> | undefined;
  };
}

export class DataService implements DataHandle {
  readonly #parts: DataServiceParts;
  readonly #fallingLimit = new FallingLimit();
  readonly #core: MemberCore;
  readonly upkeep: DataUpkeep;
  readonly limits: DataLimits;
  readonly peers: DoorExchange;
  readonly horizon: ExpiryHorizon;
  readonly noteRead = (hash: number): void => {
    this.#idleTimes.note(hash);
    this.#parts.reads.note(hash);
  };
  readonly #idleTimes: IdleTimes;
  readonly #steppedReads: SteppedReads;
  readonly evictedKeys: number[] = noCounts();
  readonly expiredKeys: number[] = noCounts();
  readonly #listeners = new Set<(result: DataResult, isLate?: boolean) => void>();

  constructor(parts: DataServiceParts) {
    this.#parts = parts;
    this.#core = parts.core;
    this.upkeep = parts.upkeep;
    this.horizon = parts.upkeep.exchange.horizon;
    this.limits = parts.limits;
    this.peers = parts.peers;
    this.#idleTimes = new IdleTimes(parts.clock.monotonicMs());
    this.#steppedReads = new SteppedReads(parts.core, parts.clock, this.#guard);
    this.#readSettings();
  }

  /** Of a store that was just opened. */
  #readSettings(): void {
    const found = this.#core.machine.read(({ data }) => {
      this.upkeep.time.stored = readClock(data);
      this.#follow(readSettings(data));
    });
    // A failure to read stops the member by itself.
    Promise.resolve(found).catch(() => undefined);
  }

  #follow(settings: DataStoreSettings): void {
    this.limits.settings = settings;
    const { evictionPolicy } = this.limits;
    const { reads, rng } = this.#parts;
    const isByFrequency = evictsByFrequency(evictionPolicy);
    reads.isOn = isByFrequency || evictionPolicy.endsWith("-lru");
    reads.frequencies = isByFrequency ? (reads.frequencies ?? new KeyFrequencies(rng)) : undefined;
  }

  /** What was asked for first is called first: the core is looked after behind the commands. */
  expectCommands(): void {
    this.#core.driver.schedule();
  }

  catchUp(): Promise<void> | undefined {
    const { machine, proposer, status } = this.#core;
    const hasLeader = status.role === "leader" || this.peers.connected().includes(status.leader);
    return hasLeader && machine.appliedTerm === status.term
      ? proposer.catchingUp
      : proposer.pauseUntilCurrent();
  }

  read<T>(
    caller: Caller,
    ranges: readonly KeyRange[],
    linearizable: boolean,
    read: DataRead<T>,
    isOfOneKey = false,
  ): T | Promise<T> {
    // A key's page names its block, so a trial run would find nothing to load with them.
    let plainRuns = isOfOneKey ? 2 : 0;
    let horizon = linearizable ? this.horizon : undefined;
    const permitted = ({ auth, data }: ReplicatedState): T | Promise<T> => {
      permitRanges(auth, caller, ranges);
      try {
        return plainRuns-- > 0
          ? read(data, this.upkeep.readMs, horizon)
          : readTogether(data, (reader) => read(reader, this.upkeep.readMs, horizon));
      } catch (error) {
        if (error instanceof ClockBehind) {
          horizon = undefined;
          return this.#parts.refresh.wait().then(readHere);
        }
        throw this.#failureOf(error);
      }
    };
    const { machine } = this.#core;
    const readHere = (): T | Promise<T> => machine.read(permitted) as T | Promise<T>;
    return linearizable ? this.#core.currentReads.read("data", readHere) : readHere();
  }

  noteFault(operation: string, error: unknown): void {
    this.#parts.metrics.fault(operation, error, this.#parts.clock.monotonicMs());
  }

  #failureOf(error: unknown): unknown {
    if (isOfThisMember(error) || error instanceof ClockBehind) {
      return error;
    }
    // As for commands that write, it concerns nobody but the client.
    this.noteFault("read", error);
    return new InternalError("a read has failed", { cause: error });
  }

  async readInSteps<T>(
    caller: Caller,
    ranges: readonly KeyRange[],
    elementCount: number,
    begin: DataRead<(pinned: PinnedReader) => ReadSteps<T>>,
  ): Promise<T> {
    // Keys that expire while it is under way do not concern it.
    const horizonMs = this.horizon();
    let horizon: ExpiryHorizon | undefined = () => horizonMs;
    const pin = ({ auth, data }: ReplicatedState): PinnedRead<T> => {
      permitRanges(auth, caller, ranges);
      const { readMs } = this.upkeep;
      const stepsOf = this.#guard(() =>
        readTogether(data, (reader) => begin(reader, readMs, horizon)),
      );
      const pinned = data.pin();
      return { store: data, pinned, steps: stepsOf(pinned) };
    };
    const { currentReads, machine } = this.#core;
    const start = () => currentReads.read("data", () => machine.read(pin));
    try {
      return await this.#steppedReads.run(elementCount, start);
    } catch (error) {
      if (!(error instanceof ClockBehind)) {
        throw error;
      }
      horizon = undefined;
      await this.#parts.refresh.wait();
      return this.#steppedReads.run(elementCount, start);
    }
  }

  async openRead(
    caller: Caller,
    ranges: readonly KeyRange[],
    stepsOf: (pinned: PinnedReader) => ReadSteps<void>,
  ): Promise<OpenRead> {
    const open = ({ auth, data }: ReplicatedState): OpenRead => {
      permitRanges(auth, caller, ranges);
      const pinned = data.pin();
      return this.#steppedReads.open({ store: data, pinned, steps: stepsOf(pinned) });
    };
    const { currentReads, machine } = this.#core;
    return currentReads.read("data", () => machine.read(open));
  }

  readonly #guard = <T>(work: () => T): T => {
    try {
      return work();
    } catch (error) {
      throw this.#failureOf(error);
    }
  };

  current(caller: Caller, { key, rangeEnd }: KeyRange): DataReader | undefined {
    const { auth, data } = this.#core.machine.state;
    const mayRead = auth.checkRead(caller, key, rangeEnd) === undefined;
    return mayRead && this.#core.currentReads.begin() ? data : undefined;
  }

  follow(listener: (result: DataResult, isLate?: boolean) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  get featureLevel(): number {
    return this.#core.machine.state.features.value;
  }

  advanceFeatureLevel(): Promise<void> | undefined {
    return this.#parts.proposer.advanceFeatureLevel();
  }

  get casOffset(): number {
    return this.#core.machine.state.bumps.casOffset;
  }

  get revision(): Revision {
    return this.#core.machine.state.data.revision;
  }

  readonly #hasRoomFor = (sizeBytes: number): boolean => this.hasRoomFor(sizeBytes);

  hasRoomFor(sizeBytes: number): boolean {
    const { bytesMax } = this.limits;
    const afterBytes = this.sizeInUseBytes + sizeBytes;
    return (
      bytesMax === 0 ||
      afterBytes < bytesMax ||
      (afterBytes < this.#fallingLimit.bytesMax && this.#isEvicting)
    );
  }

  get isMakingRoom(): boolean {
    return this.#isEvicting || this.#isRemoving;
  }

  get #isRemoving(): boolean {
    if (this.#parts.removedRoom.isInVain) {
      return false;
    }
    try {
      return this.#parts.debt.isRemovalDue || hasLeftovers(this.#core.machine.state.data);
    } catch (error) {
      // What was deleted since the last maintenance would be in memory.
      if (error instanceof MissingRecords) {
        return false;
      }
      throw error;
    }
  }

  get #isEvicting(): boolean {
    const { bytesMax, evictionPolicy } = this.limits;
    // Some limits have room for nothing, whatever is evicted.
    const canHaveRoom = reserveBytesOf(bytesMax) >= 1;
    return canHaveRoom && evictionPolicy !== "noeviction" && !this.#parts.evictedRoom.isInVain;
  }

  roomFor(sizesBytes: readonly number[]): Promise<void> | undefined {
    const { bytesMax } = this.limits;
    const wait = (queue: RoomQueue, roomBytes: number): Promise<void> | undefined => {
      const fitting = sizesBytes.filter((sizeBytes) => sizeBytes < roomBytes);
      return fitting.length > 0 ? queue.wait(greatestOf(fitting)) : undefined;
    };
    // Eviction frees the reserve as soon as nobody writes, and no more.
    return (
      (this.#isEvicting ? wait(this.#parts.evictedRoom, reserveBytesOf(bytesMax)) : undefined) ??
      (this.#isRemoving ? wait(this.#parts.removedRoom, bytesMax) : undefined)
    );
  }

  get sizeInUseBytes(): number {
    return this.#core.machine.state.data.liveBytes;
  }

  changeSettings(caller: Caller, settings: Partial<DataStoreSettings>): Promise<CommandResult> {
    return this.#parts.proposer.proposeOnData(
      "dataSettings",
      encodeSettings(settings),
      caller,
      release02Level,
    );
  }

  changeUsers(caller: Caller, kind: CommandKind, body: Uint8Array): Promise<CommandResult> {
    const level = kind === "signOut" ? release03Level : release02Level;
    return this.#parts.proposer.proposeOnData(kind, body, caller, level);
  }

  noteWrite(hash: number): void {
    this.#idleTimes.note(hash);
    const { reads } = this.#parts;
    // When a key was written is known without this, but not how often.
    if (reads.frequencies !== undefined) {
      reads.note(hash);
    }
  }

  frequencyOf(hash: number): number | undefined {
    return this.#parts.reads.frequencies?.countOf(hash);
  }

  idleSeconds(hash: number): number {
    return this.#idleTimes.secondsOf(hash);
  }

  tick(nowMs: number): void {
    this.upkeep.tick(nowMs);
    this.#idleTimes.tick(nowMs);
    this.#parts.reads.frequencies?.tick(nowMs);
    this.#tellReads();
  }

  /** What clients read here must not be evicted by another member. Lost news do no harm. */
  #tellReads(): void {
    const { reads, network } = this.#parts;
    const news = reads.isOn ? reads.takeNews() : undefined;
    if (news !== undefined) {
      for (const { id } of network.links()) {
        network.request(id, forwardedCall.keysRead, news, newsTimeoutMs).catch(() => undefined);
      }
    }
  }

  /** Throws DecodeError. */
  hearReads(news: Uint8Array): Uint8Array {
    this.#parts.reads.hear(news);
    return emptyBytes;
  }

  /** Takes each result in the order of the log. */
  applied(result: DataResult, isLate?: boolean): void {
    if (result.kind === "dataReplaced") {
      this.#readSettings();
      this.#parts.debt.clear();
    } else {
      this.#parts.debt.applied(result, this.#core.machine.state.data);
      this.upkeep.applied(result);
    }
    if (result.kind === "dataSettings") {
      this.#follow(result.settings);
    } else if (result.kind === "dataMaintenance") {
      this.#count(result);
    }
    this.#releaseWrites(result);
    for (const listener of this.#listeners) {
      try {
        listener(result, isLate);
      } catch (error) {
        // It concerns only clients of this member, and they may have missed something.
        this.noteFault("follow", error);
        listener({ kind: "dataReplaced" });
      }
    }
  }

  /** Those that wait for room. */
  #releaseWrites(result: DataResult): void {
    const isMaintenance = result.kind === "dataMaintenance";
    // The elements of an evicted collection are swept.
    const hasEvicted = isMaintenance && result.evicted.length + result.swept > 0;
    this.#fallingLimit.follow(this.sizeInUseBytes, this.limits.bytesMax, hasEvicted);
    this.#parts.evictedRoom.changed(hasEvicted, this.#hasRoomFor);
    // Nobody knows how much removal will free, so that alone is no reason to wait longer.
    this.#parts.removedRoom.changed(false, this.#hasRoomFor);
    if (isMaintenance && !result.isComplete) {
      this.#parts.removedRoom.giveUp();
    } else if (isMaintenance && !result.isRemovalDue) {
      this.#parts.removedRoom.releaseAll();
    }
  }

  #count({ evicted, expired }: DataMaintenanceResult): void {
    for (const { databaseIndex } of evicted) {
      (this.evictedKeys[databaseIndex] as number)++;
    }
    for (const { databaseIndex, part } of expired) {
      if (part === "key" && databaseIndex < this.expiredKeys.length) {
        (this.expiredKeys[databaseIndex] as number)++;
      }
    }
    if (evicted.length > 0) {
      this.#parts.metrics.evictedKeys.inc(evicted.length);
    }
  }
}
