// Takes as many items of a table as one step of a job may.

import { successor } from "../../../base/index.ts";
import type { DataReader } from "../../records/contract.ts";
import type { TableSchema } from "../catalog/schema.ts";
import { type Counts, readCounts } from "../items/counts.ts";
import { prefixOf } from "../items/keys.ts";
import { readItemAt } from "../items/read-item.ts";
import { rangeOfPrefix } from "../items/records.ts";
import type { StoredItem } from "../values/index.ts";
import { stepBytesMax, stepRecordsMax } from "./job.ts";

/** The key at which a walk through a table goes on, as JSON can hold it. */
export type Cursor = readonly number[];

/**
 * How many items of average size fit into a step. Values are loaded together before the step counts
 * their bytes, so that count alone would not bound the memory.
 */
export function itemsInStep({ itemCount, storedBytes }: Counts): number {
  const fitting = Math.floor((stepBytesMax * itemCount) / Math.max(1, storedBytes));
  return Math.max(1, Math.min(stepRecordsMax, fitting));
}

/** Visits the next items in the order of their keys. Returns undefined behind the last one. */
export function visitNextItems(
  reader: DataReader,
  table: TableSchema,
  cursor: Cursor | undefined,
  visit: (key: Uint8Array, stored: StoredItem) => void,
): Cursor | undefined {
  const { start, end } = rangeOfPrefix(prefixOf(table));
  const limit = itemsInStep(readCounts(reader, table.id));
  const keys = reader.keys(cursor ? Uint8Array.from(cursor) : start, end, limit, false);
  let bytes = 0;
  for (const [at, key] of keys.entries()) {
    const stored = readItemAt(reader, key);
    if (stored !== undefined) {
      visit(key, stored);
      bytes += stored.record.length;
    }
    if (bytes >= stepBytesMax || at === limit - 1) {
      return [...successor(key)];
    }
  }
  return undefined;
}
