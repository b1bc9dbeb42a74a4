// The interface of the MVCC store for the rest of the system.
//
// The store is synchronous and never calls the engine that holds its records. An operation that
// needs a record which is not in memory throws MissingRecords. The caller loads these records,
// passes them to `load`, and runs the operation again; the first attempt has changed nothing.
// Callers load in advance what a batch of commands needs, so this is rare.
//
// A transaction that deletes many keys pauses several times. Until it ends, reads and background
// work throw MissingRecords without keys. They should wait for its end and run again.

import { type LeaseId, type Revision, StacklessError, type Steps } from "../../base/index.ts";
import type { BatchOperation } from "../../storage/engine/engine.ts";
import type { HistoryExport, ValueExport } from "./backup/export-contract.ts";

export type * from "./backup/export-contract.ts";

/**
 * Thrown by reads and writes: load `keys` from the engine, call `load`, run again. Without keys:
 * wait until the transaction in progress has ended.
 */
export class MissingRecords extends StacklessError {
  override name = "MissingRecords";
  readonly keys: readonly Uint8Array[];
  /** Some were loaded before, and were another version than the one wanted. */
  readonly isRepeated: boolean;
  /** What they take at least, as far as that is known. */
  readonly sizeBytes: number;

  constructor(keys: readonly Uint8Array[], isRepeated = false, sizeBytes = 0) {
    super("records must be loaded");
    this.keys = keys;
    this.isRepeated = isRepeated;
    this.sizeBytes = sizeBytes;
  }
}

/** A key-value pair as stored: encoded once, when written, and spliced ever after. */
export interface StoredKeyValue {
  /**
   * Field 2 of a message: tag 0x12, length, KeyValue. Fits RangeResponse.kvs, Event.kv and
   * PutResponse.prev_kv.
   */
  readonly field: Uint8Array;
  /** The encoded mvccpb.KeyValue alone (the tail of `field`). */
  readonly message: Uint8Array;
}

/** What the index knows of a key, without its value. */
export interface KeyMeta {
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  readonly version: number;
  readonly lease: LeaseId;
}

/** One change, as watchers get it and leases follow it. Immutable, shared by all watchers. */
export interface StoredEvent {
  readonly kind: "put" | "delete";
  readonly key: Uint8Array;
  readonly revision: Revision;
  /** True for a put that made the key. */
  readonly created: boolean;
  /** Revision of the pair that this event replaced or deleted; 0 if there was none. */
  readonly previousRevision: Revision | 0;
  /** Order within the revision, and that of the replaced pair. */
  readonly sub: number;
  readonly previousSub: number;
  readonly lease: LeaseId;
  readonly previousLease: LeaseId;
  /** Encoded mvccpb.Event without prev_kv. */
  readonly message: Uint8Array;
}

/** What one write transaction changed. */
export interface Commit {
  readonly revision: Revision;
  readonly events: readonly StoredEvent[];
  /** Where given, `events` are read when asked for, and cost as much as there are. */
  readonly eventCount?: number;
}

/** `rangeEnd` as in etcd: empty = the single key; one zero byte = every key >= `key`. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export type SortTarget = "key" | "version" | "create" | "mod" | "value";

export interface RangeQuery extends KeyRange {
  /** 0 = latest. The caller has checked compacted <= revision <= current. */
  readonly revision: Revision | 0;
  /** 0 = no limit. */
  readonly limit: number;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly sortTarget: SortTarget;
  readonly sortOrder: "none" | "ascend" | "descend";
  /** 0 = no bound. */
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
  /**
   * Stop behind pairs of about this many bytes, one at least; `more` is then true. Of effect only
   * where pairs are returned in key order and not filtered. It may stop sooner at an old revision.
   * Absent = no bound.
   */
  readonly sizeBytesMax?: number;
  /** `count` is not asked for and 0. Of effect where `sizeBytesMax` is. */
  readonly uncounted?: boolean;
  /**
   * Look at this many pages to count keys of the past, one at least; `countedTo` then says where to
   * continue. Of effect where `sizeBytesMax` is, and where keys are only counted. Absent = no
   * bound.
   */
  readonly countPagesMax?: number;
}

export interface RangeResult {
  readonly kvs: readonly StoredKeyValue[];
  /**
   * The fields of all `kvs` one after the other, where the store has no need to make more of them.
   * Each piece holds one or several.
   */
  readonly fields?: readonly Uint8Array[];
  readonly more: boolean;
  /** Set if there are more because of `sizeBytesMax`. */
  readonly isCut?: boolean;
  /** All keys of the range at that revision, whatever limit and filters say. */
  readonly count: number;
  /** Set if `count` is only of the keys below it. */
  readonly countedTo?: Uint8Array | undefined;
}

export type PairTest = (meta: KeyMeta, value: Uint8Array) => boolean;

