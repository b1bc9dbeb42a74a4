// The transaction that operations on the data store get. It remembers what the store has thrown,
// and bounds what one part of an operation may do: until it ends, the member does nothing else.

import type {
  Presence,
  ReadAhead,
  RowVisitor,
  SearchQuery,
  SearchResult,
  ValueRow,
} from "../records/contract.ts";
import { TooMuchWork } from "../keyspace/index.ts";
import type { DataTransaction } from "./operation.ts";

/** Records that one part of an operation may read, unless it has its own limit: about a second. */
export const usualRecordsMax = 600_000;
/** And several parts together, before it yields: a millisecond or two. */
const togetherRecordsMax = 2_000;
/** And in one entry of the log, before other entries are applied: some twenty milliseconds. */
const entryRecordsMax = 24_000;
/** A record that is written takes as long as so many that are read. */
const readsPerWrite = 2;
/**
 * A little more than a command may read (keyspace/work.ts). It counts values as it uses them, and
 * would have all of a collection loaded before it is refused.
 */
const readAheadBytesMax = 450_000_000;

export class GuardedTransaction implements DataTransaction {
  readonly onWork: DataTransaction["onWork"];
  readonly #inner: DataTransaction;
  readonly recordsMax: number;
  #allowed: number;
  #left: number;
  /** Of the parts before this one. */
  #spent = 0;
  #unreportedRecords = 0;
  #thrown: unknown;
  #readAhead: ReadAhead | undefined;

  constructor(inner: DataTransaction, recordsMax: number, onWork = inner.onWork) {
    this.recordsMax = this.#allowed = this.#left = recordsMax;
    this.onWork = onWork;
    this.#inner = inner;
  }

  /** The first error of the store, even if the operation has caught it; undefined for none. */
  get thrown(): unknown {
    return this.#thrown;
  }

  /**
   * Must be called in the end: the operation may have caught an error that this member alone has.
   */
  throwIfFailed(): void {
    if (this.#thrown !== undefined) {
      throw this.#thrown as Error;
    }
  }

  /**
   * What follows has the whole bound for itself, or a low one if it `isBrief`. Returns whether the
   * parts before it have left time for more.
   */
  beginPart(isBrief = false): boolean {
    this.#spent += this.#allowed - this.#left;
    this.#allowed = isBrief ? entryRecordsMax : this.recordsMax;
    this.#left = this.#allowed;
    return this.#spent < this.recordsMax / 2;
  }

  /** Whether it should yield before the next part. */
  get isLong(): boolean {
    return this.#spent + this.#allowed - this.#left >= togetherRecordsMax;
  }

  /** Whether other entries of the log should be applied first. */
  get isVeryLong(): boolean {
    return this.#spent + this.#allowed - this.#left >= entryRecordsMax;
  }

