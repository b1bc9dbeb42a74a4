// The data store: transactions, pinned readers, and the exchange with the engine.
//
//   root record := length of the top page, a varint | top page | varints: revision, stamp, next id,
//                  digest, since when deleted keys are known, bytes by the first byte of keys

import {
  assert,
  concatBytes,
  CorruptionError,
  readVarint,
  readVarints,
  type Revision,
  varintLength,
  varints,
} from "../../base/index.ts";
import type { BatchOperation } from "../../storage/engine/engine.ts";
import type {
  Checkpoint,
  LoadedRecord,
  PagedStore,
  PendingLoad,
  RecordSource,
} from "../paging/index.ts";
import { BlockCache } from "./block-cache.ts";
import { recordsIn } from "./branch.ts";
import type { DataStore, PinnedReader } from "./contract.ts";
import { Deletions } from "./deletions.ts";
import { idOfKey, metaKeys } from "./engine-keys.ts";
import { Frames } from "./frames.ts";
import { Page } from "./page.ts";
import { Snapshots } from "./snapshots.ts";
import { Totals } from "./totals.ts";
import { Transaction } from "./transaction.ts";
import { PinnedTree, TreeReader } from "./tree-reader.ts";
import { TreeWriter } from "./tree-writer.ts";

export interface RecordStoreConfig {
  readonly memoryBudgetBytes: number;
  /** A larger page is split. A value of more than a quarter of it lies apart. */
  readonly pageBytesMax: number;
  /** Rows in one step of a long read. */
  readonly stepRows: number;
}

export const recordStoreConfigDefault: RecordStoreConfig = {
  memoryBudgetBytes: 256 * 1024 * 1024,
  pageBytesMax: 4096,
  stepRows: 4096,
};

/** What the engine has under `metaKeys`, and its keys in `retiredRange`. */
export interface StoredRecords {
  readonly meta: readonly (Uint8Array | undefined)[];
  readonly retired: readonly Uint8Array[];
}

/** Of the budget, dirty blocks take this share before a checkpoint is due, within these bounds. */
const dirtyShare = 1 / 3;
const dirtyBytesMin = 1024 * 1024;
const dirtyBytesMax = 256 * 1024 * 1024;
/** The branches, and the gaps in pages. */
const overheadFactor = 1.125;

export class RecordStore extends TreeReader implements DataStore, PagedStore {
  readonly #config: RecordStoreConfig;
  readonly #cache: BlockCache;
  readonly #snapshots: Snapshots;
  readonly #totals: Totals;
  readonly #transaction: Transaction;
  #revision: number;
  #writtenRevision: number;
  #isInTransaction = false;

  /** Throws CorruptionError. */
  constructor(config: Partial<RecordStoreConfig> = {}, stored?: StoredRecords) {
    const whole = { ...recordStoreConfigDefault, ...config };
    const frames = new Frames(whole.pageBytesMax);
    const { top, numbers } = decodeRoot(stored?.meta[0], frames);
    const [revision = 1, stamp = 0, nextId = 2, digest = 0, since = 0, ...sizes] = numbers;
    const cache = new BlockCache(stamp, nextId, frames);
    super({ top, cache, deletions: new Deletions(since, stored?.meta[1]) });
    this.#config = whole;
    this.#cache = cache;
    this.#revision = this.#writtenRevision = revision;
    this.#snapshots = new Snapshots(cache, stored?.retired.map(idOfKey) ?? []);
    this.#totals = new Totals(digest, sizes);
    this.#totals.remember(revision);
    const writer = new TreeWriter(this.tree, this.#snapshots);
    const inlineBytesMax = whole.pageBytesMax / 4;
    this.#transaction = new Transaction(
      this.tree,
      writer,
      this.#snapshots,
      this.#totals,
      inlineBytesMax,
    );
  }

  get revision(): Revision {
    return this.#revision as Revision;
  }

