// The data store of a member, which may still be the one of release 0.2: an MVCC store, here called
// the history store. That serves while such members can be peers, since they send and take
// snapshots of it. Once the feature level has risen, each member copies it into the record store,
// by itself and in the order of keys.
//
// Until the copy is whole, the history store answers all reads and takes all writes. Writes to keys
// that are copied already go to both. A checkpoint has both stores and the first key that is not
// copied, so a start goes on from there. Both stores give the same results, so members need not
// switch together.

import {
  compareBytes,
  concatBytes,
  copyBytes,
  emptyBytes,
  noLease,
  release03Level,
  type Revision,
  successor,
} from "../../../base/index.ts";
import type { BatchOperation } from "../../../storage/engine/engine.ts";
import type { ValueStore, ValueTransaction } from "../../mvcc/contract.ts";
import type { RecordSource } from "../../paging/index.ts";
import type {
  DataReader,
  DataStore,
  PinnedReader,
  Presence,
  ReadAhead,
  RecordTransaction,
  RowVisitor,
  SearchQuery,
  SearchResult,
  ValueRow,
} from "../../records/contract.ts";
import type { RecordStore } from "../../records/index.ts";
import type { FeatureLevel } from "../feature-level.ts";

/** While the copy is made: a zero byte, and the first key that it lacks. */
export const migrationKey: Uint8Array = Uint8Array.of(0x78);

const keysEnd = Uint8Array.of(0xff);
/** What one step copies at most. */
const stepBytes = 4 * 1024 * 1024;

type Copy = Parameters<Parameters<RecordStore["transact"]>[0]>[0];

/** Passes reads on. */
abstract class ForwardingReader implements DataReader {
  protected abstract get reader(): DataReader;

  value(key: Uint8Array): Uint8Array | undefined {
    return this.reader.value(key);
  }

  presence(key: Uint8Array): Presence {
    return this.reader.presence(key);
  }

  revisionOf(key: Uint8Array): number {
    return this.reader.revisionOf(key);
  }

  abstract isUnchangedSince(key: Uint8Array, revision: number): boolean;

  count(start: Uint8Array, end: Uint8Array): number {
    return this.reader.count(start, end);
  }

  keyAt(start: Uint8Array, end: Uint8Array, rank: number): Uint8Array | undefined {
    return this.reader.keyAt(start, end, rank);
  }

  rows(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    readAhead?: ReadAhead,
  ): readonly ValueRow[] {
    return this.reader.rows(start, end, limit, isReverse, readAhead);
  }

  keys(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    bytesMax?: number,
  ): readonly Uint8Array[] {
    return this.reader.keys(start, end, limit, isReverse, bytesMax);
  }

  search(query: SearchQuery): SearchResult {
    return this.reader.search(query);
  }

  visit(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    wantsValues: boolean,
    visitor: RowVisitor,
  ): void {
    this.reader.visit(start, end, limit, isReverse, wantsValues, visitor);
  }
}

/** The copy in progress, and the first key that it lacks. */
interface Copying {
  readonly records: RecordStore;
  readonly transaction: Copy;
  readonly next: Uint8Array;
}

/**
 * From the new level on, deleted keys are known as the record store knows them, which does not
 * depend on compaction.
 */
function isUnchangedSince(
  history: DataReader,
  records: RecordStore | undefined,
  key: Uint8Array,
  revision: number,
): boolean {
  if (records === undefined) {
    return history.isUnchangedSince(key, revision);
  }
  const written = history.revisionOf(key);
  return written === 0 ? records.isMissingSince(key, revision) : written <= revision;
}

class HistoryTransaction extends ForwardingReader implements RecordTransaction {
  protected readonly reader: ValueTransaction;
  readonly #copying: Copying | undefined;

  constructor(history: ValueTransaction, copying?: Copying) {
    super();
    this.reader = history;
    this.#copying = copying;
  }

  isUnchangedSince(key: Uint8Array, revision: number): boolean {
    return isUnchangedSince(this.reader, this.#copying?.records, key, revision);
  }

  put(key: Uint8Array, value: Uint8Array): boolean {
    const copying = this.#copying;
    if (copying !== undefined && compareBytes(key, copying.next) < 0) {
      copying.transaction.put(key, value);
    }
    return this.reader.put(key, value, noLease) === undefined;
  }

  delete(key: Uint8Array, isWatchable = false): boolean {
    const copying = this.#copying;
    if (copying !== undefined && compareBytes(key, copying.next) < 0) {
      copying.transaction.delete(key, isWatchable);
    } else if (copying !== undefined && isWatchable) {
      // The record store must remember the deletion as if it had had the key.
      const written = this.reader.revisionOf(key);
      if (written !== 0) {
        copying.transaction.put(key, emptyBytes, written);
        copying.transaction.delete(key, true);
      }
    }
    return this.reader.delete(key, false).deleted > 0;
  }
}

export class MigratingStore extends ForwardingReader implements DataStore {
  readonly records: RecordStore;
  readonly #features: Pick<FeatureLevel, "value">;
  #history: ValueStore | undefined;
  /** The history store once it is copied, for the readers that have pinned it. */
  #former: ValueStore | undefined;
  /** The first key that is not copied; undefined unless the copy is being made. */
  #next: Uint8Array | undefined;
  #isDirty = false;