  #spend(records: number): void {
    this.#left -= records;
    if (this.#left < 0) {
      throw new TooMuchWork("an operation reads or writes too many records");
    }
    this.#unreportedRecords += records;
    if (this.#unreportedRecords >= togetherRecordsMax) {
      this.#unreportedRecords = 0;
      this.onWork?.();
    }
  }

  /** To be thrown on: an error of the store. */
  #noted(error: unknown): unknown {
    this.#thrown ??= error;
    return error;
  }

  expendReads(reads: number): void {
    this.#spend(reads);
  }

  expect(reads: number, writes: number): void {
    if (reads + readsPerWrite * writes > this.#left) {
      throw new TooMuchWork("an operation would read or write too many records");
    }
  }

  expectCopy(start: Uint8Array, end: Uint8Array, unwritten: number): void {
    const count = this.#countUnbound(start, end);
    this.expect(count, Math.max(0, count - unwritten));
  }

  /** Counts first what may be beyond the bound. */
  #expectRows(start: Uint8Array, end: Uint8Array, limit: number): void {
    if (limit >= this.#left) {
      this.expect(1 + Math.min(limit, this.#countUnbound(start, end)), 0);
    }
  }

  #list<T>(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    call: (inner: DataTransaction) => readonly T[],
  ): readonly T[] {
    this.#expectRows(start, end, limit);
    let list: readonly T[];
    try {
      list = call(this.#inner);
    } catch (error) {
      throw this.#noted(error);
    }
    this.#spend(1 + list.length);
    return list;
  }

  value(key: Uint8Array, isCounted = false): Uint8Array | undefined {
    this.#spend(isCounted ? 0 : 1);
    try {
      return this.#inner.value(key);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  presence(key: Uint8Array): Presence {
    this.#spend(1);
    let presence: Presence;
    try {
      presence = this.#inner.presence(key);
    } catch (error) {
      throw this.#noted(error);
    }
    if (presence instanceof Uint8Array || typeof presence === "number") {
      // The value counts even where it need not be read, as it did in earlier versions.
      this.#spend(1);
    }
    return presence;
  }

  isUnchangedSince(key: Uint8Array, revision: number): boolean {
    this.#spend(1);
    try {
      return this.#inner.isUnchangedSince(key, revision);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  revisionOf(key: Uint8Array): number {
    this.#spend(1);
    try {
      return this.#inner.revisionOf(key);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  count(start: Uint8Array, end: Uint8Array): number {
    this.#spend(1);
    return this.#countUnbound(start, end);
  }

  #countUnbound(start: Uint8Array, end: Uint8Array): number {
    try {
      return this.#inner.count(start, end);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  keyAt(start: Uint8Array, end: Uint8Array, rank: number): Uint8Array | undefined {
    this.#spend(1);
    try {
      return this.#inner.keyAt(start, end, rank);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  rows(start: Uint8Array, end: Uint8Array, limit: number, isReverse: boolean): readonly ValueRow[] {
    this.#readAhead ??= { bytesLeft: readAheadBytesMax, noteError: (error) => this.#noted(error) };
    return this.#list(start, end, limit, (inner) =>
      inner.rows(start, end, limit, isReverse, this.#readAhead),
    );
  }

  keys(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    bytesMax?: number,
  ): readonly Uint8Array[] {
    return this.#list(start, end, limit, (inner) =>
      inner.keys(start, end, limit, isReverse, bytesMax),
    );
  }

  search(query: SearchQuery): SearchResult {
    let result: SearchResult;
    try {
      result = this.#inner.search({ ...query, limit: Math.min(query.limit, this.#left) });
    } catch (error) {
      throw this.#noted(error);
    }
    // Throws if the bound has cut it short.
    this.#spend(1 + result.rowCount);
    return result;
  }

  visit(...query: Parameters<DataTransaction["visit"]>): void {
    const [start, end, limit, isReverse, wantsValues, visitor] = query;
    this.#expectRows(start, end, limit);
    let rowCount = 0;
    let isInVisitor = false;
    const show: RowVisitor = (key, keyStart, keyEnd, value, valueStart, valueEnd) => {
      rowCount++;
      isInVisitor = true;
      visitor(key, keyStart, keyEnd, value, valueStart, valueEnd);
      isInVisitor = false;
    };
    try {
      this.#inner.visit(start, end, limit, isReverse, wantsValues, show);
    } catch (error) {
      // The visitor belongs to the operation. As an error of the store it would stop all members.
      throw isInVisitor ? error : this.#noted(error);
    }
    this.#spend(1 + rowCount);
  }

  put(key: Uint8Array, value: Uint8Array): boolean {
    this.#spend(readsPerWrite);
    try {
      return this.#inner.put(key, value);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  delete(key: Uint8Array, isWatchable?: boolean): boolean {
    this.#spend(readsPerWrite);
    try {
      return this.#inner.delete(key, isWatchable);
    } catch (error) {
      throw this.#noted(error);
    }
  }
}
