// Reads a LevelDB store: rows as stored, and rows with their values, which may be in the value
// log.

import type { Level } from "level";
import {
  CorruptionError,
  StorageError,
  bytesToHex,
  compareBytes,
  offHeap,
  successor,
} from "../../base/index.ts";
import { errorCode } from "../durable-files.ts";
import type { EngineReader, ReadOptions, Row, ScanRange } from "./engine.ts";
import { checkLoggedValue, openStored, reservedFrom } from "./engine-records.ts";
import type { CheckedPointer } from "./engine-records.ts";
import type { ValueLog } from "./value-log.ts";

/** Keys that are worth a task of the pool, and tasks for one caller: the log needs some, too. */
const keysTogether = 32;
const lookupsMax = 4;
/** Keys that share an iterator, and the rows that it may pass for each. */
const runKeysMax = 64;
const rowsForKeyMax = 8;
const scanChunkRows = 1000;
const scanChunkBytes = 256 * 1024;

export type Database = Level<Uint8Array, Uint8Array>;
export type Snapshot = ReturnType<Database["snapshot"]>;
export type StoredRow = readonly [key: Uint8Array, stored: Uint8Array];
type Found = Uint8Array | CheckedPointer;

/** What a view reads. */
export interface ViewPoint {
  readonly snapshot: Snapshot;
  /** Of the value log, when the snapshot was taken. */
  readonly lastFile: number;
}

/** A row names a file that the value log does not have: damage, unless nothing needs the row. */
export class DanglingRowError extends CorruptionError {
  readonly key: Uint8Array;

  constructor(key: Uint8Array, file: number) {
    super(
      `the value of key ${bytesToHex(key)} is in value file ${file}, which the store does not have`,
    );
    this.key = key;
  }
}

export class LevelReader implements EngineReader {
  readonly #database: Database;
  readonly #values: ValueLog;
  readonly #snapshot: Snapshot | undefined;
  readonly #lastFile: number | undefined;
  readonly #check: () => void;

  /** `check` throws when the store must not be used. */
  constructor(
    database: Database,
    values: ValueLog,
    point: ViewPoint | undefined,
    check: () => void,
  ) {
    this.#database = database;
    this.#values = values;
    this.#snapshot = point?.snapshot;
    this.#lastFile = point?.lastFile;
    this.#check = check;
  }

