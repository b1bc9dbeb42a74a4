// The data store of a member over a FakeEngine, before, during or after its migration.

import { release03Level } from "../../../src/base/index.ts";
import { Stores } from "../../../src/node/apply/stores.ts";
import { MigratingStore, migrationKey } from "../../../src/state/apply/index.ts";
import { dataRecords } from "../../../src/state/mvcc/index.ts";
import { metaKeys, type RecordStoreConfig } from "../../../src/state/records/index.ts";
import { ColdStore } from "../mvcc/support/cold-store.ts";
import { ColdRecords } from "../records/cold-records.ts";

export class ColdData {
  /** Below the newest one it is the history store that serves. */
  readonly level: { value: number };
  readonly #records: ColdRecords;
  readonly #pageBytesMax: number;
  store!: MigratingStore;
  stores!: Stores;

  constructor(config: Partial<RecordStoreConfig> = {}, level: number = release03Level) {
    this.level = { value: level };
    this.#records = new ColdRecords(config);
    this.#pageBytesMax = 2 * (config.pageBytesMax ?? 4096);
    this.reopen();
  }

  get engine(): ColdRecords["engine"] {
    return this.#records.engine;
  }

  get source(): ColdRecords["source"] {
    return this.#records.source;
  }

  reopen(): void {
    const { engine } = this;
    this.#records.reopen();
    const migration = engine.get(migrationKey);
    const sizes = {
      pageSizeBytesMax: this.#pageBytesMax,
      blockSizeBytesTarget: this.#pageBytesMax,
    };
    const history =
      engine.get(metaKeys[0]) !== undefined && migration === undefined
        ? undefined
        : new ColdStore({ ...sizes, records: dataRecords }, engine).store;
    this.store = new MigratingStore(this.#records.store, history, this.level, migration);
    this.stores = new Stores(new ColdStore().store, this.store, 256 * 1024 * 1024);
  }

  /** Writes everything. */
  checkpoint(): void {
    this.stores.writeBack();
    do {
      this.engine.write(this.stores.checkpoint(), 0, true);
      this.stores.checkpointDone();
    } while (!this.stores.isWrittenBack);
  }

  /** Drops from memory what it can. */
  forget(): void {
    this.store.records.trim(0);
    this.store.history?.trim(0);
  }

  attempt<T>(work: () => T): T {
    return this.#records.attempt(work, this.stores);
  }

  loadsOf(work: () => unknown): ColdRecords["loads"] {
    return this.#records.loadsOf(() => this.attempt(work));
  }
}
