// Applies back-pressure to writes that outrun the removal of expired keys and of the elements of
// deleted ones.
//
// While something waits to be removed, what clients add is a debt, and what is removed pays it. The
// leader removes more at a time for it (removal-steps.ts). If that is not enough, each
// member pauses its clients' writes. Else a few keys could fill the quota.

import type { DataStoreResult } from "../../state/apply/index.ts";
import type { Clock } from "../../base/index.ts";
import type { DataStore } from "../../state/records/contract.ts";

/** This many bytes count as one more record. */
const recordBytes = 8 * 1024;
/** More is removed than added, so that a backlog ends. */
const addedWeight = 1.25;
/** What an entry with steps of the tables' jobs pays at least. */
const tableStepRecordsMin = 200;
/** Writes pause beyond this. */
export const debtRecordsMax = 8_000;
/** Then the debt is dropped: there may be no leader, or what is removed is on a slow disk. */
const pauseMsMax = 1_000;

export interface RemovalDebtHooks {
  pauseWrites(until: Promise<void>): void;
  onPaused(elapsedMs: number): void;
}

/**
 * An item that expires may leave more in its stream and history than it took. A step of the tables
 * pays all the same, or writes would stand still until the last item has expired.
 */
function changeByMaintenance(added: number, tableSteps: number): number {
  return tableSteps > 0 ? Math.min(added, -tableStepRecordsMin) : added;
}

export class RemovalDebt {
  records = 0;
  /** As of the last maintenance. */
  isRemovalDue = false;
  /** Whether the last command has added more than the whole debt may be. */
  isBurst = false;
  readonly #hooks: RemovalDebtHooks;
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  #storedRecords = 0;
  #endPause: (() => void) | undefined;

  constructor(hooks: RemovalDebtHooks, clock: Pick<Clock, "monotonicMs" | "after">) {
    this.#hooks = hooks;
    this.#clock = clock;
  }

  /** Takes each result in the order of the log, with the store as it has left it. */
  applied(result: DataStoreResult, store: Pick<DataStore, "recordCount" | "liveBytes">): void {
    const storedRecords = store.recordCount + store.liveBytes / recordBytes;
    const added = storedRecords - this.#storedRecords;
    this.#storedRecords = storedRecords;
    this.isBurst = added > debtRecordsMax;
    const isMaintenance = result.kind === "dataMaintenance";
    const wasDue = this.isRemovalDue;
    this.isRemovalDue = isMaintenance ? result.isRemovalDue : wasDue;
    const change = isMaintenance
      ? changeByMaintenance(added, result.tableSteps)
      : added * addedWeight;
    const records = this.records + change;
    this.records = wasDue && this.isRemovalDue ? Math.max(0, records) : 0;
    if (this.records <= debtRecordsMax) {
      this.#endPause?.();
    } else if (this.#endPause === undefined) {
      this.#pause();
    }
  }

  /** Counts from zero from the next maintenance on. */
  clear(): void {
    this.records = 0;
    this.isRemovalDue = false;
    this.#endPause?.();
  }

  #pause(): void {
    const sinceMs = this.#clock.monotonicMs();
    const timer = this.#clock.after(pauseMsMax, () => this.clear());
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#endPause = () => {
      this.#endPause = undefined;
      timer.cancel();
      resolve();
      this.#hooks.onPaused(this.#clock.monotonicMs() - sinceMs);
    };
    this.#hooks.pauseWrites(promise);
  }
}
