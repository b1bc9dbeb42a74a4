// Searches a vector index exactly: it measures every entry of a partition, keeps the nearest ones,
// and reads their items from the table.

import { assert, copyOfPart } from "../../../base/index.ts";
import type { PinnedReader, ReadSteps, RowVisitor } from "../../records/contract.ts";
import { evaluateCondition, project } from "../expressions/index.ts";
import { keyNamesOf, prefixOf, readItemAt } from "../items/index.ts";
import type { Item, StoredItem } from "../values/index.ts";
import {
  filtersOfEntry,
  floatValueOf,
  indexedVectorOf,
  vectorProjectionOf,
  vectorSearchBytes,
} from "../vectors/index.ts";
import { measures, scoreOf } from "./distances.ts";
import type { SearchPlan } from "./search-plan.ts";

export interface SearchResults {
  /** The nearest first. Those that are equally near are in the order of a scan. */
  readonly matches: readonly { readonly item: Item; readonly score: number }[];
  /** VectorSearchRequestBytes. */
  readonly costBytes: number;
}

interface Neighbor {
  readonly distance: number;
  /** Its item's key behind the table's prefix. */
  readonly keySuffix: Uint8Array;
}

/** Items that one step reads and parses. Each may have thousands of numbers. */
const stepItems = 8;

/** Keeps the nearest of the entries that it is shown in `nearest`, in order. */
function visitorOf({ index, request, filter, start }: SearchPlan, nearest: Neighbor[]): RowVisitor {
  const measure = measures[index.distanceFunction](request.vector);
  let block: Uint8Array | undefined;
  let floats: DataView;
  return (key, keyStart, keyEnd, value, valueStart, valueEnd) => {
    if (value !== block) {
      block = value;
      floats = new DataView(value.buffer, value.byteOffset, value.length);
    }
    const distance = measure(floats, valueStart);
    if (distance >= (nearest[request.count - 1]?.distance ?? Infinity)) {
      return;
    }
    // Parsing costs more than measuring, and few entries come this far.
    const entry = value.subarray(valueStart, valueEnd);
    if (filter === undefined || evaluateCondition(filter, filtersOfEntry(index, entry))) {
      const keySuffix = copyOfPart(key, keyStart + start.length, keyEnd);
      const rank = nearest.findLastIndex((neighbor) => neighbor.distance <= distance) + 1;
      nearest.splice(rank, 0, { distance, keySuffix });
      nearest.length = Math.min(nearest.length, request.count);
    }
  };
}

/** With the index's own floats in the place of the item's numbers. */
function withVector({ index }: SearchPlan, projected: Item, item: Item): Item {
  const floats = Array.from(indexedVectorOf(index, item) ?? [], floatValueOf);
  return { ...projected, [index.vectorAttribute]: { L: floats } };
}

export function* searchSteps(pinned: PinnedReader, plan: SearchPlan): ReadSteps<SearchResults> {
  const { table, index, start, end } = plan;
  const nearest: Neighbor[] = [];
  const entries = { start, end, limit: Infinity, isReverse: false, wantsValues: true };
  yield* pinned.visitInSteps(entries, visitorOf(plan, nearest));

  const { projection } = plan.request;
  const wantsVectors = projection?.some(([name]) => name === index.vectorAttribute) === true;
  const held: Item[] = [];
  const matches: { item: Item; score: number }[] = [];
  for (let first = 0; first < nearest.length; first += stepItems) {
    const neighbors = nearest.slice(first, first + stepItems);
    const keys = neighbors.map(({ keySuffix }) => prefixOf(table, undefined, [keySuffix]));
    let found: (StoredItem | undefined)[] = [];
    yield (data) => {
      found = keys.map((key) => readItemAt(data, key));
    };
    for (const [at, { distance }] of neighbors.entries()) {
      const item = found[at]?.item;
      assert(item !== undefined, "the entry of a vector has its item");
      const projected = vectorProjectionOf(index, keyNamesOf(table), item);
      const whole = wantsVectors ? withVector(plan, projected, item) : projected;
      held.push(projected);
      matches.push({
        item: projection === undefined ? whole : project(projection, whole),
        score: scoreOf(index.distanceFunction, distance),
      });
      if (wantsVectors) {
        // Finding the shortest decimals of a long vector takes milliseconds.
        yield;
      }
    }
  }
  return { matches, costBytes: vectorSearchBytes(index, held, wantsVectors) };
}