export interface StoreReader {
  /** Current revision; 1 when empty. */
  readonly revision: Revision;
  /** Reads below it are refused; 0 before the first compaction (and -1 never). */
  readonly compactedRevision: Revision;
  range(query: RangeQuery): RangeResult;
  /**
   * Bytes of the latest pairs of a range of several keys, the first `keysMax` of them, roughly, and
   * without reading them. Stops counting beyond `bytesMax`.
   */
  rangeSizeBytes(range: KeyRange, keysMax: number, bytesMax: number): number;
  /** Whether all latest pairs of a range of several keys pass; undefined where there is none. */
  everyPair(range: KeyRange, wantsValues: boolean, test: PairTest): boolean | undefined;
  /** The latest pair's metadata, or undefined. */
  meta(key: Uint8Array): KeyMeta | undefined;
  /** The latest pair, or undefined. */
  get(key: Uint8Array): StoredKeyValue | undefined;
  /** The pair written at exactly (revision, sub); for prev_kv. Undefined once compacted. */
  at(revision: Revision, sub: number): StoredKeyValue | undefined;
  /** Keys attached to a lease, sorted. */
  leaseKeys(lease: LeaseId, limit?: number): Uint8Array[];
  /**
   * Whether a key in [begin, end) is attached to it; no `end` means all from `begin` on. O(log n).
   */
  hasLeaseKey(lease: LeaseId, begin: Uint8Array, end: Uint8Array | undefined): boolean;
  /**
   * Events of revisions from..to inclusive, compacted <= from, in order, beginning at `firstSub` of
   * the first one. At most `maxEvents`: the last revision may have more then.
   */
  events(from: Revision, to: Revision, maxEvents: number, firstSub?: number): Commit[];
}

export interface ValueRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The key from an offset on, at the cost of one view. */
  keyFrom?(offset: number): Uint8Array;
  /** It lies beyond a `ReadAhead`. */
  readonly isUnread?: boolean;
}

/**
 * Bounds the values that are loaded for listed rows. A row beyond it reads its value when it is
 * asked for it, which must be in the same transaction, and may throw MissingRecords then.
 */
export interface ReadAhead {
  /** Falls with each row that is listed. */
  bytesLeft: number;
  /** Hears what such a row is about to throw. */
  noteError(error: unknown): void;
}

/** Called with the location of a row's key and value. The bytes are valid only until it returns. */
export type RowVisitor = (
  key: Uint8Array,
  keyStart: number,
  keyEnd: number,
  value: Uint8Array,
  valueStart: number,
  valueEnd: number,
) => void;

/** Begins values that continue with a number of 8 bytes. The store tells it without a read. */
export const numberMark = 0x10;

/**
 * The value of a key; "zero" for one that begins with a zero byte, or the number behind
 * `numberMark`; undefined without a key.
 */
export type Presence = Uint8Array | "zero" | number | undefined;

/**
 * The latest values, for the data types of other protocols. Ranges are [start, end). Values are
 * views that stay good but must not be changed.
 */
export interface ValueReader {
  /** `isCounted`: where reads are counted, `presence` has counted this one. */
  value(key: Uint8Array, isCounted?: boolean): Uint8Array | undefined;
  /** Mostly reads no value that begins with a zero byte or a number. */
  presence(key: Uint8Array): Presence;
  /**
   * Whether the key, which need not exist, was neither written nor deleted after `revision`. False
   * also when nobody knows that any more.
   */
  isUnchangedSince(key: Uint8Array, revision: number): boolean;
  /** How many keys the range has, without reading them. */
  count(start: Uint8Array, end: Uint8Array): number;
  /** The key at `rank` in the range, or undefined. */
  keyAt(start: Uint8Array, end: Uint8Array, rank: number): Uint8Array | undefined;
  /** The first rows of the range, or the last ones backwards. */
  rows(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    readAhead?: ReadAhead,
  ): readonly ValueRow[];
  /** The same without reading the values. May end once the keys have more than `bytesMax`. */
  keys(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    bytesMax?: number,
  ): readonly Uint8Array[];
  /** Finds the rows that have a value. Costs little in pages that were searched before. */
  search(query: SearchQuery): SearchResult;
  /**
   * Visits the rows without allocating anything for them: the cheapest way through very many.
   * Values are read if `wantsValues`.
   */
  readonly visit?:
    | ((
        start: Uint8Array,
        end: Uint8Array,
        limit: number,
        isReverse: boolean,
        wantsValues: boolean,
        visitor: RowVisitor,
      ) => void)
    | undefined;
}

/**
 * A chunked read: between its steps the store may change. Whoever takes a step calls it until it
 * throws no MissingRecords, and then asks for the next. A call may be a dry run, with a reader of
 * its own. Undefined is a pause.
 */
