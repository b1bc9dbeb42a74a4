// Combines the stores of a member: etcd's keys, and the data of the other protocols. They share the
// engine, each checkpoint, and the memory for caches.

import type { MigratingStore } from "../../state/apply/index.ts";
import type { Store } from "../../state/mvcc/contract.ts";
import { isDataRecord } from "../../state/mvcc/index.ts";
import type { LoadedRecord, PagedStore, PendingLoad } from "../../state/paging/contract.ts";
import { isStoreKey } from "../../state/records/index.ts";
import type { BatchOperation } from "../../storage/engine/engine.ts";

export class Stores {
  readonly #main: Store;
  readonly #data: MigratingStore;
  readonly #memoryBudgetBytes: number;
  /** Those that the checkpoint in progress is of. */
  #writing: readonly PagedStore[] = [];
  #hasMainSteps = false;

  constructor(main: Store, data: MigratingStore, memoryBudgetBytes: number) {
    this.#main = main;
    this.#data = data;
    this.#memoryBudgetBytes = memoryBudgetBytes;
  }

  load(records: readonly LoadedRecord[]): void {
    const pending = this.beginLoad();
    try {
      pending.install(records);
    } finally {
      pending.end();
    }
  }

  beginLoad(): PendingLoad {
    const main = this.#main.beginLoad();
    const data = this.#data.records.beginLoad();
    const history = this.#data.readHistory?.beginLoad();
    const loadOf = ({ key }: LoadedRecord): PendingLoad | undefined =>
      isStoreKey(key) ? data : isDataRecord(key) ? history : main;
    return {
      install: (records) => Map.groupBy(records, loadOf).forEach((own, load) => load?.install(own)),
      end: () => {
        main.end();
        history?.end();
      },
    };
  }

  /** What all have to write, at one point of the log. One that was never used leaves no trace. */
  checkpoint(): readonly BatchOperation[] {
    const history = this.#usedHistory;
    this.#writing = [this.#main, this.#data.records, ...(history === undefined ? [] : [history])];
    const operations = this.#writing.flatMap((store) => store.checkpoint().operations);
    return [...operations, ...this.#data.collectDirty()];
  }

  checkpointDone(): void {
    this.#writing.forEach((store) => store.checkpointDone());
  }

  /**
   * The cue to start a checkpoint. Changes of the data store count only once they are many: each
   * page is written whole, so it should gather as many as it can.
   */
  get pendingBytes(): number {
    const { records, history } = this.#data;
    const dataBytes = records.isCheckpointDue
      ? Number.POSITIVE_INFINITY
      : Number(records.hasChanges);
    return this.#main.pendingBytes + dataBytes + (history?.pendingBytes ?? 0);
  }

  get isFullOfChanges(): boolean {
    const { records, history } = this.#data;
    return (
      this.#main.isFullOfChanges || records.isFullOfChanges || history?.isFullOfChanges === true
    );
  }

  writeBack(): void {
    this.#main.writeBack();
    this.#data.history?.writeBack();
  }

  get isWrittenBack(): boolean {
    return this.#main.isWrittenBack && this.#usedHistory?.isWrittenBack !== false;
  }

  get #usedHistory(): Store | undefined {
    const { history } = this.#data;
    return history?.revision === 1 ? undefined : history;
  }

  trim(extraBytes = 0): void {
    const { records, readHistory: history } = this.#data;
    const total = this.#memoryBudgetBytes + extraBytes;
    this.#main.trim(budgetBeside(records.memoryBytes + (history?.memoryBytes ?? 0), total));
    const dataBytes = budgetBeside(this.#main.memoryBytes, total);
    history?.trim(budgetBeside(records.memoryBytes, dataBytes));
    records.trim(budgetBeside(history?.memoryBytes ?? 0, dataBytes));
  }

  compactStep(): boolean {
    this.#hasMainSteps = this.#main.compactStep();
    return this.#data.history?.compactStep() === true || this.#hasMainSteps;
  }

  /** Whether the last `compactStep` has left steps for etcd's keys. */
  get hasMainSteps(): boolean {
    return this.#hasMainSteps;
  }

  get compactionPending(): boolean {
    return this.#main.compactionPending || this.#data.history?.compactionPending === true;
  }

  get isCompactionBehind(): boolean {
    return this.#main.isCompactionBehind || this.#data.history?.isCompactionBehind === true;
  }

  get sizeInUseBytes(): number {
    const { records, readHistory } = this.#data;
    return this.#main.sizeInUseBytes + records.sizeInUseBytes + (readHistory?.sizeInUseBytes ?? 0);
  }

  get unsweptBytes(): number {
    return this.#main.unsweptBytes + (this.#data.history?.unsweptBytes ?? 0);
  }
}

/** Each of two stores may use what the other one leaves, and has half of the budget for itself. */
export function budgetBeside(otherBytes: number, totalBytes: number): number {
  return Math.max(totalBytes / 2, totalBytes - otherBytes);
}