  /** `stored` is what `migrationKey` holds. */
  constructor(
    records: RecordStore,
    history: ValueStore | undefined,
    features: Pick<FeatureLevel, "value">,
    stored?: Uint8Array,
  ) {
    super();
    this.records = records;
    this.#history = history;
    this.#features = features;
    this.#next = stored?.subarray(1);
  }

  /** The history store while it serves. */
  get history(): ValueStore | undefined {
    if (
      this.#history !== undefined &&
      this.#next === undefined &&
      this.#features.value >= release03Level
    ) {
      this.#begin(this.#history);
    }
    return this.#history;
  }

  /** The same, or while a reader has it pinned. Its records must stay in the engine until then. */
  get readHistory(): ValueStore | undefined {
    this.#former = this.#former?.isPinned === true ? this.#former : undefined;
    return this.history ?? this.#former;
  }

  get isCopying(): boolean {
    return this.history !== undefined && this.#next !== undefined;
  }

  protected get reader(): RecordStore | ValueStore {
    return this.history ?? this.records;
  }

  get revision(): Revision {
    return this.reader.revision;
  }

  isUnchangedSince(key: Uint8Array, revision: number): boolean {
    return isUnchangedSince(this.reader, this.isCopying ? this.records : undefined, key, revision);
  }

  transact<T>(body: (transaction: RecordTransaction) => T): T {
    const { history, records } = this;
    const next = this.#next;
    if (history === undefined) {
      return records.transact(body);
    }
    if (next === undefined) {
      return history.transact((first) => body(new HistoryTransaction(first))).value;
    }
    const { value } = history.transact((first) =>
      records.transact((transaction) =>
        body(new HistoryTransaction(first, { records, transaction, next })),
      ),
    );
    records.follow(history.revision);
    return value;
  }

  pin(): PinnedReader {
    return this.reader.pin();
  }

  withSource<T>(source: RecordSource, work: () => T): T {
    const { history } = this;
    return this.records.withSource(
      source,
      history === undefined ? work : () => history.withSource(source, work),
    );
  }

  get recordCount(): number {
    return this.history?.keyCount ?? this.records.recordCount;
  }

  get liveBytes(): number {
    return this.reader.liveBytes;
  }

  liveBytesBelow(firstByte: number): number {
    return (
      this.history?.liveBytesBelow(Uint8Array.of(firstByte)) ??
      this.records.liveBytesBelow(firstByte)
    );
  }

  recordBytes(key: Uint8Array): number {
    return (
      this.history?.rangeSizeBytes({ key, rangeEnd: successor(key) }, 1, 0) ??
      this.records.recordBytes(key)
    );
  }

  /** Nobody reads its old revisions. */
  compactHistory(): void {
    const { history } = this;
    if (history !== undefined && history.revision > history.compactedRevision) {
      history.compact(history.revision);
    }
  }

  /** Copies some records; false when none is left. May throw MissingRecords. */
  copyStep(): boolean {
    const { history, records } = this;
    const key = this.#next;
    if (history === undefined || key === undefined) {
      return false;
    }
    let count = records.stepRows / 8;
    while (
      count > 1 &&
      history.rangeSizeBytes({ key, rangeEnd: keysEnd }, count, stepBytes) > stepBytes
    ) {
      count >>= 1;
    }
    const rows = history.rows(key, keysEnd, count, false);
    records.transact((transaction) => {
      for (const row of rows) {
        transaction.put(row.key, row.value, history.revisionOf(row.key));
      }
    });
    records.follow(history.revision);
    const last = rows.at(count - 1);
    this.#next = last && copyBytes(successor(last.key));
    this.#isDirty = true;
    if (last === undefined) {
      this.#former = history;
      this.#history = undefined;
    }
    return last !== undefined;
  }

  /** The record of the migration, if it has changed since the last call. */
  collectDirty(): BatchOperation[] {
    const [next, isDirty] = [this.#next, this.#isDirty];
    this.#isDirty = false;
    if (!isDirty) {
      return [];
    }
    return next === undefined
      ? [{ kind: "delete", key: migrationKey }]
      : [{ kind: "put", key: migrationKey, value: concatBytes([Uint8Array.of(0), next]) }];
  }

  #begin(history: ValueStore): void {
    if (history.revision === 1) {
      this.#history = undefined;
      return;
    }
    this.records.follow(history.revision, true);
    this.#next = emptyBytes;
    this.#isDirty = true;
  }
}