  async getMany(
    wanted: readonly Uint8Array[],
    { isExact = false }: ReadOptions = {},
  ): Promise<(Uint8Array | undefined)[]> {
    this.#check();
    const keys = wanted.map(offHeap);
    const release = this.#values.hold(this.#lastFile);
    try {
      const stored = isExact
        ? await readNewest(this.#database, keys, this.#snapshot)
        : await this.#getStored(keys);
      const found = stored.map((bytes, i) =>
        bytes === undefined ? undefined : openStored(keys[i] as Uint8Array, bytes),
      );
      if (!isExact && found.some(this.#isGone)) {
        return await this.getMany(keys, { isExact: true });
      }
      return await loadValues(this.#values, keys, found);
    } catch (error) {
      throw levelFailure(`reading the store in ${this.#database.location}`, error);
    } finally {
      release();
    }
  }

  getManySync(
    keys: readonly Uint8Array[],
    scratch?: Uint8Array,
  ): (Uint8Array | undefined)[] | undefined {
    this.#check();
    try {
      const found = keys.map((key) => {
        // Without options `level` takes a shorter way.
        const stored =
          this.#snapshot === undefined
            ? this.#database.getSync(key)
            : this.#database.getSync(key, { snapshot: this.#snapshot });
        return stored && openStored(key, stored);
      });
      const loaded = this.#values.readSync(found.filter(isPointer), scratch);
      return loaded && withValues(keys, found, loaded);
    } catch (error) {
      throw levelFailure(`reading the store in ${this.#database.location}`, error);
    }
  }

  /** Whether LevelDB has found an earlier version of a row, whose value is gone. */
  readonly #isGone = (found: Found | undefined): boolean =>
    isPointer(found) && !this.#values.has(found.file);

  /** One task of the thread pool looks up its keys one after the other, so many are shared out. */
  async #getStored(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const share = Math.max(keysTogether, Math.ceil(keys.length / lookupsMax));
    const lookups: Promise<(Uint8Array | undefined)[]>[] = [];
    for (let from = 0; from < keys.length; from += share) {
      const some = keys.slice(from, from + share);
      lookups.push(this.#database.getMany(some, { snapshot: this.#snapshot }));
    }
    return (await Promise.all(lookups)).flat();
  }

  async *scan(range: ScanRange): AsyncIterable<readonly Row[]> {
    this.#check();
    const end = range.to ?? reservedFrom;
    const release = this.#values.hold(this.#lastFile);
    try {
      for await (const stored of scanStored(this.#database, this.#snapshot, {
        ...range,
        to: end,
      })) {
        for (const { keys, found } of inPieces(stored, range.chunkBytesMax ?? scanChunkBytes)) {
          const values = await loadValues(this.#values, keys, found);
          yield keys.map((key, i) => [key, values[i] as Uint8Array]);
          this.#check();
        }
      }
    } finally {
      release();
    }
  }
}

/**
 * What is stored under `keys`, as written last. LevelDB 1.20 keeps both versions of a row that was
 * changed while somebody reads, and may merge a table with the newer one into a deeper level alone
 * (github.com/google/leveldb/issues/320). Its `get` then finds the older one until that is merged,
 * too. An iterator orders the versions by their age, wherever they lie.
 */
export async function readNewest(
  database: Database,
  keys: readonly Uint8Array[],
  snapshot?: Snapshot,
): Promise<(Uint8Array | undefined)[]> {
  const found = keys.map((): Uint8Array | undefined => undefined);
  const sorted = [...keys.entries()].sort(([, a], [, b]) => compareBytes(a, b));
  let next = 0;
  const readOn = async (): Promise<void> => {
    while (next < sorted.length) {
      const run = sorted.slice(next, next + runKeysMax);
      next += run.length;
      if (!(await scanRun(database, snapshot, run, found))) {
        for (const wanted of run.filter(([index]) => found[index] === undefined)) {
          await scanRun(database, snapshot, [wanted], found);
        }
      }
    }
  };
  await Promise.all(Array.from({ length: lookupsMax }, readOn));
  return found;
}

type Wanted = readonly [index: number, key: Uint8Array];

/**
 * Looks for sorted keys with one iterator, since each takes two event loop ticks. False if
 * too many other rows lie between them. No key is known to be absent then: LevelDB skips what is
 * damaged, and tells of it only at the end of the range.
 */
async function scanRun(
  database: Database,
  snapshot: Snapshot | undefined,
  run: readonly Wanted[],
  found: (Uint8Array | undefined)[],
): Promise<boolean> {
  const [[, from], [, last]] = [run[0], run.at(-1)] as [Wanted, Wanted];
  const limit = run.length * rowsForKeyMax;
  let rowCount = 0;
  let at = 0;
  for await (const rows of scanStored(database, snapshot, { from, to: successor(last), limit })) {
    rowCount += rows.length;
    for (const [rowKey, stored] of rows) {
      for (; at < run.length; at++) {
        const [index, key] = run[at] as Wanted;
        const order = compareBytes(key, rowKey);
        if (order > 0) {
          break;
        }
        found[index] = order === 0 ? stored : undefined;
      }
    }
  }
  return rowCount < limit;
}

/** Rows as they are stored, the engine's own among them. */
export async function* scanStored(
  database: Database,
  snapshot: Snapshot | undefined,
  range: ScanRange,
  chunkBytes: number = scanChunkBytes,
): AsyncGenerator<readonly StoredRow[]> {
  const iterator = database.iterator({
    gte: range.from,
    ...(range.to === undefined ? {} : { lt: range.to }),
    reverse: range.reverse ?? false,
    limit: range.limit ?? -1,
    highWaterMarkBytes: chunkBytes,
    snapshot,
  });
  try {
    for (;;) {
      const rows = await iterator.nextv(scanChunkRows);
      if (rows.length === 0) {
        return;
      }
      yield rows;
    }
  } catch (error) {
    const from = bytesToHex(range.from);
    throw levelFailure(`scanning the store in ${database.location} from key ${from}`, error);
  } finally {
    await iterator.close();
  }
}

interface Piece {
  readonly keys: Uint8Array[];
  readonly found: Found[];
}

/** Parts of `stored` whose values are not too much at once. */
export function* inPieces(stored: readonly StoredRow[], bytesMax: number): Generator<Piece> {
  let piece: Piece = { keys: [], found: [] };
  let bytes = 0;
  for (const [key, value] of stored) {
    const found = openStored(key, value);
    if (bytes > 0 && bytes + found.length > bytesMax) {
      yield piece;
      piece = { keys: [], found: [] };
      bytes = 0;
    }
    piece.keys.push(key);
    piece.found.push(found);
    bytes += found.length;
  }
  yield piece;
}

/** Values as they were put: brings those that lie in the value log. Throws CorruptionError. */
export async function loadValues<None extends undefined>(
  log: ValueLog,
  keys: readonly Uint8Array[],
  found: readonly (Found | None)[],
): Promise<(Uint8Array | None)[]> {
  const pointers = found.filter(isPointer);
  const dangling = pointers.find(({ file }) => !log.has(file));
  if (dangling !== undefined) {
    throw new DanglingRowError(keys[found.indexOf(dangling)] as Uint8Array, dangling.file);
  }
  return withValues(keys, found, pointers.length === 0 ? [] : await log.read(pointers));
}

/** `loaded` has a value for each pointer among `found`. Throws CorruptionError. */
function withValues<None extends undefined>(
  keys: readonly Uint8Array[],
  found: readonly (Found | None)[],
  loaded: readonly Uint8Array[],
): (Uint8Array | None)[] {
  let next = 0;
  return found.map((one, i) => {
    if (!isPointer(one)) {
      return one;
    }
    const value = loaded[next++] as Uint8Array;
    checkLoggedValue(keys[i] as Uint8Array, one, value);
    return value;
  });
}

export function isPointer(found: Found | undefined): found is CheckedPointer {
  return found !== undefined && !(found instanceof Uint8Array);
}

/** Also for writes: LevelDB fails them once a background compaction has met a damaged block. */
export function levelFailure(what: string, error: unknown): StorageError {
  if (error instanceof StorageError) {
    return error;
  }
  const text = error instanceof Error ? error.message : String(error);
  // "Invalid argument" is LevelDB's word for a place beyond the end of a table.
  const isCorrupt =
    errorCode(error) === "LEVEL_CORRUPTION" || /corruption|: Invalid argument$/i.test(text);
  const Kind = isCorrupt ? CorruptionError : StorageError;
  return new Kind(`${what}: ${text}`, { cause: error });
}
