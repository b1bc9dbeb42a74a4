// The entry of an item in a vector index: its floats, little endian, then the JSON of its inline
// filter attributes. A search reads every entry of a partition but returns few items, so these
// come from the table and entries stay small.

import { concatBytes, fromUtf8Exactly, utf8 } from "../../../base/index.ts";
import type { KeyAttribute, VectorIndex } from "../catalog/schema.ts";
import { indexErrorOf, indexTypeMismatch } from "../items/key-rules.ts";
import { type TableError, validationError } from "../table-error.ts";
import {
  attributeOf,
  type AttributeValue,
  encodeKeyValue,
  type Item,
  pickAttributes,
  type ScalarValue,
  typeOf,
} from "../values/index.ts";
import { filterValueOf, floatBytes, floatOf } from "./floats.ts";

export interface VectorEntry {
  /** Stands in the record's key between the index's prefix and the item's key. */
  readonly partition: Uint8Array;
  readonly value: Uint8Array;
}

export function hashAttributesOf({ searchSchema }: VectorIndex): KeyAttribute[] {
  return searchSchema.filter(({ role }) => role === "HASH");
}

function filterAttributesOf({ searchSchema }: VectorIndex): KeyAttribute[] {
  return searchSchema.filter(({ role }) => role === "INLINE_FILTER");
}

function vectorErrorOf(index: VectorIndex, vector: AttributeValue): TableError | undefined {
  const { name, vectorAttribute, dimensions } = index;
  const invalid = (detail: string): TableError =>
    validationError(
      `One or more parameter values were invalid. Invalid ${detail} IndexName: ${name}`,
    );
  const expected = "Expected: 32-bit floating point number";
  if (!("L" in vector)) {
    return invalid(`type for parameter ${vectorAttribute}, ${expected} list`);
  }
  const { length } = vector.L;
  if (length !== dimensions) {
    return invalid(
      `size for parameter ${vectorAttribute}, Expected: ${dimensions}, Actual: ${length}`,
    );
  }
  const at = vector.L.findIndex((element) => floatOf(element) === undefined);
  const wrong = vector.L[at];
  return (
    wrong &&
    invalid(`type for parameter ${vectorAttribute}[${at}], ${expected}, Actual: ${typeOf(wrong)}.`)
  );
}

function errorOf(index: VectorIndex, item: Item): TableError | undefined {
  for (const attribute of filterAttributesOf(index)) {
    const value = attributeOf(item, attribute.name);
    if (value !== undefined && !(attribute.type in value)) {
      return indexTypeMismatch(index, attribute, value);
    }
  }
  const keys = { name: index.name, partitionKey: hashAttributesOf(index), sortKey: [] };
  const vector = attributeOf(item, index.vectorAttribute);
  return indexErrorOf(keys, item, "put") ?? (vector && vectorErrorOf(index, vector));
}

/** Throws TableError for an item that has attributes of the index which do not fit it. */
export function checkVectorAttributes(index: VectorIndex, item: Item): void {
  const error = errorOf(index, item);
  if (error !== undefined) {
    throw error;
  }
}

/**
 * Undefined for an item that is not in the index: it lacks the vector or a HASH attribute, or was
 * written before the index was active and does not fit it.
 */
export function indexedVectorOf(index: VectorIndex, item: Item): Float32Array | undefined {
  const vector = attributeOf(item, index.vectorAttribute);
  const isIndexed =
    vector !== undefined &&
    "L" in vector &&
    hashAttributesOf(index).every(({ name }) => attributeOf(item, name) !== undefined) &&
    errorOf(index, item) === undefined;
  return isIndexed ? new Float32Array(vector.L.map(floatOf) as number[]) : undefined;
}

/** `item` has the index's HASH attributes, of the right types. */
export function vectorPartitionOf(index: VectorIndex, item: Item): Uint8Array {
  const values = hashAttributesOf(index).map(({ name }) => attributeOf(item, name) as ScalarValue);
  return concatBytes(values.map(encodeKeyValue));
}

export function vectorEntryOf(index: VectorIndex, item: Item): VectorEntry | undefined {
  const vector = indexedVectorOf(index, item);
  if (vector === undefined) {
    return undefined;
  }
  const names = filterAttributesOf(index).map(({ name }) => name);
  const filters = Object.entries(pickAttributes(item, names));
  const rounded = filters.map(([name, value]) => [name, filterValueOf(value)]);
  const json = utf8(JSON.stringify(Object.fromEntries(rounded)));
  const value = new Uint8Array(floatBytes * vector.length + json.length);
  const view = new DataView(value.buffer);
  vector.forEach((float, at) => view.setFloat32(floatBytes * at, float, true));
  value.set(json, floatBytes * vector.length);
  return { partition: vectorPartitionOf(index, item), value };
}

/** The inline filter attributes in the value of an entry. */
export function filtersOfEntry(index: VectorIndex, value: Uint8Array): Item {
  return JSON.parse(fromUtf8Exactly(value.subarray(floatBytes * index.dimensions))) as Item;
}
