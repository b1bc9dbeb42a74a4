// The interface of the data store: an ordered map of records, with transactions and snapshots. Any
// call may throw MissingRecords (paging/index.ts).

import type { Revision } from "../../base/index.ts";
import type { RecordSource } from "../paging/contract.ts";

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

/** Ranges are [start, end). Values are views that stay good but must not be changed. */
export interface DataReader {
  /** In a dry run: what it has found missing so far, and will have loaded. */
  readonly missingBytes?: number;
  /** `isCounted`: where reads are counted, `presence` has counted this one. */
  value(key: Uint8Array, isCounted?: boolean): Uint8Array | undefined;
  /** Mostly reads no value that begins with a zero byte or a number. */
  presence(key: Uint8Array): Presence;
  /** The revision that wrote the record; 0 without one. */
  revisionOf(key: Uint8Array): number;
  /**
   * Whether the key was not written after `revision`. If it is gone, it must have been deleted as a
   * watchable one. False also when nobody knows that any more.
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
  /** Finds the rows that have a value. */
  search(query: SearchQuery): SearchResult;
  /**
   * Visits the rows without allocating anything for them: the cheapest way through very many.
   * Values are read if `wantsValues`. The visitor must not use the store.
   */
  visit(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    wantsValues: boolean,
    visitor: RowVisitor,
  ): void;
}

/**
 * A chunked read: between its steps the store may change. Whoever takes a step calls it until it
 * throws no MissingRecords, and then asks for the next. A call may be a dry run, with a reader of
 * its own. Undefined is a pause.
 */
export type ReadSteps<T> = Generator<((reader: DataReader) => void) | undefined, T, undefined>;

/** The arguments of `DataReader.visit`. */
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

export interface Difference {
  /** Written, created or deleted; in no order. */
  readonly keys: readonly Uint8Array[];
  /** Everything below it has been compared. */
  readonly end: Uint8Array;
}

/** Reads what was the latest when it was made. */
export interface PinnedReader extends DataReader {
  /** As `visit`, with memory and steps that are bounded however many rows there are. */
  visitInSteps(query: RowQuery, visitor: RowVisitor): ReadSteps<void>;
  /**
   * Compares with another pin from `start` on, for about one page. Undefined for a pin of another
   * store, and missing while the data of release 0.2 is migrated.
   */
  firstDifference?(other: PinnedReader, start: Uint8Array, end: Uint8Array): Difference | undefined;
  /** Must be called once, in the end. Until then what it sees stays on the disk. */
  release(): void;
}

/** Open only inside `DataStore.transact`. Reads see its own writes. */
export interface RecordTransaction extends DataReader {
  /** Returns whether the key is new. Bytes are copied. */
  put(key: Uint8Array, value: Uint8Array): boolean;
  /** Returns whether the key was there. `isWatchable`: see `isUnchangedSince`. */
  delete(key: Uint8Array, isWatchable?: boolean): boolean;
}

export interface DataStore extends DataReader {
  /** Rises by one with each transaction that writes; 1 before the first. */
  readonly revision: Revision;
  /** If `body` throws, MissingRecords included, nothing has happened. */
  transact<T>(body: (transaction: RecordTransaction) => T): T;
  pin(): PinnedReader;
  /** While `work` runs, `source` is asked for what is missing. */
  withSource<T>(source: RecordSource, work: () => T): T;
  readonly recordCount: number;
  /** What the records take: a deletion lowers it at once. */
  readonly liveBytes: number;
  /** The part of that in the keys which begin with a lower byte. */
  liveBytesBelow(firstByte: number): number;
  /** The part of it in one record. */
  recordBytes(key: Uint8Array): number;
}
