// The elements of one hash, list, set, sorted set or stream: an ordered map from bytes to bytes. A
// small collection is packed into the record of its key. A large one has a record for each element,
// so that a write costs only what it changes. It is never packed again.
//
// Counting and finding by rank cost O(log n) in a large one.

import {
  compareBytes,
  emptyBytes,
  newBytes,
  partOf,
  putBytes,
  totalLength,
} from "../../../base/index.ts";
import type { RowVisitor, SearchQuery, SearchResult, ValueRow } from "../../records/contract.ts";
import {
  ElementRow,
  keyAt,
  packedPart,
  type Read,
  rowAt,
  walk,
  walkedRows,
} from "./collection-rows.ts";
import type { DataReader, DataWriter, TakePart } from "../data-store.ts";
import type { ExpiryHorizon } from "../expiry/expiry-horizon.ts";
import { PackedMap, packedElementsMax } from "./packed-map.ts";
import { recordKeys } from "./scratch-keys.ts";
import { abandonedKey, droppedKey, elementBound } from "../records.ts";
import { MemoryVisit, RecordVisit, type Visit } from "./visit.ts";
import { readBytesPerStep, TooMuchWork, type Work } from "../work.ts";

/** The first batch of an iteration is small, since it may end soon. */
const firstWalkedRows = 8;

export interface CollectionStore {
  /** A bit for each database whose expired keys must stay, since it is a replica. */
  sparedBits?: number;
  readonly reader: DataReader;
  readonly writer: DataWriter;
  /** Whether this is a read, which mostly wants the value of each key that it opens. */
  readonly isReadOnly: boolean;
  readonly work: Work;
  /** Of a linearizable read. */
  horizon?: ExpiryHorizon | undefined;
  /** An id for a collection that becomes large. */
  nextId(): number;
  /** Called for an expired key whose record is now replaced or removed. */
  readonly onExpired?: ((head: Uint8Array) => void) | undefined;
  /** As `KeySpace.discard`. */
  readonly onDiscarded?: ((databaseIndex: number, hash: number) => void) | undefined;
}

/** The state that a data type caches for its collection during a transaction. */
export interface CollectionState {
  /** Writes the cached changes to the collection. */
  store(): void;
}

/** The first `limit` elements of [start, end), or the last ones backwards. */
export interface ElementRange {
  readonly start: Uint8Array | undefined;
  readonly end: Uint8Array | undefined;
  readonly limit: number;
  readonly isReverse: boolean;
}

export type ElementSearch = Omit<SearchQuery, "start" | "end" | "bytesMax">;
export type Matches = Omit<SearchResult, "valueBytes">;

export class Collection {
  isChanged = false;
  /** To be stored with the record of the key, once for all commands of the transaction. */
  state: CollectionState | undefined;
  /** For the type to number its elements. Stored for a large collection; in others 0 at first. */
  counter = 0;
  readonly #store: CollectionStore;
  #packed: PackedMap | undefined;
  /** Of a large one; 0 else. */
  #id: number;
  #dueMs: number;
  #prefix: Uint8Array = emptyBytes;
  #end: Uint8Array = emptyBytes;
  /** A large collection is known not to be empty. */
  #isFilled = false;
  /** Of a large one, once it was counted. */
  #size: number | undefined;

  /** `stored` is the small form; it is of no meaning for a large one, which has an `id`. */
  constructor(store: CollectionStore, stored: Uint8Array, id: number, dueMs: number) {
    this.#store = store;
    this.#id = id;
    this.#dueMs = dueMs;
    if (id === 0) {
      this.#packed = new PackedMap(stored);
    } else {
      this.#enlarge(id);
    }
  }

  get work(): Work {
    return this.#store.work;
  }

  get isReadOnly(): boolean {
    return this.#store.isReadOnly;
  }

  /** 0 while it is small. */
  get id(): number {
    return this.#id;
  }

  /** When the sweep must look at the elements, which may have expired then; 0 for never. */
  get dueMs(): number {
    return this.#dueMs;
  }

  set dueMs(dueMs: number) {
    this.isChanged ||= dueMs !== this.#dueMs;
    this.#dueMs = dueMs;
  }

  get isEmpty(): boolean {
    if (this.#packed !== undefined) {
      return this.#packed.isEmpty;
    }
    if (!this.#isFilled) {
      const first = this.#store.reader.keyAt(this.#prefix, this.#end, 0);
      this.#store.work.readKey(first);
      this.#isFilled = first !== undefined;
    }
    return !this.#isFilled;
  }