  transact<T>(body: (transaction: Transaction) => T): T {
    assert(!this.#isInTransaction, "transactions do not nest");
    const transaction = this.#transaction;
    let value: T;
    this.#isInTransaction = true;
    transaction.begin(this.#revision + 1);
    try {
      value = body(transaction);
    } catch (error) {
      transaction.rollBack();
      throw error;
    } finally {
      this.#isInTransaction = false;
    }
    if (transaction.commit()) {
      this.#totals.remember(++this.#revision);
    }
    return value;
  }

  /**
   * For a store that takes over from another one, which is at `revision`. If `isFirst`, keys that
   * were deleted up to then are not known here.
   */
  follow(revision: number, isFirst = false): void {
    this.#revision = revision;
    this.#writtenRevision = -1;
    this.#totals.remember(revision);
    if (isFirst) {
      this.tree.deletions.since = revision;
    }
  }

  /** As `isUnchangedSince`, for a key that is known to be missing. */
  isMissingSince(key: Uint8Array, revision: number): boolean {
    return this.tree.deletions.lastWriteOf(key) <= revision;
  }

  pin(): PinnedReader {
    assert(!this.#isInTransaction, "nobody sees half of a transaction");
    return new PinnedTree(this.tree, this.#snapshots.pin(), this.#config.stepRows);
  }

  get stepRows(): number {
    return this.#config.stepRows;
  }

  /** Is asked for what is missing from now on. */
  set source(source: RecordSource | undefined) {
    this.#cache.source = source;
  }

  withSource<T>(source: RecordSource, work: () => T): T {
    const usual = this.#cache.source;
    this.#cache.source = source;
    try {
      return work();
    } finally {
      this.#cache.source = usual;
    }
  }

  /** Equal on all members. Undefined for a revision that is to come, or too long ago. */
  digestAt(revision: number): number | undefined {
    return this.#totals.digestAt(revision);
  }

  get recordCount(): number {
    return recordsIn(this.tree.top);
  }

  get liveBytes(): number {
    return this.#totals.liveBytes;
  }

  liveBytesBelow(firstByte: number): number {
    return this.#totals.bytesBelow(firstByte);
  }

  load(records: readonly LoadedRecord[]): void {
    this.#cache.load(records, this.#cache.writtenStamp);
  }

  beginLoad(): PendingLoad {
    const { writtenStamp } = this.#cache;
    return { install: (records) => this.#cache.load(records, writtenStamp), end: () => undefined };
  }

  /** Whether the engine lacks anything. */
  get hasChanges(): boolean {
    return this.#cache.hasChanges || this.#revision !== this.#writtenRevision;
  }

  get isCheckpointDue(): boolean {
    return this.#cache.dirtyBytes > this.#dueBytes;
  }

  get isFullOfChanges(): boolean {
    return this.#cache.dirtyBytes > 1.5 * this.#dueBytes;
  }

  get #dueBytes(): number {
    const shareBytes = dirtyShare * this.#config.memoryBudgetBytes;
    return Math.max(dirtyBytesMin, Math.min(dirtyBytesMax, shareBytes));
  }

  checkpoint(): Checkpoint {
    assert(!this.#isInTransaction, "nobody sees half of a transaction");
    const operations: BatchOperation[] = [];
    if (!this.hasChanges) {
      return { operations, sizeBytes: 0 };
    }
    const [rootKey, deletionsKey] = metaKeys;
    operations.push({ kind: "put", key: rootKey, value: this.#encodeRoot() });
    const deletions = this.tree.deletions.collectChanges();
    if (deletions !== undefined) {
      operations.push({ kind: "put", key: deletionsKey, value: deletions, isApart: true });
    }
    this.#snapshots.collectChanges(operations);
    this.#writtenRevision = this.#revision;
    return { operations, sizeBytes: this.#cache.collectChanges(operations) };
  }

  checkpointDone(): void {
    this.#cache.changesWritten();
  }

  trim(budgetBytes: number = this.#config.memoryBudgetBytes): void {
    assert(!this.#isInTransaction, "a transaction keeps the pages that it has found");
    this.#cache.trim(budgetBytes);
  }

  get sizeInUseBytes(): number {
    return Math.floor(this.liveBytes * overheadFactor);
  }

  get memoryBytes(): number {
    return this.#cache.memoryBytes;
  }

  #encodeRoot(): Uint8Array {
    const { digest, bytesByPrefix } = this.#totals;
    const { stamp, nextId } = this.#cache;
    const top = this.tree.top.seal();
    const sizes = bytesByPrefix.slice(0, bytesByPrefix.findLastIndex((bytes) => bytes > 0) + 1);
    const { since } = this.tree.deletions;
    const numbers = varints(this.#revision, stamp, nextId, digest >>> 0, since, ...sizes);
    return concatBytes([varints(top.length), top, numbers]);
  }
}

function decodeRoot(
  record: Uint8Array | undefined,
  frames: Frames,
): { top: Page; numbers: number[] } {
  if (record === undefined) {
    return { top: new Page(0, 0, 1, frames), numbers: [] };
  }
  try {
    const length = readVarint(record, 0);
    const topAt = varintLength(length);
    const top = Page.parse(0, record.subarray(topAt, topAt + length), frames);
    const numbers = readVarints(record.subarray(topAt + length));
    assert(top.height === 1 && top.count <= 1 && numbers.length >= 5, "it is too short");
    return { top, numbers };
  } catch (error) {
    throw new CorruptionError("the root of the data store does not parse", { cause: error });
  }
}
