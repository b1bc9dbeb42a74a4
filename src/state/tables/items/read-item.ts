// Reads items by their keys.

import type { DataReader } from "../../keyspace/index.ts";
import { usableTable } from "../catalog/catalog.ts";
import type { TableSchema } from "../catalog/schema.ts";
import { type Item, StoredItem, sumOf } from "../values/index.ts";
import { checkKey } from "./key-rules.ts";
import { itemKeyOf } from "./keys.ts";
import {
  allOrCancel,
  attempt,
  checkTransactionSize,
  requireDistinctItems,
} from "./transactions.ts";

/** By the key of its record. */
export function readItemAt(reader: DataReader, itemKey: Uint8Array): StoredItem | undefined {
  const record = reader.value(itemKey);
  return record && StoredItem.fromRecord(record);
}

/** Throws TableError for a key that does not fit the table. */
export function locateItem(table: TableSchema, key: Item): Uint8Array {
  checkKey(table, key);
  return itemKeyOf(table, key);
}

/** Throws TableError for a key that does not fit the table. */
export function readItem(
  reader: DataReader,
  table: TableSchema,
  key: Item,
): StoredItem | undefined {
  return readItemAt(reader, locateItem(table, key));
}

export interface FoundItem {
  readonly table: TableSchema;
  readonly stored: StoredItem | undefined;
}

/** As TransactGetItems does. Throws TableError. */
export function readTransaction(
  reader: DataReader,
  gets: readonly { readonly table: string; readonly key: Item }[],
): FoundItem[] {
  const tables = gets.map(({ table }) => usableTable(reader, table));
  const keys = gets.map(({ key }, at) => attempt(() => locateItem(tables[at] as TableSchema, key)));
  requireDistinctItems(keys);
  const found = allOrCancel(keys).map((key, at) => ({
    table: tables[at] as TableSchema,
    stored: readItemAt(reader, key),
  }));
  checkTransactionSize(sumOf(found, ({ stored }) => stored?.sizeBytes ?? 0));
  return found;
}