export type ReadSteps<T> = Generator<((reader: DataReader) => void) | undefined, T, undefined>;

export interface DataReader extends ValueReader {
  meta(key: Uint8Array): KeyMeta | undefined;
  /** In a dry run: what it has found missing so far, and will have loaded. */
  readonly missingBytes?: number;
}

/** The arguments of `ValueReader.visit`. */
export interface RowQuery {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly limit: number;
  readonly isReverse: boolean;
  readonly wantsValues: boolean;
}

export interface SearchQuery extends Omit<RowQuery, "wantsValues"> {
  readonly value: Uint8Array;
  /** At least 1. */
  readonly matchesMax: number;
  /** It ends with the row at which the values have more bytes. */
  readonly bytesMax: number;
  readonly wantsKeys: boolean;
  /** It pauses after reading about this many. That depends on caches, so it is not for the log. */
  readonly stepRows: number | undefined;
}

export interface SearchResult {
  /** For each match, how many rows were searched before it. */
  readonly ranks: readonly number[];
  readonly keys: readonly Uint8Array[];
  /** Of all rows that were searched, read or not. */
  readonly rowCount: number;
  readonly valueBytes: number;
  /** The key of the last of them, if the search is not over. */
  readonly pausedAt: Uint8Array | undefined;
}

/** Reads what was the latest when it was made. `keyAt` looks at each key before its own. */
export interface PinnedReader extends DataReader {
  /** As `visit`, with memory and steps that are bounded however many rows there are. */
  visitInSteps(query: RowQuery, visitor: RowVisitor): ReadSteps<void>;
  /** Must be called once, in the end. Until then compaction frees nothing of its revision. */
  release(): void;
}

/** Open only inside `Store.transact`. Reads see the transaction's own writes. */
export interface WriteTransaction extends StoreReader {
  /** Returns the replaced pair's metadata. Bytes are copied. */
  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): KeyMeta | undefined;
  /** Deletes one key, if it exists. */
  delete(key: Uint8Array, wantPrevious: boolean): Deletion;
  /** Deletes the keys of a lease in their order, and pauses as `deleteRange` does. */
  deleteLeaseKeys(lease: LeaseId): Steps<void>;
  /**
   * Deletes the keys of the range; returns their pairs, in key order, when asked, else counts.
   * Pauses whenever the transaction has looked at `StoreConfig.stepKeysMax` keys, deleted ones
   * included.
   */
  deleteRange(range: KeyRange, wantPrevious: boolean): Steps<Deletion>;
}

export interface Deletion {
  readonly deleted: number;
  readonly previous: readonly StoredKeyValue[];
}

export interface Transacted<T> {
  readonly value: T;
  /** What was changed; undefined when nothing was. */
  readonly commit: Commit | undefined;
}

/** One consistent point of the store, for the engine. */
export interface Checkpoint {
  readonly operations: readonly BatchOperation[];
  /** Bytes in `operations`, roughly. */
  readonly sizeBytes: number;
}

export interface LoadedRecord {
  readonly key: Uint8Array;
  /** Undefined where the engine has none. */
  readonly value: Uint8Array | undefined;
}

/** Gives the records at once, or undefined: then they are missing as usual. Must not throw. */
export type RecordSource = (missing: MissingRecords) => readonly LoadedRecord[] | undefined;

export interface PendingLoad {
  /** As Store.load. */
  install(records: readonly LoadedRecord[]): void;
  /** Must be called in the end, also when nothing came. */
  end(): void;
}

