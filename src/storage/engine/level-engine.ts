// The engine on LevelDB (engine.ts).
//
// Write buffer: most rows are small, but the pages of a store that fits into memory are among them.
// With random puts to a million keys, a put takes 7% more CPU time with LevelDB's default of 4 MiB
// than with 16 MiB, and 3% more with 8 (means of eight alternating rounds). Snappy costs nothing
// for incompressible data, and saves CPU time and two thirds of the size for JSON.
//
// Batches use LevelDB's chained form, which takes 0.5 us of the main thread for a small operation;
// the array form takes 2.5 us.
//
// History blocks and pages go to the value log (value-log.ts), and LevelDB stores their pointers.
// It would write the values themselves to its log, to a table, and again for each level that it
// merges. It also merges a table after every hundred reads that looked into it in vain, however
// full its level is. With pages in its tables, random reads made it write all of them again and
// again.

import { setImmediate } from "node:timers/promises";
import { Level } from "level";
import {
  CorruptionError,
  StorageError,
  adviceToRejoin,
  offHeap,
  totalLength,
  withAdvice,
} from "../../base/index.ts";
import { BatchLinks } from "./batch-links.ts";
import { checksum } from "../checksum.ts";
import { directorySizeBytes, errorCode } from "../durable-files.ts";
import type { BatchOperation, Engine, EngineView, ReadOptions, Row, ScanRange } from "./engine.ts";
import {
  assertKeyIsFree,
  checksumBytes,
  fileEndValue,
  fileKey,
  fileRange,
  hashBatch,
  journalRange,
  linkKey,
  linkRange,
  linkValue,
  openValue,
  readFileEnd,
  readLink,
  reservedFrom,
  sealPointer,
  sealValue,
} from "./engine-records.ts";
import { GuardedDeletions } from "./level-deletions.ts";
import { LevelLogs } from "./level-logs.ts";
import { LevelReader, levelFailure, readNewest, scanStored } from "./level-reader.ts";
import type { Database, StoredRow, ViewPoint } from "./level-reader.ts";
import { RowReclaimer } from "./level-reclaim.ts";
import { levelFiles } from "../needed-files.ts";
import { ReclaimPace } from "./reclaim-pace.ts";
import { ValueCopier } from "./value-copier.ts";
import { ValueLog } from "./value-log.ts";
import type { ValueLogOptions } from "./value-log.ts";
import { reclaimValues } from "./value-reclaim.ts";

const writeBufferBytes = 16 * 1024 * 1024;
/**
 * LevelDB maps the files of open tables, and what was read of them counts as this process's: 64
 * tables are the least that it takes, beside ten files of other kinds. With tables of 2 MiB a store
 * of 4 GB had 80 MiB mapped, with tables of 8 MiB 120; writing takes the same.
 */
const tableFileBytes = 2 * 1024 * 1024;
const openFilesMax = 74;
/** What an engine takes in memory: two write buffers, its cache, and what it maps of tables. */
export const engineMemoryBytes: number = 2 * writeBufferBytes + 64 * 1024 * 1024;
/** LevelDB keeps up to two write buffers in log files; twice that, for batches that overshoot. */
const linkedBytes = 4 * writeBufferBytes;
const sizeAgeMsMax = 2000;
/** Smaller values stay in LevelDB, whose row for a pointer has 24 bytes. */
const placedBytesMin = 256;
/** Rows that a pass looks at in one event loop tick, of which a busy member has few. */
const countedBytesMax = 2 * 1024 * 1024;
/** A large batch is filled in slices of some milliseconds. */
const operationsAtOnce = 1024;
const allRows: ScanRange = { from: new Uint8Array(0), to: reservedFrom };

type Batch = ReturnType<Database["batch"]>;

/** The store is open already, here or in another process. */
export class StoreLockedError extends StorageError {
  override name = "StoreLockedError";
}

/** Makes an engine in `directory`, which must be absent or empty, and opens it. */
export async function createLevelEngine(
  directory: string,
  options?: ValueLogOptions,
): Promise<Engine> {
  const database = await openDatabase(directory, true);
  const values = new ValueLog(directory, options);
  const engine = new LevelEngine(
    database,
    new BatchLinks(linkedBytes),
    values,
    new GuardedDeletions(database),
  );
  await engine.write([], { sync: true });
  await engine.measure();
  return engine;
}

/**
 * Opens the engine in `directory`. Throws CorruptionError when LevelDB finds its files damaged or
 * missing, or when batches are missing from their middle; then nothing in it can be trusted.
 */
