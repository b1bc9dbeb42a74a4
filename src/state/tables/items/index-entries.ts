// The entry that an item has in an index, and what a change of it costs.

import { equalBytes } from "../../../base/index.ts";
import {
  type Index,
  keyAttributesOf,
  type SecondaryIndex,
  type TableSchema,
} from "../catalog/schema.ts";
import { equalItems, pickAttributes, StoredItem } from "../values/index.ts";
import { vectorEntryOf, vectorEntrySizeBytes } from "../vectors/index.ts";
import { writeUnitsOf } from "./cost.ts";
import { belongsInIndex } from "./key-rules.ts";
import { indexEntryKeyOf, prefixOf, suffixOf } from "./keys.ts";

export interface IndexEntry {
  readonly key: Uint8Array;
  /** A StoredItem, but in a vector index. */
  readonly value: Pick<StoredItem, "record" | "sizeBytes">;
}

export function keyNamesOf(table: TableSchema): string[] {
  return keyAttributesOf(table).map(({ name }) => name);
}

function projectionOf(table: TableSchema, index: SecondaryIndex, stored: StoredItem): StoredItem {
  const { type, nonKeyAttributes } = index.projection;
  if (type === "ALL") {
    return stored;
  }
  const indexNames = keyAttributesOf(index).map(({ name }) => name);
  const names = [...keyNamesOf(table), ...indexNames, ...nonKeyAttributes];
  return StoredItem.of(pickAttributes(stored.item, names));
}

/** Undefined for an item that is not in the index. */
export function indexEntryOf(
  table: TableSchema,
  index: Index,
  itemKey: Uint8Array,
  stored: StoredItem,
): IndexEntry | undefined {
  const { item } = stored;
  if (index.kind !== "vector") {
    return belongsInIndex(index, item)
      ? {
          key: indexEntryKeyOf(table, index, item, itemKey),
          value: projectionOf(table, index, stored),
        }
      : undefined;
  }
  const entry = vectorEntryOf(index, item);
  return (
    entry && {
      key: prefixOf(table, index, [entry.partition, suffixOf(itemKey)]),
      value: {
        record: entry.value,
        sizeBytes: vectorEntrySizeBytes(index, keyNamesOf(table), item),
      },
    }
  );
}

export function isSameEntry(a: IndexEntry, b: IndexEntry): boolean {
  if (a.value.sizeBytes !== b.value.sizeBytes || !equalBytes(a.key, b.key)) {
    return false;
  }
  return a.value instanceof StoredItem && b.value instanceof StoredItem
    ? equalItems(a.value.item, b.value.item)
    : equalBytes(a.value.record, b.value.record);
}

/** Of replacing an entry by another one. One that moves is a deletion and an insertion. */
export function entryUnitsOf(old: IndexEntry | undefined, next: IndexEntry | undefined): number {
  if (old !== undefined && next !== undefined && equalBytes(old.key, next.key)) {
    return writeUnitsOf(Math.max(old.value.sizeBytes, next.value.sizeBytes));
  }
  return (
    (old ? writeUnitsOf(old.value.sizeBytes) : 0) + (next ? writeUnitsOf(next.value.sizeBytes) : 0)
  );
}
