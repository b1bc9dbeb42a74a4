// Loads records from the engine into the stores of one state.
//
// A call to the engine costs several times as much as one record in it. So while some calls are in
// flight, small loads are batched into the next one, as in group commit. A record that several of
// them miss is read once. That also leaves threads of the pool to the log, however many read.

import { Fifo } from "../../base/index.ts";
import type { PendingLoad } from "../../state/paging/contract.ts";
import { type MissingRecords, nameOfRecord } from "../../state/paging/index.ts";
import type { EngineReader } from "../../storage/engine/engine.ts";
import type { Stores } from "../apply/stores.ts";
import type { WorkingSet } from "./working-sets.ts";

/** Shared batches in flight: the results of one are used while the other is read. */
const sharedBatchesMax = 2;
/** A batch with this many records takes no further loads: all of them wait for the last record. */
const sharedRecordsMax = 128;

interface LoadedRecord {
  readonly key: Uint8Array;
  value: Uint8Array | undefined;
  readonly isExact: boolean;
}

class Batch {
  /** By their names. */
  readonly records = new Map<string, LoadedRecord>();
  /** Begun when the first record was missed: what is rewritten from then on may come as it was. */
  readonly pending: PendingLoad;
  readonly isExact: boolean;
  /** Resolves when the records are in the stores. */
  readonly installed: Promise<void>;
  settle: (done: Promise<void>) => void = () => undefined;

  constructor(pending: PendingLoad, isExact: boolean) {
    this.pending = pending;
    this.isExact = isExact;
    this.installed = new Promise((resolve) => {
      this.settle = resolve;
    });
  }
}

export interface LoaderHooks {
  /** Resolves when the stores may be changed; undefined when they may now. */
  paused(): Promise<void> | undefined;
  onRead(recordCount: number): void;
}

export class RecordLoader {
  readonly #stores: Pick<Stores, "beginLoad">;
  readonly #reader: Pick<EngineReader, "getMany">;
  readonly #hooks: LoaderHooks;
  readonly #waiting = new Fifo<Batch>();
  /** The last of those that wait. */
  #open: Batch | undefined;
  #sharedBatches = 0;
  readonly #reads = new Set<Promise<unknown>>();
  #isRetired = false;

  constructor(
    stores: Pick<Stores, "beginLoad">,
    reader: Pick<EngineReader, "getMany">,
    hooks: LoaderHooks,
  ) {
    this.#stores = stores;
    this.#reader = reader;
    this.#hooks = hooks;
  }

  /** The oldest read that the engine has not answered. */
  get pendingRead(): Promise<unknown> | undefined {
    return this.#reads.values().next().value;
  }

  /** Must be called in the tick in which the records were missed. */
  async load(missing: MissingRecords, mayShare: boolean, workingSet?: WorkingSet): Promise<void> {
    const isShared = mayShare && !missing.isRepeated;
    const batch = isShared ? this.#openBatch() : this.#newBatch(missing.isRepeated);
    const own = new Map<string, LoadedRecord>();
    for (const key of missing.keys) {
      const name = nameOfRecord(key);
      const record = batch.records.get(name) ?? { key, value: undefined, isExact: batch.isExact };
      batch.records.set(name, record);
      own.set(name, record);
    }
    if (isShared) {
      this.#startWaiting();
    } else {
      batch.settle(this.#fetch(batch, false));
    }
    await batch.installed;
    if (!this.#isRetired) {
      workingSet?.note(own);
    }
  }

  /** Resolves when the engine has answered all that was asked for so far. */
  async drain(): Promise<void> {
    while (this.#reads.size > 0) {
      await Promise.allSettled(this.#reads);
    }
  }

  /** The state was replaced: nothing more is read or installed. */
  retire(): void {
    this.#isRetired = true;
  }

  #newBatch(isExact: boolean): Batch {
    return new Batch(this.#stores.beginLoad(), isExact);
  }

  #openBatch(): Batch {
    if (this.#open === undefined || this.#open.records.size >= sharedRecordsMax) {
      this.#open = this.#newBatch(false);
      this.#waiting.push(this.#open);
    }
    return this.#open;
  }

  #startWaiting(): void {
    while (this.#sharedBatches < sharedBatchesMax && this.#waiting.length > 0) {
      const batch = this.#waiting.shift() as Batch;
      this.#open = batch === this.#open ? undefined : this.#open;
      batch.settle(this.#fetch(batch, true));
    }
  }

  async #fetch(batch: Batch, isShared: boolean): Promise<void> {
    const records = [...batch.records.values()];
    try {
      if (!this.#isRetired) {
        await this.#read(records, batch.isExact, isShared);
      }
      for (let paused = this.#hooks.paused(); paused; paused = this.#hooks.paused()) {
        await paused;
      }
      if (!this.#isRetired) {
        batch.pending.install(records);
      }
    } finally {
      batch.pending.end();
    }
  }

  async #read(records: LoadedRecord[], isExact: boolean, isShared: boolean): Promise<void> {
    this.#hooks.onRead(records.length);
    const keys = records.map(({ key }) => key);
    const reading = this.#reader.getMany(keys, { isExact });
    this.#reads.add(reading);
    this.#sharedBatches += isShared ? 1 : 0;
    try {
      const values = await reading;
      records.forEach((record, at) => {
        record.value = values[at];
      });
    } finally {
      this.#reads.delete(reading);
      this.#sharedBatches -= isShared ? 1 : 0;
      this.#startWaiting();
    }
  }
}
