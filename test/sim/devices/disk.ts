// One member's disk: its log, its states and the pointer to the one in use. It outlives processes;
// `open` gives one run of a process what openDataDirectory would.

import { CorruptionError, assert } from "../../../src/base/index.ts";
import type { Entry, HardState, MemberId, Rng, SnapshotMeta } from "../../../src/base/index.ts";
import type { NodeDisk } from "../../../src/node/index.ts";
import { Incarnations, fillFromSnapshot } from "../../../src/storage/index.ts";
import type {
  BatchOperation,
  Engine,
  IncarnationRecord,
  IncarnationStore,
  PeerIncarnation,
  ReceivedState,
  WalIdentity,
  WalRecovered,
} from "../../../src/storage/index.ts";
import { nameDurably } from "../../../src/storage/durable-files.ts";
import { finishInstall } from "../../../src/storage/finish-install.ts";
import type { Device } from "./device.ts";
import { DurableLog } from "../checks/durable-log.ts";
import { Names } from "../names.ts";
import { EngineFiles, VirtualEngine } from "./virtual-engine.ts";
import { dropCache } from "./virtual-segment.ts";
import { copyWalFiles, createWalFiles, openVirtualWal, replayFiles } from "./virtual-wal.ts";
import type { VirtualWal, WalFiles } from "./virtual-wal.ts";

export interface DiskBeginning {
  readonly identity: WalIdentity;
  readonly hardState: HardState;
  /** Undefined for a member that joins with nothing. */
  readonly snapshot: SnapshotMeta | undefined;
  readonly founding: readonly BatchOperation[];
  readonly segmentBytes: number;
  readonly salt: number;
}

export class VirtualDisk {
  /** What it tells a member; writes do not lower it. */
  freeBytes: number | undefined;
  readonly #names = new Names();
  readonly #beginning: DiskBeginning;
  #wal: WalFiles;
  #state = new EngineFiles();
  /** Set when the state in use was received: the log must know of it before it is used. */
  #installed: SnapshotMeta | undefined;
  #incarnations: IncarnationRecord | undefined;
  #logStart: number | undefined;
  #device: Device | undefined;
  /** What was seen of damage and repair, for the coverage marks. */
  tornTailsCut = 0;
  logReads = 0;
  segmentsReused = 0;
  batchesLost = 0;
  batchesHidden = 0;
  /** Power cuts that took what a dead process or a failed write had left in the page cache. */
  cachedWritesLost = 0;
  installsFinished = 0;
  statesInstalled = 0;
  /** Received states that are whole, and neither installed nor let go. */
  statesWaiting = 0;
  /** Hears of each received state that is whole. What it returns is called if that is installed. */
  onReceived: () => () => void = () => () => {};
  /** Resolves when a state has arrived; undefined if that takes no time. */
  arrival: (() => Promise<void>) | undefined;

  constructor(beginning: DiskBeginning) {
    this.#beginning = beginning;
    const { identity, hardState, snapshot, segmentBytes, salt } = beginning;
    this.#wal = createWalFiles(identity, hardState, snapshot, segmentBytes, salt, this.#names);
    this.#state.write(beginning.founding, true);
  }

  /** What a copy of all files, made at this moment, holds. */
  copy(): VirtualDisk {
    return this.withLogOf(this);
  }