  get size(): number {
    if (this.#packed !== undefined) {
      return this.#packed.size;
    }
    if (this.#size === undefined) {
      this.#size = this.#store.reader.count(this.#prefix, this.#end);
    } else {
      this.#store.writer.expendReads?.(1);
    }
    return this.#size;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const value =
      this.#packed === undefined
        ? this.#store.reader.value(this.#elementOf(key))
        : this.#packed.get(key);
    this.#store.work.read(1, key.length + (value?.length ?? 0));
    return value;
  }

  /** Does not read the value. */
  has(key: Uint8Array): boolean {
    this.#store.work.read(1, key.length);
    return this.#packed === undefined
      ? this.#store.reader.revisionOf(this.#elementOf(key)) !== 0
      : this.#packed.has(key);
  }

  /** Returns whether the key is new. Bytes are copied. */
  set(key: Uint8Array, value: Uint8Array): boolean {
    this.#store.work.checkKey(key);
    this.#store.work.keep(1, key.length + value.length);
    this.isChanged = true;
    if (this.#packed !== undefined) {
      const isNew = this.#packed.set(key, value);
      if (this.#packed.isFull) {
        this.#spread(this.#packed);
      }
      return isNew;
    }
    this.#isFilled = true;
    return this.#counted(this.#store.writer.put(this.#elementOf(key), value), 1);
  }