export async function openLevelEngine(
  directory: string,
  options: ValueLogOptions = {},
): Promise<Engine> {
  return (await openLevel(directory, options)).engine;
}

/** An open store and what is under it. */
export interface OpenLevel {
  readonly database: Database;
  readonly values: ValueLog;
  readonly engine: Engine;
}

/** As `openLevelEngine`; of a shadow no file of the value log is changed. */
export async function openLevel(directory: string, options: ValueLogOptions): Promise<OpenLevel> {
  const database = await openDatabase(directory, false);
  try {
    const links = new BatchLinks(linkedBytes);
    const deletions = new GuardedDeletions(database);
    const found = (await ownRows(database, linkRange)).map(([key, stored]) =>
      readLink(key, openValue(key, stored)),
    );
    deletions.load(await ownRows(database, journalRange), found.at(-1)?.number);
    for (const link of found.filter(({ number }) => !deletions.isUnsettled(linkKey(number)))) {
      links.verify(link);
    }
    links.verified();
    await deletions.write(database.batch(), links.lastNumber);
    const ends = (await ownRows(database, fileRange)).map(([key, stored]) =>
      readFileEnd(key, openValue(key, stored)),
    );
    const values = await ValueLog.open(directory, new Map(ends), options);
    const engine = new LevelEngine(database, links, values, deletions);
    await engine.measure();
    return { database, values, engine };
  } catch (error) {
    await database.close();
    const where = `the store in ${directory} cannot be trusted`;
    throw error instanceof CorruptionError
      ? new CorruptionError(`${where}: ${error.message}. ${adviceToRejoin}`, { cause: error })
      : withAdvice(levelFailure(where, error));
  }
}

async function ownRows(database: Database, range: ScanRange): Promise<StoredRow[]> {
  const all: StoredRow[] = [];
  for await (const rows of scanStored(database, undefined, range)) {
    all.push(...rows);
  }
  return all;
}

async function openDatabase(directory: string, isNew: boolean): Promise<Database> {
  const database: Database = new Level(directory, {
    keyEncoding: "view",
    valueEncoding: "view",
    createIfMissing: isNew,
    errorIfExists: isNew,
    writeBufferSize: writeBufferBytes,
    maxFileSize: tableFileBytes,
    maxOpenFiles: openFilesMax,
  });
  try {
    await database.open();
  } catch (error) {
    const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
    if (errorCode(cause) === "LEVEL_LOCKED") {
      throw new StoreLockedError(`the store in ${directory} is in use`, { cause });
    }
    const failure = levelFailure(`opening the store in ${directory}`, cause);
    throw isNew || !isDecay(failure)
      ? failure
      : new CorruptionError(`${failure.message}. ${adviceToRejoin}`, { cause: failure });
  }
  return database;
}

/** Files that were there and are missing now count as damaged. */
function isDecay(failure: StorageError): boolean {
  return failure instanceof CorruptionError || /no such file|does not exist/i.test(failure.message);
}

class LevelEngine implements Engine {
  readonly #database: Database;
  readonly #links: BatchLinks;
  readonly #deletions: GuardedDeletions;
  readonly #logs: LevelLogs;
  readonly #values: ValueLog;
  readonly #reader: LevelReader;
  /** Ends with the write under way or the last one; never rejects. */
  #last: Promise<void> = Promise.resolve();
  #failure: StorageError | undefined;
  /** Where values are sealed, one after the other. */
  #scratch = new Uint8Array(64 * 1024);
  #sizeBytes = 0;
  #measuredAtMs = 0;
  #measuring: Promise<void> | undefined;
  #reclaiming: Promise<number> | undefined;
  readonly #rows: RowReclaimer;
  readonly #copier: ValueCopier;
  readonly #pace = new ReclaimPace();
  readonly #views = new Set<ViewPoint>();

