// The state store as an ordered map that outlives processes, with LevelDB's meaning: batches are
// whole, a power cut loses the newest ones since the last synced batch and no others. Damage may
// hide batches from the middle; as in the real engine, links between batches show it at the start.

import {
  CorruptionError,
  StorageError,
  bytesToHex,
  compareBytes,
} from "../../../src/base/index.ts";
import type { Rng } from "../../../src/base/index.ts";
import type {
  BatchOperation,
  Engine,
  EngineReader,
  EngineView,
  Row,
  ScanRange,
} from "../../../src/storage/index.ts";
import { BatchLinks } from "../../../src/storage/engine/batch-links.ts";
import type { Link } from "../../../src/storage/engine/engine-records.ts";
import type { Device } from "./device.ts";

const scanChunkRows = 64;

interface StoredRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly rotten: boolean;
}

type Batch = readonly BatchOperation[];

function applyBatch(rows: Map<string, StoredRow>, batch: Batch): void {
  for (const operation of batch) {
    const name = bytesToHex(operation.key);
    if (operation.kind === "put") {
      rows.set(name, { key: operation.key, value: operation.value, rotten: false });
    } else {
      rows.delete(name);
    }
  }
}

function copyOperation(operation: BatchOperation): BatchOperation {
  const key = new Uint8Array(operation.key);
  return operation.kind === "put"
    ? { kind: "put", key, value: new Uint8Array(operation.value) }
    : { kind: "delete", key };
}

interface LinkedBatch {
  readonly batch: Batch;
  readonly link: Link;
  /** Numbers of links that are not needed with this one. */
  readonly drop: readonly number[];
}

/** What is stored: rows, and links by number. */
class Contents {
  readonly rows: Map<string, StoredRow>;
  readonly links: Map<number, Link>;

  constructor(from?: Contents) {
    this.rows = new Map(from?.rows);
    this.links = new Map(from?.links);
  }

  apply({ batch, link, drop }: LinkedBatch): void {
    applyBatch(this.rows, batch);
    for (const number of drop) {
      this.links.delete(number);
    }
    this.links.set(link.number, link);
  }
}

/** The files of an engine. */
export class EngineFiles {
  /** What a power cut surely leaves. */
  #synced = new Contents();
  #unsynced: LinkedBatch[] = [];
  #stored = new Contents();
  #chain = new BatchLinks(0);

  /** The files as a copy finds them, all of it on the disk. */
  copy(): EngineFiles {
    const copy = new EngineFiles();
    copy.#stored = new Contents(this.#stored);
    copy.#synced = new Contents(this.#stored);
    return copy;
  }

  get rows(): ReadonlyMap<string, StoredRow> {
    return this.#stored.rows;
  }

