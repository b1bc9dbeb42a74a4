// A transaction for dry runs. It writes nothing, continues where records are not in memory, and
// notes which ones. So everything that a command needs is found in one run and loaded together.

import { assert } from "../../base/index.ts";
import type { LeaseId, Revision } from "../../base/index.ts";
import type {
  Commit,
  Deletion,
  KeyMeta,
  KeyRange,
  PairTest,
  Presence,
  RangeQuery,
  RangeResult,
  ReadAhead,
  RowVisitor,
  SearchQuery,
  SearchResult,
  StoredKeyValue,
  StoreReader,
  ValueReader,
  ValueRow,
} from "../mvcc/contract.ts";
import { MissingRecords, nameOfRecord } from "../mvcc/index.ts";
import type { DryRunTransaction } from "./definition.ts";

const noPairs: RangeResult = { kvs: [], more: false, count: 0 };
const noMatches: SearchResult = {
  ranks: [],
  keys: [],
  rowCount: 0,
  valueBytes: 0,
  pausedAt: undefined,
};

/** Beyond these a dry run ends by an error, so it must run in `tryOut`. */
export interface DryRunLimits {
  readonly missesMax: number;
  readonly missingBytesMax: number;
  /** Rows of one range, once something was missed. It is listed no further, without an error. */
  readonly rowsMax: number;
}

const noLimits: DryRunLimits = {
  missesMax: Number.POSITIVE_INFINITY,
  missingBytesMax: Number.POSITIVE_INFINITY,
  rowsMax: Number.POSITIVE_INFINITY,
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

/** Writes in one dry run. An operation that waits to see its own writes would never end. */
const writesMax = 10_000;

/** What is not in memory looks as if it did not exist. */
export class RecordingTransaction implements DryRunTransaction {
  onWork: DryRunTransaction["onWork"];
  readonly #store: StoreReader;
  readonly #values: ValueReader;
  readonly #missing = new Map<string, Uint8Array>();
  readonly #limits: DryRunLimits;
  #misses = 0;
  #missingBytes = 0;
  #writes = 0;
  /** Rows and keys listed so far. */
  #listed = 0;

  /** `values` is the data store, which `store` may be too. */
  constructor(store: StoreReader, values: ValueReader, limits: DryRunLimits = noLimits) {
    this.#store = store;
    this.#values = values;
    this.#limits = limits;
  }

  /** Each of them once. */
  get missing(): readonly Uint8Array[] {
    return [...this.#missing.values()];
  }

  /** What they take at least. */
  get missingBytes(): number {
    return this.#missingBytes;
  }

  get revision(): Revision {
    return this.#store.revision;
  }

  get compactedRevision(): Revision {
    return this.#store.compactedRevision;
  }

  range(query: RangeQuery): RangeResult {
    return this.#try(() => this.#store.range(query), noPairs);
  }

  rangeSizeBytes(range: KeyRange, keysMax: number, bytesMax: number): number {
    return this.#try(() => this.#store.rangeSizeBytes(range, keysMax, bytesMax), 0);
  }

  everyPair(keys: KeyRange, wantsValues: boolean, test: PairTest): boolean | undefined {
    return this.#try(() => this.#store.everyPair(keys, wantsValues, test), undefined);
  }

  meta(key: Uint8Array): KeyMeta | undefined {
    return this.#try(() => this.#store.meta(key), undefined);
  }

  get(key: Uint8Array): StoredKeyValue | undefined {
    return this.#try(() => this.#store.get(key), undefined);
  }

  at(revision: Revision, sub: number): StoredKeyValue | undefined {
    return this.#try(() => this.#store.at(revision, sub), undefined);
  }

  leaseKeys(lease: LeaseId, limit?: number): Uint8Array[] {
    return this.#try(() => this.#store.leaseKeys(lease, limit), []);
  }

  hasLeaseKey(lease: LeaseId, begin: Uint8Array, end: Uint8Array | undefined): boolean {
    return this.#try(() => this.#store.hasLeaseKey(lease, begin, end), false);
  }

  events(from: Revision, to: Revision, maxEvents: number, firstSub?: number): Commit[] {
    return this.#try(() => this.#store.events(from, to, maxEvents, firstSub), []);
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
      () => this.#values.visit?.(start, end, count, isReverse, wantsValues, visitor),
      undefined,
    );
  }

  #bounded(limit: number): number {
    return this.#misses === 0 ? limit : Math.min(limit, this.#limits.rowsMax);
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

  put(key: Uint8Array): KeyMeta | undefined {
    this.#countWrite();
    return this.meta(key);
  }

  delete(key: Uint8Array, wantPrevious: boolean): Deletion {
    this.#countWrite();
    const pair = wantPrevious ? this.get(key) : undefined;
    const exists = pair !== undefined || this.meta(key) !== undefined;
    return { deleted: exists ? 1 : 0, previous: pair === undefined ? [] : [pair] };
  }

  #countWrite(): void {
    this.#writes++;
    assert(this.#writes <= writesMax, "a dryRun run without end");
  }

  #try<T>(read: () => T, otherwise: T): T {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof MissingRecords)) {
        throw error;
      }
      const { size } = this.#missing;
      error.keys.forEach((key) => this.#missing.set(nameOfRecord(key), key));
      this.#missingBytes += this.#missing.size > size ? error.sizeBytes : 0;
      const { missesMax, missingBytesMax } = this.#limits;
      const goesOn = ++this.#misses <= missesMax && this.#missingBytes <= missingBytesMax;
      assert(goesOn, "a dryRun run that misses too much");
      return otherwise;
    }
  }
}

/** A read that names this many records was of a long range, and finds what it misses by itself. */
export const namedTogetherMin = 256;

/**
 * Runs `read` on the data store. What it misses, it throws together: reads that look up many keys
 * one by one are not repeated for each of them.
 */
export function readTogether<T>(
  data: StoreReader & ValueReader,
  read: (data: StoreReader & ValueReader) => T,
): T {
  return readTogetherFrom(data, data, read);
}

/** The same on `values`, which may be a pinned revision of the store. */
export function readTogetherFrom<T, Values extends ValueReader>(
  data: StoreReader,
  values: Values,
  read: (values: Values | RecordingTransaction) => T,
): T {
  try {
    return read(values);
  } catch (error) {
    if (!(error instanceof MissingRecords) || error.keys.length >= namedTogetherMin) {
      throw error;
    }
    const dryRun = new RecordingTransaction(data, values, readDryRunLimits);
    tryOut(() => read(dryRun));
    const sizeBytes = Math.max(error.sizeBytes, dryRun.missingBytes);
    throw new MissingRecords([...error.keys, ...dryRun.missing], error.isRepeated, sizeBytes);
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
