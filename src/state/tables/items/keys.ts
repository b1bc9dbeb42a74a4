// The keys of the records of an item: its own, those of its index entries, and that of its expiry.

import { concatBytes, partOf, readU64 } from "../../../base/index.ts";
import {
  type Index,
  type KeyAttribute,
  keyAttributesOf,
  type KeySchema,
  type SecondaryIndex,
  type TableSchema,
} from "../catalog/schema.ts";
import {
  attributeOf,
  encodeKeyValue,
  type Item,
  partitionDigest,
  type ScalarValue,
  tieDigest,
} from "../values/index.ts";
import { encodeTime, idBytes, kindBytes, recordKey, timeBytes } from "./records.ts";

const itemPrefixBytes = kindBytes + idBytes;
const expiryPrefixBytes = kindBytes + 2 * idBytes;

/** What the records of all items of a table begin with, or of all entries of an index. */
export function prefixOf(
  table: Pick<TableSchema, "id">,
  index?: Pick<Index, "id">,
  parts: readonly Uint8Array[] = [],
): Uint8Array {
  return index === undefined
    ? recordKey("item", [table.id], parts)
    : recordKey("indexEntry", [table.id, index.id], parts);
}

function valuesOf(attributes: readonly KeyAttribute[], item: Item): ScalarValue[] {
  return attributes.map(({ name }) => attributeOf(item, name) as ScalarValue);
}

function keyPartsOf({ partitionKey, sortKey }: KeySchema, item: Item): Uint8Array[] {
  const partition = valuesOf(partitionKey, item);
  const parts = [partitionDigest(partition)];
  for (const value of partition) {
    parts.push(encodeKeyValue(value));
  }
  for (const value of valuesOf(sortKey, item)) {
    parts.push(encodeKeyValue(value));
  }
  return parts;
}

/** What the keys of all items in the partition of `item` begin with. */
export function partitionPrefixOf(table: TableSchema, item: Item): Uint8Array {
  const parts = keyPartsOf({ partitionKey: table.partitionKey, sortKey: [] }, item);
  return prefixOf(table, undefined, parts);
}

/** `item` has the table's key attributes, of the right types (key-rules.ts). */
export function itemKeyOf(table: TableSchema, item: Item): Uint8Array {
  return prefixOf(table, undefined, keyPartsOf(table, item));
}

/** An item's key without the table's prefix. None is a prefix of another. */
export function suffixOf(itemKey: Uint8Array): Uint8Array {
  return partOf(itemKey, itemPrefixBytes);
}

/** `item` has the key attributes of the table and of the index, of the right types. */
export function indexEntryKeyOf(
  table: TableSchema,
  index: SecondaryIndex,
  item: Item,
  itemKey: Uint8Array = itemKeyOf(table, item),
): Uint8Array {
  const own = keyAttributesOf(index);
  const lacking = keyAttributesOf(table).filter(({ name }) => !own.some((it) => it.name === name));
  const tie = tieDigest(valuesOf(lacking, item));
  return prefixOf(table, index, [...keyPartsOf(index, item), tie, suffixOf(itemKey)]);
}

/** As Unix time. Undefined for an item that never expires. */
export function expiryMsOf({ timeToLive }: TableSchema, item: Item): number | undefined {
  const value = timeToLive && attributeOf(item, timeToLive.attribute);
  const unixMs = value !== undefined && "N" in value ? Math.ceil(Number(value.N) * 1000) : 0;
  return unixMs > 0 && unixMs <= Number.MAX_SAFE_INTEGER ? unixMs : undefined;
}

export function expiryPrefixOf(tableId: number, timeToLiveId: number): Uint8Array {
  return recordKey("expiry", [tableId, timeToLiveId]);
}

export function expiryKeyOf(prefix: Uint8Array, unixMs: number, itemKey: Uint8Array): Uint8Array {
  return concatBytes([prefix, encodeTime(unixMs), suffixOf(itemKey)]);
}

export function parseExpiryKey(
  table: TableSchema,
  key: Uint8Array,
): { readonly unixMs: number; readonly itemKey: Uint8Array } {
  const itemKey = prefixOf(table, undefined, [partOf(key, expiryPrefixBytes + timeBytes)]);
  return { unixMs: readU64(key, expiryPrefixBytes), itemKey };
}