  /** This disk with a copy of the log of another. */
  withLogOf(other: VirtualDisk): VirtualDisk {
    const copy = new VirtualDisk(this.#beginning);
    copy.#wal = copyWalFiles(other.#wal, copy.#names);
    copy.#logStart = other.#logStart;
    copy.#state = this.#state.copy();
    copy.#installed = this.#installed;
    copy.#incarnations = this.#incarnations;
    return copy;
  }

  /** Starts so far. */
  get start(): number {
    return this.#incarnations?.own.start ?? 0;
  }

  /** What is remembered of another member. */
  peer(id: MemberId): PeerIncarnation | undefined {
    return this.#incarnations?.peers.get(id);
  }

  /** The log as it stands on disk now. */
  get durable(): DurableLog {
    return this.#wal.durable;
  }

  /** The records of the state in use, by their keys in hex. */
  get stateRows(): EngineFiles["rows"] {
    return this.#state.rows;
  }

  /** What the files of the log take, bytes. */
  get logBytes(): number {
    return this.#wal.segments.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  onWrote(hear: (entries: readonly Entry[], before: HardState | undefined) => void): void {
    this.#wal.onWrote = hear;
  }

  /** Where the state in use stood when it was received; 0 when it was not. */
  get installedIndex(): number {
    return this.#installed?.index ?? 0;
  }

  get device(): Device | undefined {
    return this.#device;
  }

  async open(device: Device): Promise<NodeDisk> {
    this.#device = device;
    // Whoever opens a directory syncs it before it relies on a name that it found.
    this.#names.sync();
    this.#state.open();
    const { wal, recovered, tornBytes } = await openVirtualWal(this.#wal, device);
    this.tornTailsCut += tornBytes > 0 ? 1 : 0;
    wal.onRead = () => this.logReads++;
    wal.onReuse = () => this.segmentsReused++;
    const finished = await finishInstall(wal, recovered, this.#installed);
    this.installsFinished += finished === recovered ? 0 : 1;
    const store: IncarnationStore = {
      record: this.#incarnations,
      write: (record) => this.#keepIncarnations(device, record),
      logStart: this.#logStart,
      writeLogStart: (start) => this.#keepLogStart(device, start),
    };
    const incarnations = await Incarnations.begin(store, () => device.rng.next64());
    const engine = new VirtualEngine(this.#state, device);
    return new OpenVirtualDisk({ disk: this, wal, engine, incarnations, device }, finished);
  }

  #keepLogStart(device: Device, start: number): Promise<void> {
    const name = (): (() => void) => {
      const before = this.#logStart;
      this.#logStart = start;
      return () => {
        this.#logStart = before;
      };
    };
    return nameDurably("made", "wal/start", this.#names.calls(device, "incarnation", name));
  }

  #keepIncarnations(device: Device, record: IncarnationRecord): Promise<void> {
    const name = (): (() => void) => {
      const before = this.#incarnations;
      this.#incarnations = record;
      return () => {
        this.#incarnations = before;
      };
    };
    return nameDurably("made", "incarnations", this.#names.calls(device, "incarnation", name));
  }

  /** The process is gone; `power`: what no sync covered may be gone too. */
  crash(rng: Rng, power: boolean): void {
    this.#device?.crash(power);
    this.#device = undefined;
    this.statesWaiting = 0;
    if (power) {
      this.#names.powerCut(rng);
      this.batchesLost += this.#state.powerCut(rng);
      this.cachedWritesLost += dropCache(this.#wal.segments, rng) ? 1 : 0;
    }
    if (this.logIsReadable()) {
      this.#wal.durable = DurableLog.of(replayFiles(this.#wal).recovered);
    }
  }

  /** Names a received state as the one in use. */
  async install(device: Device, files: EngineFiles, meta: SnapshotMeta): Promise<void> {
    const name = (): (() => void) => {
      const before = { state: this.#state, installed: this.#installed };
      this.#state = files;
      this.#installed = meta;
      this.statesInstalled++;
      return () => {
        this.#state = before.state;
        this.#installed = before.installed;
      };
    };
    await nameDurably("made", "pointer", this.#names.calls(device, "install", name));
  }

  /**
   * Flips a bit of the log that is proven durable by later records. Throws nothing; whether the
   * log is refused shows at `open`. False when no place is safe to damage.
   */
  rotLog(rng: Rng): boolean {
    const { segments, lastWrite } = this.#wal;
    const last = segments.find((segment) => segment.sequence === lastWrite.sequence);
    const places = segments.filter((segment) => segment.sequence < lastWrite.sequence);
    const lengths = places.map((segment) => segment.bytes.length);
    if (last !== undefined && lastWrite.offset > 0) {
      places.push(last);
      lengths.push(lastWrite.offset);
    }
    const at = rng.below(Math.max(1, places.length));
    const segment = places[at];
    if (segment === undefined) {
      return false;
    }
    const offset = rng.below(lengths[at] ?? 1);
    segment.bytes[offset] = (segment.bytes[offset] ?? 0) ^ (1 << rng.below(8));
    return true;
  }

  /** Damages a value, or hides a batch. */
  rotState(rng: Rng): boolean {
    if (rng.below(2) === 0 && this.#state.loseBatch(rng)) {
      this.batchesHidden++;
      return true;
    }
    return this.#state.rot(rng);
  }

  /** Whether the log could be opened; for judging what damage did. */
  logIsReadable(): boolean {
    try {
      replayFiles(this.#wal);
      return true;
    } catch (error) {
      if (error instanceof CorruptionError) {
        return false;
      }
      throw error;
    }
  }
}

interface OpenParts {
  readonly disk: VirtualDisk;
  readonly wal: VirtualWal;
  readonly engine: Engine;
  readonly incarnations: Incarnations;
  readonly device: Device;
}

class OpenVirtualDisk implements NodeDisk {
  readonly wal: VirtualWal;
  readonly recovered: WalRecovered;
  readonly incarnations: Incarnations;
  readonly #disk: VirtualDisk;
  readonly #device: Device;
  #engine: Engine;

  constructor({ disk, wal, engine, incarnations, device }: OpenParts, recovered: WalRecovered) {
    this.#disk = disk;
    this.wal = wal;
    this.recovered = recovered;
    this.incarnations = incarnations;
    this.#engine = engine;
    this.#device = device;
  }

  freeBytes(): Promise<number | undefined> {
    return Promise.resolve(this.#disk.freeBytes);
  }

  get engine(): Engine {
    return this.#engine;
  }

  async receive(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<ReceivedState> {
    const files = new EngineFiles();
    const filling = new VirtualEngine(files, this.#device);
    const { clusterId } = this.recovered.identity;
    await fillFromSnapshot(filling, chunks, { clusterId, meta });
    const disk = this.#disk;
    if (disk.arrival !== undefined) {
      await disk.arrival();
    }
    let used = false;
    const use = (): void => {
      assert(!used, "a received state is installed or let go, once");
      used = true;
      disk.statesWaiting -= disk.device === this.#device ? 1 : 0;
    };
    let onInstall: (() => void) | undefined;
    if (disk.device === this.#device) {
      disk.statesWaiting++;
      onInstall = disk.onReceived();
    }
    return {
      meta,
      install: async () => {
        use();
        onInstall?.();
        await disk.install(this.#device, files, meta);
        const old = this.#engine;
        this.#engine = new VirtualEngine(files, this.#device);
        await old.close();
        return this.#engine;
      },
      discard: () => Promise.resolve(use()),
    };
  }

  async close(): Promise<void> {
    await this.wal.close();
    await this.#engine.close();
  }
}
