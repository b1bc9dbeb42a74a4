// Vector search against a comparison of all items, also from a cold store and while items change.

import { describe, expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import {
  type DistanceFunction,
  filterValueOf,
  floatValueOf,
  type Item,
  planSearch,
  type SearchRequest,
  type SearchResults,
  searchSteps,
  type VectorIndex,
} from "../../../../src/state/tables/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { StoredTable } from "./stored-table.ts";

function tableOf(distanceFunction: DistanceFunction, dimensions: number): StoredTable {
  const index: VectorIndex = {
    id: 2,
    name: "near",
    kind: "vector",
    state: "active",
    projection: { type: "KEYS_ONLY", nonKeyAttributes: [] },
    vectorAttribute: "v",
    dimensions,
    distanceFunction,
    searchSchema: [],
  };
  return new StoredTable({ sortKey: [], vectorIndexes: [index] });
}

function itemOf(vector: readonly number[], at: number): Item {
  return { pk: { S: `${at}` }, v: { L: vector.map(floatValueOf) }, other: { NULL: true } };
}

function search(
  table: StoredTable,
  vector: readonly number[],
  count: number,
  between?: () => void,
): SearchResults["matches"] {
  const request: SearchRequest = {
    vector: Float32Array.from(vector),
    count,
    condition: undefined,
    projection: undefined,
  };
  const plan = planSearch(table.schema, table.schema.vectorIndexes[0] as VectorIndex, request);
  return table.run((pinned) => searchSteps(pinned, plan), between).matches;
}

type Vector = readonly number[];
const dot = (a: Vector, b: Vector): number => a.reduce((sum, x, at) => sum + x * (b[at] ?? 0), 0);
const scores: Record<DistanceFunction, (a: Vector, b: Vector) => number> = {
  COSINE: (a, b) => 1 - dot(a, b) / Math.hypot(...a) / Math.hypot(...b),
  DOT_PRODUCT: dot,
  EUCLIDEAN: (a, b) => Math.hypot(...a.map((x, at) => x - (b[at] ?? 0))),
};

describe("a vector search", () => {
  it.each(["COSINE", "DOT_PRODUCT", "EUCLIDEAN"] as const)("by %s is exact", (distanceFunction) => {
    const rng = new SeededRng(chosenSeed());
    const draw = (): number[] =>
      Array.from({ length: 5 }, () => Math.fround(rng.below(2_000_000) / 1e6 - 1));
    const vectors = Array.from({ length: 600 }, draw);
    const table = tableOf(distanceFunction, 5);
    const items = vectors.map(itemOf);
    table.write(items);
    table.forget();
    const wanted = draw();
    const sign = distanceFunction === "DOT_PRODUCT" ? -1 : 1;
    const expected = vectors
      .map((vector, at) => ({ at, score: scores[distanceFunction](vector, wanted) }))
      .sort((a, b) => sign * (a.score - b.score))
      .slice(0, 20);

    // It sees none of these deletions.
    const nearest = expected.map(({ at }) => items[at] as Item);
    const matches = search(table, wanted, 20, () => table.write(nearest, "delete"));
    expect(matches).toEqual(
      expected.map(({ at, score }) => ({
        item: { pk: { S: `${at}` } },
        score: expect.closeTo(score, 5) as number,
      })),
    );
    expect(search(table, wanted, 1)[0]?.item).not.toEqual(matches[0]?.item);
  });

  it("gives finite scores for vectors of zeros and of the largest floats", () => {
    const largest = Math.fround(3.4e38);
    for (const distanceFunction of ["COSINE", "DOT_PRODUCT", "EUCLIDEAN"] as const) {
      const table = tableOf(distanceFunction, 2);
      table.write([itemOf([0, 0], 0), itemOf([largest, -largest], 1)]);
      const found = [...search(table, [0, 0], 2), ...search(table, [-largest, largest], 2)];
      expect(found.map(({ score }) => Number.isFinite(score))).toEqual([true, true, true, true]);
    }
  });

  it("leaves out items from before the index that do not fit it", () => {
    const table = tableOf("EUCLIDEAN", 2);
    const misfits = [{ S: "1, 2" }, { L: [{ N: "1" }] }, { L: [{ N: "1" }, { S: "2" }] }];
    table.write([itemOf([1, 2], 0), ...misfits.map((v, at) => ({ pk: { S: `bad${at}` }, v }))]);
    expect(search(table, [1, 2], 10)).toEqual([{ item: { pk: { S: "0" } }, score: 0 }]);
  });
});

it("writes a float as the shortest decimal that names it", () => {
  const texts = [1, 0.1, -2.5e-7, 16_777_217].map((number) => floatValueOf(Math.fround(number)));
  expect(texts).toEqual(["1.0", "0.1", "-0.00000025", "16777216.0"].map((N) => ({ N })));
});

it("rounds the largest and the smallest number of a filter to numbers", () => {
  expect(filterValueOf({ N: "9".repeat(38) + "0".repeat(88) })).toHaveProperty("N.length", 126);
  const smallest = { N: `0.${"0".repeat(129)}1` };
  expect(filterValueOf(smallest)).toEqual(smallest);
});