  #counted(isChanged: boolean, added: 1 | -1): boolean {
    if (isChanged && this.#size !== undefined) {
      this.#size += added;
    }
    return isChanged;
  }

  /** Returns whether it was there. */
  delete(key: Uint8Array): boolean {
    this.#store.work.keep(1, key.length);
    this.#isFilled = false;
    const isDeleted =
      this.#packed === undefined
        ? this.#counted(this.#store.writer.delete(this.#elementOf(key)), -1)
        : this.#packed.delete(key);
    this.isChanged ||= isDeleted;
    return isDeleted;
  }

  /** Deletes all elements, at a cost that does not depend on their number. */
  clear(): void {
    if (this.#id !== 0) {
      // The sweep removes them.
      this.#store.writer.put(droppedKey(this.#id), emptyBytes);
    }
    this.state = undefined;
    this.#size = undefined;
    this.#id = 0;
    this.#dueMs = 0;
    this.counter = 0;
    this.#packed = new PackedMap(emptyBytes);
    this.isChanged = true;
  }

  /**
   * Deletes the elements of [start, end), at a cost that does not depend on their number. False
   * when they may still be found: then nobody may ask for a key in this range again, nor set one.
   */
  abandon(start: Uint8Array, end: Uint8Array): boolean {
    const keys = this.keys(walkedRows, start, end);
    if (keys.length < walkedRows) {
      keys.forEach((key) => this.delete(key));
      return true;
    }
    this.#store.writer.put(abandonedKey(this.#id, start), end);
    this.isChanged = true;
    return false;
  }

  /** All elements are to be copied to another one, which may be a small one. */
  expectCopy(): void {
    if (this.#packed === undefined) {
      this.#store.writer.expectCopy?.(this.#prefix, this.#end, packedElementsMax);
    }
  }

  /** The same where some may be abandoned: these are read and not copied. */
  expectPartialCopy(): void {
    if (this.isWorthCounting(Number.POSITIVE_INFINITY)) {
      const { size } = this;
      const copied = this.#abandonedRanges().reduce(
        (left, range) => left - this.count(...range),
        size,
      );
      this.expect(size, copied > packedElementsMax ? copied : 0);
    }
  }

  /**
   * Announces reads and writes, so that too much work is refused early. Those of a small collection
   * are free.
   */
  expect(reads: number, writes: number): void {
    if (Math.max(reads, writes) > packedElementsMax) {
      this.#store.writer.expect?.(reads, writes);
    }
  }

  /**
   * Whether a command on up to `limit` elements should count them for `expect`, which is work too.
   */
  isWorthCounting(limit: number): boolean {
    const isLarge = limit > packedElementsMax && this.#packed === undefined;
    return isLarge && !this.#store.isReadOnly;
  }

  /** Returns a test for abandoned elements that the sweep has not removed yet. */
  isAbandoned(): (key: Uint8Array) => boolean {
    const bounds = this.#abandonedRanges();
    return (key) =>
      bounds.some(([start, end]) => compareBytes(key, start) >= 0 && compareBytes(key, end) < 0);
  }

  #abandonedRanges(): (readonly [start: Uint8Array, end: Uint8Array])[] {
    const ranges =
      this.#id === 0
        ? []
        : this.#store.reader.rows(
            abandonedKey(this.#id, emptyBytes),
            abandonedKey(this.#id + 1, emptyBytes),
            Number.MAX_SAFE_INTEGER,
            false,
          );
    return ranges.map(({ key, value }) => [key.subarray(9), value]);
  }

  /** How many keys lie in [start, end); no `end` means all from `start` on. */
  count(start: Uint8Array, end?: Uint8Array): number {
    this.#store.work.read(1, start.length);
    if (this.#packed !== undefined) {
      const to = end === undefined ? this.#packed.size : this.#packed.lowerBound(end);
      return Math.max(0, to - this.#packed.lowerBound(start));
    }
    return this.#store.reader.count(this.#recordOf(start), this.#endOf(end));
  }

  /** The key at `rank` within [start, end), or undefined. */
  keyAt(rank: number, start: Uint8Array = emptyBytes, end?: Uint8Array): Uint8Array | undefined {
    const { reader, work } = this.#store;
    if (this.#packed !== undefined) {
      work.read(1, 0);
      const index = this.#packed.lowerBound(start) + rank;
      const to = end === undefined ? this.#packed.size : this.#packed.lowerBound(end);
      return index < to ? this.#packed.rowAt(index).key : undefined;
    }
    const key = reader.keyAt(this.#recordOf(start), this.#endOf(end), rank);
    work.read(1, key?.length ?? 0);
    return key && partOf(key, this.#prefix.length);
  }

  /** The first `limit` elements of [start, end), or the last ones backwards. */
  rows(
    limit: number,
    start: Uint8Array = emptyBytes,
    end?: Uint8Array,
    isReverse = false,
  ): readonly ValueRow[] {
    const { reader, work } = this.#store;
    if (this.#packed !== undefined) {
      return packedPart(this.#packed, work, limit, start, end, isReverse, rowAt);
    }
    const rows = reader.rows(...this.#listable(start, end, limit), limit, isReverse);
    work.unpack(1 + rows.length, 0);
    return rows.map((row) => new ElementRow(row, this.#prefix.length, work));
  }

  /** The keys of `rows`. Values are not read. Of a large one, few more than `bytesMax`. */
  keys(
    limit: number,
    start: Uint8Array = emptyBytes,
    end?: Uint8Array,
    isReverse = false,
    bytesMax: number = Number.POSITIVE_INFINITY,
  ): readonly Uint8Array[] {
    const { reader, work } = this.#store;
    if (this.#packed !== undefined) {
      return packedPart(this.#packed, work, limit, start, end, isReverse, keyAt);
    }
    const readBytesMax = Math.min(bytesMax, work.readableBytes);
    const keys = reader.keys(...this.#listable(start, end, limit), limit, isReverse, readBytesMax);
    // Throws if the bound on work has cut them short.
    work.unpack(1 + keys.length, totalLength(keys));
    return keys.map((key) => partOf(key, this.#prefix.length));
  }

  /** The bounds of the records. Throws TooMuchWork if a list of them would fill the memory. */
  #listable(start: Uint8Array, end: Uint8Array | undefined, limit: number) {
    const { reader, work } = this.#store;
    const bounds = [this.#recordOf(start), this.#endOf(end)] as const;
    if (limit > work.holdableElements && reader.count(...bounds) > work.holdableElements) {
      throw new TooMuchWork("a command lists too many elements");
    }
    return bounds;
  }

  /** Whether `search` can be called: for a large one. */
  get isSearchable(): boolean {
    return this.#packed === undefined;
  }

  /** Finds the elements of [start, end) that have a value. */
  search(wanted: ElementSearch, start: Uint8Array = emptyBytes, end?: Uint8Array): Matches {
    const { reader, work } = this.#store;
    const { ranks, keys, rowCount, valueBytes, pausedAt } = reader.search({
      start: this.#recordOf(start),
      end: this.#endOf(end),
      limit: Math.min(wanted.limit, work.comparableElements),
      isReverse: wanted.isReverse,
      value: wanted.value,
      matchesMax: wanted.matchesMax,
      bytesMax: work.readableBytes,
      wantsKeys: wanted.wantsKeys,
      stepRows: wanted.stepRows,
    });
    // Throws if the bound on work has cut it short.
    work.compare(1 + rowCount, valueBytes);
    const ownPart = (key: Uint8Array): Uint8Array => partOf(key, this.#prefix.length);
    return { ranks, keys: keys.map(ownPart), rowCount, pausedAt: pausedAt && ownPart(pausedAt) };
  }

  /**
   * Visits the keys of `keys`, at a fraction of its cost, and counts as the same work. Nothing may
   * be written meanwhile.
   */
  visitKeys(take: TakePart, part: Partial<ElementRange> = {}): Visit {
    const { length } = this.#prefix;
    let uncountedBytes = 0;
    this.#store.work.read(1, 0);
    return this.#visit(part, false, (key, start, end) => {
      uncountedBytes += end - start;
      this.countRead(uncountedBytes, 1);
      uncountedBytes %= readBytesPerStep;
      take(key, start + length, end);
    });
  }

  /** The same for `rows`, where all values are used. The visitor counts the keys that it uses. */
  visitRows(visitor: RowVisitor, part: Partial<ElementRange> = {}): Visit {
    const { length } = this.#prefix;
    this.#store.work.read(1, 0);
    return this.#visit(part, true, (key, keyStart, keyEnd, value, valueStart, valueEnd) => {
      this.countRead(valueEnd - valueStart, 1);
      visitor(key, keyStart + length, keyEnd, value, valueStart, valueEnd);
    });
  }

  /** The bytes of a small collection were counted with its record. */
  countRead(bytes: number, elements = 0): void {
    this.#store.work.read(elements, this.#packed === undefined ? bytes : 0);
  }

  #visit(part: Partial<ElementRange>, wantsValues: boolean, visitor: RowVisitor): Visit {
    const { limit = Number.MAX_SAFE_INTEGER, start = emptyBytes, end, isReverse = false } = part;
    const packed = this.#packed;
    return packed === undefined
      ? new RecordVisit(
          this.#store.reader,
          { start: this.#recordOf(start), end: this.#endOf(end), limit, isReverse, wantsValues },
          visitor,
        )
      : new MemoryVisit(() => packed.visit(visitor, limit, start, end, isReverse));
  }

  /** Iterates lazily over the elements of [start, end), in either direction. */
  walk(start?: Uint8Array, end?: Uint8Array, isReverse = false): Iterable<ValueRow> {
    if (this.#packed !== undefined) {
      return this.#packed.walk(start, end, isReverse, this.#store.work);
    }
    const read: Read<ValueRow> = (limit, from, to) => this.rows(limit, from, to, isReverse);
    return walk(read, this.#firstWalked(), ({ key }) => key, start, end, isReverse);
  }

  /** The same without the values. */
  walkKeys(start?: Uint8Array, end?: Uint8Array): Iterable<Uint8Array> {
    const read: Read<Uint8Array> = (limit, from, to) => this.keys(limit, from, to);
    return walk(read, this.#firstWalked(), (key) => key, start, end, false);
  }

  /** As `visitKeys` at once, but it counts as the work that a union takes in release 0.2. */
  visitForUnion(take: TakePart, part: Partial<ElementRange> = {}): void {
    const { length } = this.#prefix;
    let count = 0;
    this.#store.work.read(this.#packed === undefined ? 0 : 1, 0);
    this.#visit(part, false, (key, start, end) => {
      count++;
      this.countRead(end - start, 1);
      take(key, start + length, end);
    }).run();
    this.#store.writer.expendReads?.(Math.floor(count / walkedRows));
  }

  #firstWalked(): number {
    const { isReadOnly, work } = this.#store;
    return isReadOnly || work.isOfRedis ? firstWalkedRows : walkedRows;
  }

  /** Its small form, behind `headBytes` bytes to fill in; undefined for a large one. */
  encode(headBytes: number): Uint8Array | undefined {
    return this.#packed?.encode(headBytes);
  }

  /** The bound of a range. */
  #recordOf(key: Uint8Array): Uint8Array {
    return this.#fill(newBytes(this.#prefix.length + key.length), key);
  }

  /** Valid until the next call. */
  #elementOf(key: Uint8Array): Uint8Array {
    return this.#fill(recordKeys.make(this.#prefix.length + key.length), key);
  }

  #fill(record: Uint8Array, key: Uint8Array): Uint8Array {
    const prefix = this.#prefix;
    putBytes(record, 0, prefix);
    putBytes(record, prefix.length, key);
    return record;
  }

  #endOf(end: Uint8Array | undefined): Uint8Array {
    return end === undefined ? this.#end : this.#recordOf(end);
  }

  #enlarge(id: number): void {
    this.#id = id;
    this.#prefix = elementBound(id);
    this.#end = elementBound(id + 1);
    this.#packed = undefined;
  }

  /** Gives each element a record of its own. */
  #spread(packed: PackedMap): void {
    this.#enlarge(this.#store.nextId());
    for (let index = 0; index < packed.size; index++) {
      const { key, value } = packed.rowAt(index);
      this.#store.writer.put(this.#elementOf(key), value);
    }
  }
}
