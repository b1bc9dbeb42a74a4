// A store over a FakeEngine, for tests of single rules: loads what is missing, and counts it.

import { finish, noLease, utf8 } from "../../../../src/base/index.ts";
import type { Revision } from "../../../../src/base/index.ts";
import type { Commit, RangeQuery, Store, ValueStore } from "../../../../src/state/mvcc/contract.ts";
import { HistoryBlock } from "../../../../src/state/mvcc/history/history-block.ts";
import { Recovery, storeConfigDefault } from "../../../../src/state/mvcc/index.ts";
import { MissingRecords } from "../../../../src/state/paging/index.ts";
import type { StoreConfig } from "../../../../src/state/mvcc/index.ts";
import { parseRecordKey } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import { FakeEngine } from "./fake-engine.ts";
import { openAtOnce } from "./open.ts";

export interface Loads {
  group: number;
  page: number;
  block: number;
  rounds: number;
}

export const plainQuery: Omit<RangeQuery, "key" | "rangeEnd"> = {
  revision: 0,
  limit: 0,
  keysOnly: false,
  countOnly: false,
  sortTarget: "key",
  sortOrder: "none",
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};

export const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

/** Blocks given to a redo together. */
const redoRowsAtOnce = 20;

export class ColdStore {
  readonly engine: FakeEngine;
  readonly config: StoreConfig;
  readonly #roundsMax: number;
  store: ValueStore;
  loads: Loads = { group: 0, page: 0, block: 0, rounds: 0 };
  redoBytes = 0;
  redoEvents = 0;

  /** `roundsMax`: of loading, for one operation. */
  constructor(config: Partial<StoreConfig> = {}, engine = new FakeEngine(), roundsMax = 10_000) {
    this.engine = engine;
    this.#roundsMax = roundsMax;
    this.config = { ...storeConfigDefault, ...config };
    this.store = this.#open();
  }

  reopen(): void {
    this.store = this.#open();
  }

  put(key: string, value: string | Uint8Array, lease = noLease): Commit {
    const bytes = typeof value === "string" ? utf8(value) : value;
    const { commit } = this.attempt(() =>
      this.store.transact((txn) => txn.put(utf8(key), bytes, lease)),
    );
    return commit as Commit;
  }

  delete(key: string): void {
    this.attempt(() =>
      this.store.transact((txn) =>
        finish(txn.deleteRange({ key: utf8(key), rangeEnd: new Uint8Array(0) }, false)),
      ),
    );
  }

  /** Writes a checkpoint and trims. */
  checkpoint(): void {
    this.engine.write(this.store.checkpoint().operations, 0, true);
    this.store.checkpointDone();
    this.store.trim();
  }

  compactFully(revision: number): void {
    this.store.compact(revision as Revision);
    while (this.store.compactionPending || this.store.pendingBytes > 0) {
      while (this.attempt(() => this.store.compactStep())) {
        this.store.trim();
      }
      this.checkpoint();
    }
  }

  attempt<T>(work: () => T, into?: Pick<Store, "load">): T {
    for (let tries = 0; tries < this.#roundsMax; tries++) {
      try {
        return work();
      } catch (error) {
        if (!(error instanceof MissingRecords)) {
          throw error;
        }
        this.loads.rounds++;
        for (const key of error.keys) {
          const { kind } = parseRecordKey(key);
          if (kind !== "other" && kind !== "patch") {
            this.loads[kind]++;
          }
        }
        const target = into ?? this.store;
        target.load(error.keys.map((key) => ({ key, value: this.engine.get(key) })));
      }
    }
    throw new Error("records keep missing");
  }

  /** What loading `work` causes. */
  loadsOf(work: () => unknown): Loads {
    this.loads = { group: 0, page: 0, block: 0, rounds: 0 };
    this.attempt(work);
    return this.loads;
  }

  #open(): ValueStore {
    const { engine, config } = this;
    const attempt = this.attempt.bind(this);
    const store = openAtOnce({ engine, config, blocksAtOnce: redoRowsAtOnce, attempt });
    const range = new Recovery(config, engine.get(config.records.metaKey)).redoRange();
    this.redoBytes = 0;
    this.redoEvents = 0;
    for (const [, block] of engine.scanRange(range)) {
      this.redoBytes += block.length;
      this.redoEvents += HistoryBlock.parse(block, "block").count;
    }
    return store;
  }
}
