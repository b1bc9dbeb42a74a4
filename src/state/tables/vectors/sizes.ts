// What AWS would store and charge for the entries of vector indexes, and for the items in them.

import type { VectorIndex } from "../catalog/schema.ts";
import {
  attributeOf,
  equalItems,
  type Item,
  pickAttributes,
  sizeOfItem,
  sizeOfValue,
  sumOf,
  utf8Length,
} from "../values/index.ts";
import { indexedVectorOf } from "./entries.ts";
import { floatBytes } from "./floats.ts";

/** The least that a write or a search is charged. */
const requestBytesMin = 1024;
/** AWS's varies between equal searches, from 18 to 32. */
const searchBytesPerDimension = 24;
const resultOverheadBytes = 66;
/** In place of its name. */
const attributeOverheadBytes = 2;

/** What the index projects of an item, apart from its vector. */
export function vectorProjectionOf(
  { projection, searchSchema, vectorAttribute }: VectorIndex,
  tableKeyNames: readonly string[],
  item: Item,
): Item {
  const names =
    projection.type === "ALL"
      ? Object.keys(item)
      : [...tableKeyNames, ...searchSchema.map(({ name }) => name), ...projection.nonKeyAttributes];
  return pickAttributes(
    item,
    names.filter((name) => name !== vectorAttribute),
  );
}

/** Of an item that is in the index. */
export function vectorEntrySizeBytes(
  index: VectorIndex,
  tableKeyNames: readonly string[],
  item: Item,
): number {
  const vectorBytes = utf8Length(index.vectorAttribute) + floatBytes * index.dimensions;
  return vectorBytes + sizeOfItem(vectorProjectionOf(index, tableKeyNames, item));
}

/** VectorWriteRequestBytes; 0 if the write changes nothing that the index projects. */
export function vectorWriteBytes(
  index: VectorIndex,
  tableKeyNames: readonly string[],
  before: Item | undefined,
  after: Item | undefined,
): number {
  const entries = [before, after].flatMap((item) => {
    const vector = item && indexedVectorOf(index, item);
    return item && vector ? [{ item, vector }] : [];
  });
  const [first, second] = entries;
  const isUnchanged =
    first === undefined ||
    (second !== undefined &&
      first.vector.every((float, at) => float === second.vector[at]) &&
      equalItems(
        vectorProjectionOf(index, tableKeyNames, first.item),
        vectorProjectionOf(index, tableKeyNames, second.item),
      ));
  if (isUnchanged) {
    return 0;
  }
  const sizes = entries.map(({ item }) => vectorEntrySizeBytes(index, tableKeyNames, item));
  return Math.max(requestBytesMin, ...sizes);
}

/** VectorSearchRequestBytes, from what the index projects of each result. */
export function vectorSearchBytes(
  { dimensions }: VectorIndex,
  results: readonly Item[],
  haveVectors: boolean,
): number {
  const fixedBytes = resultOverheadBytes + (haveVectors ? floatBytes * dimensions + 1 : 0);
  const values = results.flatMap((item) => Object.values(item));
  return Math.max(
    requestBytesMin,
    searchBytesPerDimension * dimensions +
      fixedBytes * results.length +
      sumOf(values, (value) => sizeOfValue(value) + attributeOverheadBytes),
  );
}

/** The size of an item, with each vector that an index reads at four bytes a dimension. */
export function billedSizeBytes(
  indexes: readonly VectorIndex[],
  item: Item,
  sizeBytes: number,
): number {
  const dimensionsByName = new Map(indexes.map((it) => [it.vectorAttribute, it.dimensions]));
  let billedBytes = sizeBytes;
  for (const [name, dimensions] of dimensionsByName) {
    const vector = attributeOf(item, name);
    if (vector !== undefined && "L" in vector && vector.L.length === dimensions) {
      billedBytes += floatBytes * dimensions - sizeOfValue(vector);
    }
  }
  return billedBytes;
}
