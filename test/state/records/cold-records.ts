// A record store over a FakeEngine: loads what is missing, and counts it.

import { MigratingStore } from "../../../src/state/apply/index.ts";
import { MissingRecords } from "../../../src/state/paging/index.ts";
import type { PagedStore, RecordSource } from "../../../src/state/paging/contract.ts";
import {
  metaKeys,
  RecordStore,
  type RecordStoreConfig,
  retiredRange,
} from "../../../src/state/records/index.ts";
import { FakeEngine } from "../mvcc/support/fake-engine.ts";

const roundsMax = 10_000;

/** The data store of a member, in memory, with nothing in it. */
export function emptyDataStore(records: RecordStore = new RecordStore()): MigratingStore {
  return new MigratingStore(records, undefined, { value: 0 });
}

export class ColdRecords {
  readonly engine: FakeEngine;
  readonly #config: Partial<RecordStoreConfig>;
  store: RecordStore;
  loads = { blocks: 0, rounds: 0 };

  constructor(config: Partial<RecordStoreConfig> = {}, engine: FakeEngine = new FakeEngine()) {
    this.engine = engine;
    this.#config = config;
    this.store = this.#open();
  }

  /** Gives at once what is asked for. */
  readonly source: RecordSource = ({ keys }) =>
    keys.map((key) => ({ key, value: this.engine.get(key) }));

  reopen(): void {
    this.store = this.#open();
  }

  /** Writes a checkpoint and trims. */
  checkpoint(): void {
    this.engine.write(this.store.checkpoint().operations, 0, true);
    this.store.checkpointDone();
    this.store.trim();
  }

  attempt<T>(work: () => T, into: Pick<PagedStore, "load"> = this.store): T {
    for (let round = 0; round < roundsMax; round++) {
      try {
        return work();
      } catch (error) {
        if (!(error instanceof MissingRecords)) {
          throw error;
        }
        const isExact = error.isRepeated;
        this.loads.rounds++;
        this.loads.blocks += error.keys.length;
        into.load(error.keys.map((key) => ({ key, value: this.engine.get(key), isExact })));
      }
    }
    throw new Error("records keep missing");
  }

  /** What loading `work` causes. */
  loadsOf(work: () => unknown): ColdRecords["loads"] {
    this.loads = { blocks: 0, rounds: 0 };
    this.attempt(work);
    return this.loads;
  }

  #open(): RecordStore {
    const meta = metaKeys.map((key) => this.engine.get(key));
    const retired = this.engine.scanRange(retiredRange).map(([key]) => key);
    return new RecordStore(this.#config, { meta, retired });
  }
}