  /** As a process starts. Throws CorruptionError when batches are missing. */
  open(): void {
    this.#chain = new BatchLinks(0);
    for (const number of [...this.#stored.links.keys()].sort((a, b) => a - b)) {
      this.#chain.verify(this.#stored.links.get(number) as Link);
    }
    this.#chain.verified();
  }

  write(batch: Batch, sync: boolean): void {
    const { link, drop } = this.#chain.next(batch.length, batch.length);
    const linked = { batch, link, drop };
    this.#stored.apply(linked);
    this.#chain.written(link, drop.length, sync);
    if (sync) {
      this.#synced = new Contents(this.#stored);
      this.#unsynced = [];
    } else {
      this.#unsynced.push(linked);
    }
  }

  /** Keeps a prefix of the unsynced batches; returns how many were lost. */
  powerCut(rng: Rng): number {
    const kept = rng.below(this.#unsynced.length + 1);
    const lost = this.#unsynced.length - kept;
    if (lost > 0) {
      this.#keep(this.#unsynced.slice(0, kept));
    }
    this.#unsynced = [];
    this.#synced = new Contents(this.#stored);
    return lost;
  }

  /** Hides a batch that others follow; false when there is none. */
  loseBatch(rng: Rng): boolean {
    const at = rng.below(Math.max(1, this.#unsynced.length - 1));
    const kept = this.#unsynced.filter((_, i) => i !== at);
    if (kept.length === 0) {
      return false;
    }
    this.#keep(kept);
    this.#unsynced = kept;
    return true;
  }

  #keep(batches: readonly LinkedBatch[]): void {
    this.#stored = new Contents(this.#synced);
    for (const batch of batches) {
      this.#stored.apply(batch);
    }
  }

  /** Damages one stored value; false when there is none. */
  rot(rng: Rng): boolean {
    const names = [...this.rows.keys()].sort();
    const name = names[rng.below(Math.max(1, names.length))];
    const row = name === undefined ? undefined : this.rows.get(name);
    if (name === undefined || row === undefined) {
      return false;
    }
    const rotten = { ...row, rotten: true };
    this.#stored.rows.set(name, rotten);
    if (this.#synced.rows.has(name)) {
      this.#synced.rows.set(name, rotten);
    }
    return true;
  }
}

class RowReader implements EngineReader {
  readonly #rows: () => ReadonlyMap<string, StoredRow>;
  readonly #device: Device;

  constructor(rows: () => ReadonlyMap<string, StoredRow>, device: Device) {
    this.#rows = rows;
    this.#device = device;
  }

  async getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    await this.#device.read();
    return this.getManySync(keys);
  }

  getManySync(keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    const rows = this.#rows();
    return keys.map((key) => {
      const row = rows.get(bytesToHex(key));
      return row === undefined ? undefined : valueOf(row);
    });
  }

  /** Sees one state from begin to end. */
  async *scan(range: ScanRange): AsyncIterable<readonly Row[]> {
    const rows: Row[] = [];
    const { from, to } = range;
    const chosen = [...this.#rows().values()].filter(
      ({ key }) => compareBytes(key, from) >= 0 && (to === undefined || compareBytes(key, to) < 0),
    );
    chosen.sort((a, b) => compareBytes(a.key, b.key));
    if (range.reverse === true) {
      chosen.reverse();
    }
    for (const row of chosen.slice(0, range.limit ?? chosen.length)) {
      rows.push([new Uint8Array(row.key), valueOf(row)]);
    }
    for (let at = 0; at < rows.length; at += scanChunkRows) {
      await this.#device.read();
      yield rows.slice(at, at + scanChunkRows);
    }
  }
}

function valueOf(row: StoredRow): Uint8Array {
  if (row.rotten) {
    throw new CorruptionError(
      `the stored value of key ${bytesToHex(row.key)} does not match its checksum`,
    );
  }
  return new Uint8Array(row.value);
}

export class VirtualEngine implements Engine {
  readonly #files: EngineFiles;
  readonly #device: Device;
  readonly #reader: RowReader;
  #isClosed = false;
  #blockingReads = 0;
  #triedReads = 0;

  constructor(files: EngineFiles, device: Device) {
    this.#files = files;
    this.#device = device;
    this.#reader = new RowReader(() => files.rows, device);
  }

  getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    this.#checkOpen();
    return this.#reader.getMany(keys);
  }

  /**
   * No time passes here, so it refuses ever more rarely, as if the time for that were over. Reads
   * that the data store only tries are refused in spells, as if the disk were slow.
   */
  getManySync(
    keys: readonly Uint8Array[],
    scratch?: Uint8Array,
  ): (Uint8Array | undefined)[] | undefined {
    this.#checkOpen();
    const isRefused =
      scratch === undefined
        ? Number.isInteger(Math.log2(++this.#blockingReads))
        : this.#triedReads++ % 64 < 16;
    return isRefused ? undefined : this.#reader.getManySync(keys);
  }

  scan(range: ScanRange): AsyncIterable<readonly Row[]> {
    this.#checkOpen();
    return this.#reader.scan(range);
  }

  async write(batch: Batch, options: { readonly sync: boolean }): Promise<void> {
    this.#checkOpen();
    // The caller may change its bytes as soon as this call has returned.
    const copy = batch.map(copyOperation);
    const write = (): void => this.#files.write(copy, options.sync);
    await this.#device.write("engine", {
      whole: write,
      torn: (rng) => {
        if (rng.below(2) === 0) {
          this.#files.write(copy, false);
        }
      },
    });
  }

  view(): EngineView {
    this.#checkOpen();
    const rows = new Map(this.#files.rows);
    const reader = new RowReader(() => rows, this.#device);
    return {
      getMany: (keys) => reader.getMany(keys),
      scan: (range) => reader.scan(range),
      close: () => Promise.resolve(),
    };
  }

  sizeBytes(): number {
    return this.#files.rows.size * 100;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return Promise.resolve();
  }

  #checkOpen(): void {
    if (this.#isClosed) {
      throw new StorageError("the store is closed");
    }
  }
}