export interface Store extends StoreReader {
  /**
   * Runs `body` as one transaction with one revision. Nothing changed = no revision consumed and
   * `commit` undefined. If `body` throws (MissingRecords included) nothing has happened. `argument`
   * is handed on to `body`, which then need not be recreated for each put.
   */
  transact<T, A>(body: (txn: WriteTransaction, argument: A) => T, argument: A): Transacted<T>;
  transact<T>(body: (txn: WriteTransaction) => T): Transacted<T>;
  /**
   * The same for a body that pauses. While it does, loading, trimming and checkpoints are not
   * allowed, nor another transaction.
   */
  transactInSteps<T>(body: (txn: WriteTransaction) => Steps<T>): Steps<Transacted<T>>;
  /**
   * Moves the compaction point (the caller has checked the revision); `compactStep` frees the
   * space.
   */
  compact(revision: Revision): void;
  /** Continues at a later revision, compacted there. May throw MissingRecords, changing nothing. */
  skipTo(revision: Revision): Commit;
  /**
   * One bounded chunk of background compaction; false when nothing can be done now: all is done, or
   * (`compactionPending`) the next checkpoint must be written first. May throw MissingRecords.
   */
  compactStep(): boolean;
  /** Whether space below the compacted revision remains to be freed. */
  readonly compactionPending: boolean;
  /** Whether writes should wait for `compactStep`, since they come faster than it frees space. */
  readonly isCompactionBehind: boolean;
  /** Installs records loaded for MissingRecords. */
  load(records: readonly LoadedRecord[]): void;
  /**
   * The same where the store continues while records are read: to be called before that. What was
   * rewritten meanwhile is not taken.
   */
  beginLoad(): PendingLoad;
  /**
   * History since the last checkpoint, the store's own meta, and (as the budget and volume policy
   * say) dirty pages. The caller adds its own meta and writes all of it as ONE batch, then calls
   * `checkpointDone`. At most one is out at a time.
   */
  checkpoint(): Checkpoint;
  checkpointDone(): void;
  /**
   * Bytes of changes not yet handed to a checkpoint; the caller's cue to start one. Many if the
   * last one has left pages to the next. Infinity while `isFullOfChanges`.
   */
  readonly pendingBytes: number;
  /** Whether changed pages or new history take so much memory that a checkpoint must come first. */
  readonly isFullOfChanges: boolean;
  /** From now on every checkpoint takes a share of the dirty pages along, whatever the policy. */
  writeBack(): void;
  /** Whether no page is dirty: a start from the last checkpoint would have nothing to redo. */
  readonly isWrittenBack: boolean;
  /**
   * Drops clean cached records beyond the memory budget, those not touched lately first. Called
   * between batches and after reads that had to load. `budgetBytes` is that of the configuration
   * unless told.
   */
  trim(budgetBytes?: number): void;
  /** Begins HashKV of the pairs up to `revision`, which the caller has checked (not 0). */
  beginHash(revision: Revision): HashWalk;
  /**
   * The same for a store that does not change meanwhile. It reads the index in order, instead of
   * searching it for each event.
   */
  beginCopyHash(revision: Revision): HashWalk;
  /**
   * Begins to read everything that compaction has not freed or will not free, for a backup. The
   * store must not change meanwhile: open one on a pinned view of the engine.
   */
  beginExport(): HistoryExport;
  /** Whether a record is a page or block of this store that nothing refers to. */
  isOrphan(key: Uint8Array): boolean;
  /** Keys that exist now. */
  readonly keyCount: number;
  /** Bytes of keys and values put, and versions freed by compaction, since the store was opened. */
  readonly putBytes: number;
  readonly compactedVersions: number;
  /** Bytes that history not compacted and index take, roughly (Status.dbSizeInUse). */
  readonly sizeInUseBytes: number;
  /** What compaction has marked as dead since the store was opened, and blocks still hold. */
  readonly unsweptBytes: number;
  /** Bytes of memory held now for pages, directory and blocks, roughly. */
  readonly memoryBytes: number;
}

export interface ValueTransaction extends WriteTransaction, ValueReader {
  /**
   * No key begins with `prefix`, and none ever has. Those that are written now enter the index
   * together, in the data store; until the transaction ends only `meta` and the methods of
   * ValueReader find them.
   */
  expectNewKeys(prefix: Uint8Array): void;
}

/** A store whose latest values can also be read by rank and backwards. */
export interface ValueStore extends Store, ValueReader {
  transact<T, A>(body: (txn: ValueTransaction, argument: A) => T, argument: A): Transacted<T>;
  transact<T>(body: (txn: ValueTransaction) => T): Transacted<T>;
  transactInSteps<T>(body: (txn: ValueTransaction) => Steps<T>): Steps<Transacted<T>>;
  /**
   * While `work` runs, the methods of ValueReader, `meta` and the writes of single keys ask
   * `source` for what they miss, and continue. That holds inside of transactions too.
   */
  withSource<T>(source: RecordSource, work: () => T): T;
  /**
   * Instead of `trim`, for a caller that will read the same again: of blocks beyond half of the
   * budget only the pairs stay that were read. Each small value would else hold a whole block in
   * memory.
   */
  condense(): void;
  pin(): PinnedReader;
  /** As for `beginExport`, the store must not change meanwhile. */
  beginValueExport(): ValueExport;
  /**
   * Bytes of the pairs that exist now and of their index: a deletion lowers it at once. Only in the
   * data store.
   */
  readonly liveBytes: number;
  /** The part of that in the keys below `key`. May throw MissingRecords. */
  liveBytesBelow(key: Uint8Array): number;
}

/**
 * A hash in progress: etcd's HashKV, which is equal on all members that hold the same pairs. If
 * compaction moves meanwhile it starts again at the new compacted revision; if that has passed the
 * revision, `step` throws QuorateError "compacted".
 */
export interface HashWalk {
  /** One bounded chunk; false when done. May throw MissingRecords. */
  step(): boolean;
  /** Right once `step` has returned false. */
  readonly hash: number;
  readonly eventCount: number;
  readonly compactedRevision: Revision;
}
