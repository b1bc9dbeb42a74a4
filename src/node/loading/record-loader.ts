// Loads records from the engine into the stores of one state.
//
// A trip to the engine costs several times as much as a record on it. So while some trips are under
// way, small loads share the next one, as writes share a write to the log. A record that several of
// them miss is read once. That also leaves threads of the pool to the log, however many read.

import { Fifo } from "../../base/index.ts";
import type { PendingLoad } from "../../state/mvcc/contract.ts";
import { type MissingRecords, nameOfRecord } from "../../state/mvcc/index.ts";
import type { EngineReader } from "../../storage/engine/engine.ts";
import type { Stores } from "../apply/stores.ts";
import type { WorkingSet } from "./working-sets.ts";

/** Shared trips at a time: the results of one are used while the other is under way. */
const sharedTripsMax = 2;
/** A trip with so many records takes no further loads: all of them wait for the last record. */
const sharedRecordsMax = 128;

interface LoadedRecord {
  readonly key: Uint8Array;
  value: Uint8Array | undefined;
}

class Trip {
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
  readonly #waiting = new Fifo<Trip>();
  /** The last of those that wait. */
  #open: Trip | undefined;
  #sharedTrips = 0;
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

  /** To be called in the turn in which the records were missed. */
  async load(missing: MissingRecords, mayShare: boolean, workingSet?: WorkingSet): Promise<void> {
    const isShared = mayShare && !missing.isRepeated;
    const trip = isShared ? this.#openTrip() : this.#newTrip(missing.isRepeated);
    const own = new Map<string, LoadedRecord>();
    for (const key of missing.keys) {
      const name = nameOfRecord(key);
      const record = trip.records.get(name) ?? { key, value: undefined };
      trip.records.set(name, record);
      own.set(name, record);
    }
    if (isShared) {
      this.#startWaiting();
    } else {
      trip.settle(this.#travel(trip, false));
    }
    await trip.installed;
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

  #newTrip(isExact: boolean): Trip {
    return new Trip(this.#stores.beginLoad(), isExact);
  }

  #openTrip(): Trip {
    if (this.#open === undefined || this.#open.records.size >= sharedRecordsMax) {
      this.#open = this.#newTrip(false);
      this.#waiting.push(this.#open);
    }
    return this.#open;
  }

  #startWaiting(): void {
    while (this.#sharedTrips < sharedTripsMax && this.#waiting.length > 0) {
      const trip = this.#waiting.shift() as Trip;
      this.#open = trip === this.#open ? undefined : this.#open;
      trip.settle(this.#travel(trip, true));
    }
  }

  async #travel(trip: Trip, isShared: boolean): Promise<void> {
    const records = [...trip.records.values()];
    try {
      if (!this.#isRetired) {
        await this.#read(records, trip.isExact, isShared);
      }
      for (let paused = this.#hooks.paused(); paused; paused = this.#hooks.paused()) {
        await paused;
      }
      if (!this.#isRetired) {
        trip.pending.install(records);
      }
    } finally {
      trip.pending.end();
    }
  }

  async #read(records: LoadedRecord[], isExact: boolean, isShared: boolean): Promise<void> {
    this.#hooks.onRead(records.length);
    const keys = records.map(({ key }) => key);
    const reading = this.#reader.getMany(keys, { isExact });
    this.#reads.add(reading);
    this.#sharedTrips += isShared ? 1 : 0;
    try {
      const values = await reading;
      records.forEach((record, at) => {
        record.value = values[at];
      });
    } finally {
      this.#reads.delete(reading);
      this.#sharedTrips -= isShared ? 1 : 0;
      this.#startWaiting();
    }
  }
}
