// The one path by which items are written. With an item it changes its index entries, its expiry,
// the counts and the records of changes, so none of them is ever behind the table.

import { emptyBytes, equalBytes } from "../../../base/index.ts";
import { allIndexesOf, type Index, type TableSchema } from "../catalog/schema.ts";
import type { ItemChange } from "../changes/item-change.ts";
import { recordChange, recordsChanges } from "../changes/record-change.ts";
import { scheduleJob } from "../maintenance/job-queue.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { equalItems, type StoredItem } from "../values/index.ts";
import { vectorWriteBytes } from "../vectors/index.ts";
import { billedBytesOf, type Cost, type IndexCost, writeUnitsOf } from "./cost.ts";
import { CountChanges } from "./counts.ts";
import {
  entryUnitsOf,
  type IndexEntry,
  indexEntryOf,
  isSameEntry,
  keyNamesOf,
} from "./index-entries.ts";
import { expiryKeyOf, expiryMsOf, expiryPrefixOf } from "./keys.ts";

/** So many bytes take about as long as a look-up, by which the work of an entry is counted. */
const bytesPerRead = 512;

const noIndexCosts: readonly IndexCost[] = [];

/** For one transaction. `flush` must be called in the end. */
export class ItemWriter {
  readonly #transaction: TableTransaction;
  readonly #now: Now;
  readonly #counts = new CountChanges();

  constructor(transaction: TableTransaction, now: Now) {
    this.#transaction = transaction;
    this.#now = now;
  }

  /** It refuses nothing: an item whose key does not fit an index is left out of that index. */
  write(table: TableSchema, change: ItemChange): Cost {
    const { key, before, after } = change;
    const tableUnits = writeUnitsOf(
      Math.max(billedBytesOf(table, before), billedBytesOf(table, after)),
    );
    const hasIndexes = table.indexes.length > 0 || table.vectorIndexes.length > 0;
    const isRecorded = recordsChanges(table);
    // Where nothing depends on it, a comparison would cost more than the write.
    if (before === after || ((hasIndexes || isRecorded) && isSameItem(before, after))) {
      return { tableUnits, indexes: noIndexCosts };
    }
    if (after === undefined) {
      this.#transaction.delete(key);
    } else {
      this.#put(key, after.record);
    }
    this.#counts.replace(
      table.id,
      0,
      before && { key, value: before },
      after && { key, value: after },
    );
    const indexes = hasIndexes ? this.#updateIndexes(table, change) : noIndexCosts;
    this.#updateExpiry(table, key, before, after);
    if (isRecorded) {
      recordChange(this.#transaction, table, change, this.#now);
    }
    return { tableUnits, indexes };
  }

  /** For an index that is being built. A write may have added the entry already. */
  addToIndex(table: TableSchema, index: Index, key: Uint8Array, stored: StoredItem): void {
    const entry = indexEntryOf(table, index, key, stored);
    this.#replaceEntry(table, index, entry, entry);
  }

  /** For an item from before the table's time to live was enabled. */
  addToExpiry(table: TableSchema, key: Uint8Array, stored: StoredItem): void {
    this.#updateExpiry(table, key, undefined, stored);
  }

  /** Counts work that grows with bytes, so that an entry is bounded and delays no heartbeat. */
  expend(bytes: number): void {
    if (bytes >= bytesPerRead) {
      this.#transaction.expendReads?.(Math.floor(bytes / bytesPerRead));
    }
  }

  flush(): void {
    this.#counts.flush(this.#transaction);
  }

  /** Returns whether there was such a record. */
  #put(key: Uint8Array, record: Uint8Array): boolean {
    this.expend(record.length);
    return !this.#transaction.put(key, record);
  }

  #updateIndexes(table: TableSchema, { key, before, after }: ItemChange): IndexCost[] {
    const costs: IndexCost[] = [];
    for (const index of allIndexesOf(table)) {
      const old = before && indexEntryOf(table, index, key, before);
      const next = after && indexEntryOf(table, index, key, after);
      const isSame = old && next ? isSameEntry(old, next) : old === next;
      if (!isSame) {
        this.#replaceEntry(table, index, old, next);
      }
      let units = 0;
      if (index.kind === "vector") {
        units = vectorWriteBytes(index, keyNamesOf(table), before?.item, after?.item);
      } else if (!isSame) {
        units = entryUnitsOf(old, next);
      }
      if (units > 0) {
        costs.push({ index, units });
      }
    }
    return costs;
  }

  /** While the index is built `old` may be missing from it, so what the store has found counts. */
  #replaceEntry(table: TableSchema, index: Index, old?: IndexEntry, next?: IndexEntry): void {
    let wasThere = next !== undefined && this.#put(next.key, next.value.record);
    if (old !== undefined && (next === undefined || !equalBytes(old.key, next.key))) {
      wasThere = this.#transaction.delete(old.key);
    }
    this.#counts.replace(table.id, index.id, wasThere ? old : undefined, next);
  }

  #updateExpiry(
    table: TableSchema,
    key: Uint8Array,
    before?: StoredItem,
    after?: StoredItem,
  ): void {
    if (table.timeToLive === undefined) {
      return;
    }
    const oldMs = before && expiryMsOf(table, before.item);
    const nextMs = after && expiryMsOf(table, after.item);
    if (oldMs === nextMs) {
      return;
    }
    const prefix = expiryPrefixOf(table.id, table.timeToLive.id);
    if (oldMs !== undefined) {
      this.#transaction.delete(expiryKeyOf(prefix, oldMs, key));
    }
    if (nextMs !== undefined) {
      this.#put(expiryKeyOf(prefix, nextMs, key), emptyBytes);
      scheduleJob(this.#transaction, "expireItems", table.id, nextMs);
    }
  }
}

function isSameItem(a: StoredItem | undefined, b: StoredItem | undefined): boolean {
  return (
    a !== undefined && b !== undefined && a.sizeBytes === b.sizeBytes && equalItems(a.item, b.item)
  );
}
