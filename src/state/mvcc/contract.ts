// The interface of the MVCC store for the rest of the system.
//
// The store is synchronous and never calls the engine that holds its records. An operation that
// needs a record which is not in memory throws MissingRecords. The caller loads these records,
// passes them to `load`, and runs the operation again; the first attempt has changed nothing.
// Callers load in advance what a batch of commands needs, so this is rare.
//
// A transaction that deletes many keys pauses several times. Until it ends, reads and background
// work throw MissingRecords without keys. They should wait for its end and run again.

import type { LeaseId, Revision, Steps } from "../../base/index.ts";
import type { PagedStore, RecordSource } from "../paging/contract.ts";
import type { DataReader, PinnedReader } from "../records/contract.ts";
import type { HistoryExport } from "./backup/export-contract.ts";

export type * from "./backup/export-contract.ts";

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
  /** When a key that does not exist was deleted; undefined once that is compacted. */
  deletedAt(key: Uint8Array): Revision | undefined;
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

/** A checkpoint has all new history, and dirty pages as the budget and volume policy say. */
export interface Store extends StoreReader, PagedStore {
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
  /**
   * Bytes of changes not yet handed to a checkpoint; the caller's cue to start one. Many if the
   * last one has left pages to the next. Infinity while `isFullOfChanges`.
   */
  readonly pendingBytes: number;
  /** From now on every checkpoint takes a share of the dirty pages along, whatever the policy. */
  writeBack(): void;
  /** Whether no page is dirty: a start from the last checkpoint would have nothing to redo. */
  readonly isWrittenBack: boolean;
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
  /** What compaction has marked as dead since the store was opened, and blocks still hold. */
  readonly unsweptBytes: number;
}

export type ValueTransaction = WriteTransaction & DataReader;

/** A store whose latest values can also be read by rank and backwards: the data store of 0.2. */
export interface ValueStore extends Store, DataReader {
  transact<T, A>(body: (txn: ValueTransaction, argument: A) => T, argument: A): Transacted<T>;
  transact<T>(body: (txn: ValueTransaction) => T): Transacted<T>;
  transactInSteps<T>(body: (txn: ValueTransaction) => Steps<T>): Steps<Transacted<T>>;
  /**
   * While `work` runs, the methods of DataReader, `meta` and the writes of single keys ask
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
  readonly isPinned: boolean;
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