  constructor(
    database: Database,
    links: BatchLinks,
    values: ValueLog,
    deletions: GuardedDeletions,
  ) {
    this.#deletions = deletions;
    this.#database = database;
    this.#links = links;
    this.#logs = new LevelLogs(database);
    this.#values = values;
    this.#reader = new LevelReader(database, values, undefined, () => this.#checkUsable());
    this.#copier = new ValueCopier({
      database,
      values,
      alone: (work) => this.#alone(work),
      write: (batch) => this.#write(batch, false),
    });
    this.#rows = new RowReclaimer({
      database,
      touch: (keys) => this.#alone(() => this.#touch(keys)),
      merging: (merge) => this.#merging(merge),
      isHeld: () => this.#views.size > 0,
      valueBytes: () => values.sizeBytes,
      isStopped: () => this.#isStopped(),
    });
  }

  getMany(keys: readonly Uint8Array[], options?: ReadOptions): Promise<(Uint8Array | undefined)[]> {
    return this.#deletions.lookUp(this.#reader.getMany(keys, options));
  }

  getManySync(
    keys: readonly Uint8Array[],
    scratch?: Uint8Array,
  ): (Uint8Array | undefined)[] | undefined {
    return this.#reader.getManySync(keys, scratch);
  }

  scan(range: ScanRange): AsyncIterable<readonly Row[]> {
    return this.#holding(this.#reader.scan(range));
  }

  async *#holding<T>(scan: AsyncIterable<T>): AsyncIterable<T> {
    const release = this.#deletions.hold();
    try {
      yield* scan;
    } finally {
      release();
    }
  }

  async #merging(merge: () => Promise<void>): Promise<void> {
    const release = this.#deletions.hold();
    // The batch under way may be about to settle its deletions.
    await this.#last;
    await merge().finally(release);
  }

  write(batch: readonly BatchOperation[], options: { readonly sync: boolean }): Promise<void> {
    const write = (): Promise<void> => this.#alone(() => this.#write(batch, options.sync));
    const logged = batch.filter(goesToValueLog).map(({ value }) => value);
    return this.#pace.before(totalLength(logged))?.then(write) ?? write();
  }

  /** Does one thing that writes after the other; the first failure is the last. */
  async #alone(work: () => Promise<void>): Promise<void> {
    const before = this.#last;
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    this.#last = ended;
    await before;
    try {
      this.#checkUsable();
      await work();
    } catch (error) {
      this.#failure ??= levelFailure(`writing to the store in ${this.#database.location}`, error);
      throw this.#failure;
    } finally {
      end();
    }
  }

  view(): EngineView {
    this.#checkUsable();
    const point = { snapshot: this.#database.snapshot(), lastFile: this.#values.lastFile };
    const release = this.#values.hold(point.lastFile);
    const releaseDeletions = this.#deletions.hold();
    this.#views.add(point);
    const reader = new LevelReader(this.#database, this.#values, point, () => this.#checkUsable());
    return {
      getMany: (keys, options) => reader.getMany(keys, options),
      scan: (range) => reader.scan(range),
      close: async () => {
        release();
        await point.snapshot.close();
        releaseDeletions();
        this.#views.delete(point);
      },
    };
  }

  async neededFiles(): Promise<readonly string[]> {
    return [...(await levelFiles(this.#database)), ...this.#values.paths];
  }

  sizeBytes(): number {
    if (performance.now() - this.#measuredAtMs > sizeAgeMsMax) {
      // A failure to look leaves the figure as it was; writing will meet the cause.
      this.measure().catch(() => undefined);
    }
    return this.#sizeBytes;
  }

  measure(): Promise<void> {
    this.#measuring ??= directorySizeBytes(this.#database.location)
      .then((size) => {
        this.#sizeBytes = size;
      })
      .finally(() => {
        this.#measuredAtMs = performance.now();
        this.#measuring = undefined;
      });
    return this.#measuring;
  }

  reclaim(isPressing: () => boolean = () => false, keptBytes = 0): Promise<number> {
    this.#checkUsable();
    this.#reclaiming ??= this.#reclaim(isPressing, keptBytes).finally(() => {
      this.#reclaiming = undefined;
    });
    return this.#reclaiming;
  }

  async #reclaim(isPressing: () => boolean, keptBytes: number): Promise<number> {
    const valueBytes = this.#values.sizeBytes;
    let wonBytes: number;
    try {
      const reclaimed = await reclaimValues({
        files: () => this.#values.files,
        fileBytes: () => this.#values.fileBytes,
        endFile: () => this.#alone(async () => this.#values.endFile()),
        rows: () => this.#holding(scanStored(this.#database, undefined, allRows, countedBytesMax)),
        beginScans: () => this.#copier.begin(),
        rewrite: (rows) => this.#copier.copy(rows),
        forget: (files) => this.#forget(files),
        isHeld: (file) => [...this.#views].some(({ lastFile }) => file <= lastFile),
        isStopped: () => this.#isStopped(),
        isPressing,
        pace: this.#pace,
        keptBytes,
      });
      wonBytes = reclaimed.wonBytes;
      if (!this.#isStopped()) {
        const writtenBytes = this.#values.sizeBytes + wonBytes - valueBytes;
        wonBytes += await this.#rows.reclaim(reclaimed.rowBytes, writtenBytes);
      }
    } catch (error) {
      throw levelFailure(`reclaiming space in ${this.#database.location}`, error);
    } finally {
      this.#copier.end();
    }
    await this.measure();
    return wonBytes;
  }

  async close(): Promise<void> {
    await this.#last;
    this.#failure ??= new StorageError("the store is closed");
    await this.#reclaiming?.catch(() => undefined);
    await this.#values.close();
    await this.#database.close();
  }

  #isStopped(): boolean {
    return this.#failure !== undefined;
  }

  #checkUsable(): void {
    if (this.#failure !== undefined) {
      throw this.#failure;
    }
  }

  async #write(operations: readonly BatchOperation[], sync: boolean): Promise<void> {
    const logged = operations.filter(goesToValueLog).map(({ value }) => value);
    const pointer = logged.length === 0 ? undefined : await this.#values.append(logged);
    let offset = pointer?.offset ?? 0;
    const batch = this.#database.batch();
    const checksums = new Uint32Array(operations.length);
    let sizeBytes = 0;
    for (const [i, operation] of operations.entries()) {
      if (i % operationsAtOnce === operationsAtOnce - 1) {
        await setImmediate();
      }
      const key = offHeap(operation.key);
      assertKeyIsFree(key);
      sizeBytes += key.length;
      const keySum = checksum(key);
      this.#copier.noteWrite(keySum);
      if (operation.kind === "delete") {
        checksums[i] = ~keySum;
        this.#deletions.delete(batch, key);
      } else if (pointer !== undefined && goesToValueLog(operation)) {
        const { value } = operation;
        const sum = checksum(value, keySum);
        const stored = sealPointer(key, { file: pointer.file, offset, length: value.length, sum });
        this.#deletions.put(batch, key, stored);
        checksums[i] = sum;
        offset += value.length;
        sizeBytes += stored.length;
      } else {
        checksums[i] = this.#put(batch, key, operation.value);
        sizeBytes += checksumBytes + operation.value.length;
      }
    }
    if (pointer !== undefined) {
      this.#put(batch, fileKey(pointer.file), fileEndValue(offset));
    }
    const hash = hashBatch(checksums, this.#links.lastHash);
    const { link, drop } = this.#links.next(hash, sizeBytes);
    this.#put(batch, linkKey(link.number), linkValue(link));
    for (const number of drop) {
      this.#deletions.delete(batch, linkKey(number));
    }
    await this.#commit(batch, sync, link.number);
    this.#links.written(link, drop.length, sync);
  }

  /** Writes rows as they are; where there is none, a deletion, which changes nothing either. */
  async #touch(keys: readonly Uint8Array[]): Promise<void> {
    const found = await readNewest(this.#database, keys);
    const batch = this.#database.batch();
    for (const [i, key] of keys.entries()) {
      const stored = found[i];
      if (stored === undefined) {
        this.#deletions.delete(batch, key);
      } else {
        this.#deletions.put(batch, key, stored);
      }
    }
    await this.#commit(batch, false);
  }

  /** Removes files that no row names any more. */
  async #forget(files: readonly number[]): Promise<void> {
    await this.#alone(() => {
      const batch = this.#database.batch();
      files.forEach((file) => this.#deletions.delete(batch, fileKey(file)));
      return this.#commit(batch, true);
    });
    await this.#values.remove(files);
  }

  async #commit(batch: Batch, sync: boolean, linkNumber = this.#links.lastNumber): Promise<void> {
    await this.#deletions.write(batch, linkNumber);
    await this.#logs.settle(sync);
  }

  /** Adds a sealed value to `batch`, which copies it at once; returns its checksum. */
  #put(batch: Batch, key: Uint8Array, value: Uint8Array): number {
    const sizeBytes = checksumBytes + value.length;
    if (this.#scratch.length < sizeBytes) {
      this.#scratch = new Uint8Array(2 * sizeBytes);
    }
    const sum = sealValue(key, value, this.#scratch);
    this.#deletions.put(batch, key, this.#scratch.subarray(0, sizeBytes));
    return sum;
  }
}

/** Whether a value goes to the value log. */
function goesToValueLog(
  operation: BatchOperation,
): operation is Extract<BatchOperation, { kind: "put" }> {
  return (
    operation.kind === "put" &&
    operation.isApart === true &&
    operation.value.length >= placedBytesMin
  );
}
