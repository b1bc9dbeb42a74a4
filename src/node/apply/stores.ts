// Combines the two stores of a member: etcd's keys, and the data of the other protocols. They share
// the engine, each checkpoint, and the memory for caches.

import type { BatchOperation } from "../../storage/engine/engine.ts";
import type { PendingLoad, Store, ValueStore } from "../../state/mvcc/contract.ts";
import { isDataRecord } from "../../state/mvcc/index.ts";

type Records = Parameters<PendingLoad["install"]>[0];

export class Stores {
  readonly #main: Store;
  readonly #data: ValueStore;
  readonly #memoryBudgetBytes: number;
  /** Whether the checkpoint in progress has something of the data store. */
  #hasData = false;
  #hasMainSteps = false;

  constructor(main: Store, data: ValueStore, memoryBudgetBytes: number) {
    this.#main = main;
    this.#data = data;
    this.#memoryBudgetBytes = memoryBudgetBytes;
  }

  load(records: Records): void {
    split(records, this.#main, this.#data, (store, own) => store.load(own));
  }

  beginLoad(): PendingLoad {
    const main = this.#main.beginLoad();
    const data = this.#data.beginLoad();
    return {
      install: (records) => split(records, main, data, (load, own) => load.install(own)),
      end: () => {
        main.end();
        data.end();
      },
    };
  }

  /**
   * What both have to write, at one point of the log. A data store that was never used leaves no
   * trace.
   */
  checkpoint(): readonly BatchOperation[] {
    this.#hasData = this.#isDataUsed;
    const { operations } = this.#main.checkpoint();
    return this.#hasData ? [...operations, ...this.#data.checkpoint().operations] : operations;
  }

  checkpointDone(): void {
    this.#main.checkpointDone();
    if (this.#hasData) {
      this.#data.checkpointDone();
    }
  }

  get pendingBytes(): number {
    return this.#main.pendingBytes + this.#data.pendingBytes;
  }

  get isFullOfChanges(): boolean {
    return this.#main.isFullOfChanges || this.#data.isFullOfChanges;
  }

  writeBack(): void {
    this.#main.writeBack();
    this.#data.writeBack();
  }

  get isWrittenBack(): boolean {
    return this.#main.isWrittenBack && (!this.#isDataUsed || this.#data.isWrittenBack);
  }

  get #isDataUsed(): boolean {
    return this.#data.revision > 1;
  }

  trim(extraBytes = 0): void {
    const total = this.#memoryBudgetBytes + extraBytes;
    this.#main.trim(budgetBeside(this.#data, total));
    this.#data.trim(budgetBeside(this.#main, total));
  }

  compactStep(): boolean {
    this.#hasMainSteps = this.#main.compactStep();
    return this.#data.compactStep() || this.#hasMainSteps;
  }

  /** Whether the last `compactStep` has left steps for etcd's keys. */
  get hasMainSteps(): boolean {
    return this.#hasMainSteps;
  }

  get compactionPending(): boolean {
    return this.#main.compactionPending || this.#data.compactionPending;
  }

  get isCompactionBehind(): boolean {
    return this.#main.isCompactionBehind || this.#data.isCompactionBehind;
  }

  get sizeInUseBytes(): number {
    return this.#main.sizeInUseBytes + this.#data.sizeInUseBytes;
  }

  get unsweptBytes(): number {
    return this.#main.unsweptBytes + this.#data.unsweptBytes;
  }
}

/** Each store may use what the other one leaves, and has half of the budget for itself. */
export function budgetBeside(other: Store, totalBytes: number): number {
  return Math.max(totalBytes / 2, totalBytes - other.memoryBytes);
}

/** Gives each store its own of the records. */
function split<T>(records: Records, main: T, data: T, give: (to: T, own: Records) => void): void {
  const ofData = records.filter(({ key }) => isDataRecord(key));
  if (ofData.length === 0) {
    give(main, records);
    return;
  }
  give(data, ofData);
  if (ofData.length < records.length) {
    give(
      main,
      records.filter(({ key }) => !isDataRecord(key)),
    );
  }
}
