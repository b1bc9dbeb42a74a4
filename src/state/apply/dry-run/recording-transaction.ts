// A transaction for dry runs on the data store. It writes nothing, continues where records are not
// in memory, and notes which ones. So all that a command needs is found in one run.

import { assert } from "../../../base/index.ts";
import type {
  Presence,
  ReadAhead,
  RowVisitor,
  SearchQuery,
  SearchResult,
  DataReader,
  ValueRow,
} from "../../records/contract.ts";
import { MissingRecords } from "../../paging/index.ts";
import type { DataStore } from "../../records/contract.ts";
import { type DryRunLimits, Misses, noLimits } from "./misses.ts";
import type { DataTransaction } from "../operation.ts";

const noMatches: SearchResult = {
  ranks: [],
  keys: [],
  rowCount: 0,
  valueBytes: 0,
  pausedAt: undefined,
};

/**
 * For commands on the data store. Values that a dry run misses do not count as work, so it would
 * continue where the command itself is refused, and have all of them loaded.
 */
export const dataDryRunLimits: DryRunLimits = { ...noLimits, missingBytesMax: 128 * 1024 * 1024 };

/**
 * The dry run of a read ends there, also where the read waits for a key to appear. What is loaded
 * then takes the next dry run further. A collection whose size it has missed looks small, so it
 * would list at once what the read itself takes in steps.
 */
const readDryRunLimits: DryRunLimits = { ...dataDryRunLimits, missesMax: 4096, rowsMax: 8192 };

type SizedReader = DataReader & Partial<Pick<DataStore, "recordBytes">>;

/** Writes in one dry run. An operation that waits to see its own writes would never end. */
const writesMax = 10_000;

/** What is not in memory looks as if it did not exist. */
export class RecordingTransaction implements DataTransaction {
  onWork: DataTransaction["onWork"];
  readonly #values: SizedReader;
  readonly #misses: Misses;
  #writes = 0;
  /** Rows and keys listed so far. */
  #listed = 0;

  constructor(values: SizedReader, misses: Misses = new Misses()) {
    this.#values = values;
    this.#misses = misses;
  }

  get missingBytes(): number {
    return this.#misses.sizeBytes;
  }

  revisionOf(key: Uint8Array): number {
    return this.#try(() => this.#values.revisionOf(key), 0);
  }

  recordBytes(key: Uint8Array): number {
    return this.#try(() => this.#values.recordBytes?.(key) ?? 0, 0);
  }

  value(key: Uint8Array): Uint8Array | undefined {
    return this.#try(() => this.#values.value(key), undefined);
  }

  presence(key: Uint8Array): Presence {
    return this.#try(() => this.#values.presence(key), undefined);
  }

  isUnchangedSince(key: Uint8Array, revision: number): boolean {
    return this.#try(() => this.#values.isUnchangedSince(key, revision), true);
  }

  count(start: Uint8Array, end: Uint8Array): number {
    return this.#try(() => this.#values.count(start, end), 0);
  }

  keyAt(start: Uint8Array, end: Uint8Array, rank: number): Uint8Array | undefined {
    return this.#try(() => this.#values.keyAt(start, end, rank), undefined);
  }

  rows(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    readAhead?: ReadAhead,
  ): readonly ValueRow[] {
    return this.#list(limit, (count) => this.#values.rows(start, end, count, isReverse, readAhead));
  }

  keys(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    bytesMax?: number,
  ): readonly Uint8Array[] {
    return this.#list(limit, (count) => this.#values.keys(start, end, count, isReverse, bytesMax));
  }

  search(query: SearchQuery): SearchResult {
    return this.#try(() => this.#values.search(query), noMatches);
  }

  visit(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    wantsValues: boolean,
    visitor: RowVisitor,
  ): void {
    const count = this.#bounded(limit);
    this.#try(
      () => this.#values.visit(start, end, count, isReverse, wantsValues, visitor),
      undefined,
    );
  }

  #bounded(limit: number): number {
    return this.#misses.count === 0 ? limit : Math.min(limit, this.#misses.limits.rowsMax);
  }

  /**
   * A scan of a long range asks for one chunk after the other, and starts again when one was
   * missing. So as much as was listed before is prefetched: then the number of rounds grows with
   * the logarithm of the length.
   */
  #list<T>(limit: number, list: (count: number) => readonly T[]): readonly T[] {
    const found = this.#try(() => list(this.#bounded(limit)), undefined);
    if (found === undefined && this.#listed > limit) {
      this.#try(() => list(this.#listed), undefined);
    }
    this.#listed += found?.length ?? 0;
    return found ?? [];
  }

  put(key: Uint8Array): boolean {
    return !this.delete(key);
  }

  delete(key: Uint8Array): boolean {
    this.#countWrite();
    return this.revisionOf(key) !== 0;
  }

  #countWrite(): void {
    this.#writes++;
    assert(this.#writes <= writesMax, "a dryRun run without end");
  }

  #try<T>(read: () => T, otherwise: T): T {
    return this.#misses.try(read, otherwise);
  }
}

/** A read that names this many records was of a long range, and finds what it misses by itself. */
export const namedTogetherMin = 256;

/**
 * Runs `read` on the data store, or on a pinned revision of it. What it misses, it throws together:
 * reads that look up many keys one by one are not repeated for each of them.
 */
export function readTogether<T, Values extends DataReader>(
  values: Values,
  read: (values: Values | RecordingTransaction) => T,
): T {
  try {
    return read(values);
  } catch (error) {
    if (!(error instanceof MissingRecords) || error.keys.length >= namedTogetherMin) {
      throw error;
    }
    const misses = new Misses(readDryRunLimits);
    tryOut(() => read(new RecordingTransaction(values, misses)));
    const sizeBytes = Math.max(error.sizeBytes, misses.sizeBytes);
    throw new MissingRecords([...error.keys, ...misses.keys], error.isRepeated, sizeBytes);
  }
}

/** The dry run sees a state that never was. The execution fails too if the real one is wrong. */
export function tryOut(run: () => unknown): void {
  try {
    run();
  } catch {
    // See above.
  }
}
