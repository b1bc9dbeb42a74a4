// Loads records synchronously in the middle of an execution (docs/architecture/storage.md).
//
// A read from the system's cache takes less than a trip through the thread pool and a second
// execution. So the data store gets what it misses at once while reads are that quick. Once they
// wait for the disk, they go to the pool for a while, where many wait together.
//
// A dry run cannot tell what depends on a record that is missing, or on the command's own writes.
// Such a command would start again for each record, at a cost that grows with the square of their
// number. So one that has started again several times gets what it misses at once, however slow the
// disk, for a limited time.

import type { Clock } from "../../base/index.ts";
import type { LoadedRecord, RecordSource } from "../../state/paging/contract.ts";
import { nameOfRecord } from "../../state/paging/index.ts";
import type { EngineReader } from "../../storage/engine/engine.ts";
import type { WorkingSet } from "./working-sets.ts";
import type { DataStore } from "../../state/records/contract.ts";

/** Enough for most: a group and its page, a page of the block tree and its block. */
const plainRoundsMax = 4;
/**
 * For all of them in one tick of the event loop. An execution may block for as long again as its
 * last one took: then no more time goes into repeating it than into loading.
 */
const tickBudgetMs = 100;
/** Read without a look at the clock. */
const recordsAtOnce = 32;
/** What a record may take on average to count as quick, and how much all may take beyond that. */
const quickMs = 0.12;
const lateMsMax = 10;
/** In one tick, since the caches are trimmed only after it. */
const quickBytesMax = 8 * 1024 * 1024;
/** One read counts for no more: the thread may just have lost its processor. */
const lateReadMsMax = 2;
/** Then the pool reads for so many times as long as the last read took, within these bounds. */
const pauseFactor = 100;
const pauseMsMin = 200;
const pauseMsMax = 10_000;

export interface BlockingLoadHooks {
  onRead(recordCount: number): void;
  /** Called after each tick of the event loop in which something was loaded. */
  afterLoads(): void;
  /** Called after the execution in which a read has failed. */
  onFatal(error: unknown): void;
}

export class BlockingLoads {
  readonly #store: Pick<DataStore, "withSource">;
  readonly #reader: Pick<EngineReader, "getManySync">;
  readonly #clock: Pick<Clock, "monotonicMs" | "soon">;
  readonly #hooks: BlockingLoadHooks;
  /** Undefined until something is loaded in this tick. */
  #spentMs: number | undefined;
  #failure: { readonly error: unknown } | undefined;
  #isReported = false;
  #tickBytes = 0;
  #lateMs = 0;
  #slowUntilMs = 0;

  constructor(
    store: Pick<DataStore, "withSource">,
    reader: Pick<EngineReader, "getManySync">,
    clock: Pick<Clock, "monotonicMs" | "soon">,
    hooks: BlockingLoadHooks,
  ) {
    this.#store = store;
    this.#reader = reader;
    this.#clock = clock;
    this.#hooks = hooks;
  }

  /** The usual source of the data store. */
  readonly whileQuick: RecordSource = ({ keys }, scratch) => {
    const spentMs = this.#spentMs ?? 0;
    const isSlow = this.#slowUntilMs > 0 && this.#clock.monotonicMs() < this.#slowUntilMs;
    if (isSlow || this.#tickBytes > quickBytesMax) {
      return undefined;
    }
    const records = this.#load(keys, tickBudgetMs, undefined, scratch);
    this.#noteDuration((this.#spentMs ?? 0) - spentMs, records);
    return records.length === 0 ? undefined : records;
  };

  #noteDuration(elapsedMs: number, records: readonly LoadedRecord[]): void {
    // A large value takes as long wherever it is read.
    const sizeBytes = records.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
    this.#tickBytes += sizeBytes;
    const allowedMs = quickMs * (records.length + sizeBytes / 32_768);
    this.#lateMs = Math.max(0, this.#lateMs + Math.min(lateReadMsMax, elapsedMs - allowedMs));
    this.#slowUntilMs = 0;
    if (this.#lateMs > lateMsMax) {
      const pauseMs = Math.min(pauseMsMax, Math.max(pauseMsMin, pauseFactor * elapsedMs));
      this.#slowUntilMs = this.#clock.monotonicMs() + pauseMs;
      this.#lateMs = 0;
    }
  }

  /** Executes the read or command of `workingSet` again. `onWork` is called after each load. */
  run<T>(workingSet: WorkingSet, execute: () => T, onWork?: () => void): T {
    if (++workingSet.rounds < plainRoundsMax || this.#failure !== undefined) {
      return execute();
    }
    const busyMs = (): number => this.#clock.monotonicMs() - (this.#spentMs ?? 0);
    const beganMs = busyMs();
    const source: RecordSource = ({ keys, isRepeated }) => {
      const records = isRepeated
        ? []
        : this.#load(keys, tickBudgetMs + workingSet.executionMs, onWork);
      workingSet.note(new Map(records.map((record) => [nameOfRecord(record.key), record])));
      return records.length === 0 ? undefined : records;
    };
    try {
      return this.#store.withSource(source, execute);
    } finally {
      workingSet.executionMs = busyMs() - beganMs;
      this.#reportFailure();
    }
  }

  /** The first of the records, as many as there is time for. */
  #load(
    keys: readonly Uint8Array[],
    msMax: number,
    onWork?: () => void,
    scratch?: Uint8Array,
  ): LoadedRecord[] {
    const records: LoadedRecord[] = [];
    while (records.length < keys.length && (this.#spentMs ?? 0) < msMax) {
      const some = keys.slice(records.length, records.length + recordsAtOnce);
      const values = this.#read(some, scratch);
      if (values === undefined) {
        break;
      }
      some.forEach((key, at) => records.push({ key, value: values[at] }));
      onWork?.();
    }
    return records;
  }

  #read(keys: readonly Uint8Array[], scratch?: Uint8Array): (Uint8Array | undefined)[] | undefined {
    if (this.#spentMs === undefined) {
      this.#clock.soon(() => {
        this.#spentMs = undefined;
        this.#tickBytes = 0;
        this.#hooks.afterLoads();
      });
    }
    const beganMs = this.#clock.monotonicMs();
    try {
      const values =
        this.#failure === undefined ? this.#reader.getManySync?.(keys, scratch) : undefined;
      this.#hooks.onRead(values?.length ?? 0);
      return values;
    } catch (error) {
      this.#failure = { error };
      this.#clock.soon(() => this.#reportFailure());
      return undefined;
    } finally {
      this.#spentMs = (this.#spentMs ?? 0) + this.#clock.monotonicMs() - beganMs;
    }
  }

  #reportFailure(): void {
    if (this.#failure !== undefined && !this.#isReported) {
      this.#isReported = true;
      this.#hooks.onFatal(this.#failure.error);
    }
  }
}
