// Queries and scans against a sorted list of the same items, and what they load from a cold store.

import { describe, expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import type { DataReader } from "../../../../src/state/records/contract.ts";
import {
  type AttributeValue,
  compareValues,
  type Condition,
  evaluateCondition,
  findSource,
  type Item,
  type KeyCondition,
  type Page,
  pageSteps,
  planQuery,
  planScan,
  type QueryRequest,
  type ScanRequest,
  type SecondaryIndex,
  type Source,
  takeSteps,
} from "../../../../src/state/tables/index.ts";
import { inHashSetOrder } from "../../../../src/state/tables/queries/hash-order.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { itemsOf, StoredTable } from "./stored-table.ts";

const binaries = [[0], [0, 0], [0, 1], [0, 255], [1], [1, 0], [254], [255], [255, 0], [255, 255]];
const keyValues: Record<"S" | "N" | "B", readonly AttributeValue[]> = {
  S: ["\0", "a", "a\0", "a\0b", "a\u0001", "ab", "b", "é", "\uffff", "😀"].map((S) => ({ S })),
  N: ["-100", "-1.5", "-1", "-0.01", "0", "0.01", "1", "1.01", "10", "99"].map((N) => ({ N })),
  B: binaries.map((bytes) => ({ B: Uint8Array.from(bytes).toBase64() })),
};

const inPartition: KeyCondition = { attribute: "pk", operator: "=", value: { S: "p" } };

function query(data: DataReader, source: Source, request: QueryRequest): Page {
  return takeSteps(data, pageSteps(planQuery(source, request))) as Page;
}

function scan(data: DataReader, source: Source, request: ScanRequest): Page {
  return takeSteps(data, pageSteps(planScan(source, request))) as Page;
}

function indexOf(parts: Partial<SecondaryIndex>): SecondaryIndex {
  return {
    id: 2,
    name: "other",
    kind: "local",
    state: "active",
    capacity: {},
    projection: { type: "KEYS_ONLY", nonKeyAttributes: [] },
    partitionKey: [{ name: "pk", type: "S" }],
    sortKey: [{ name: "rank", type: "N" }],
    ...parts,
  };
}

/** The same test as a filter. */
function filterOf(condition: KeyCondition): Condition {
  const left = { kind: "path", path: [condition.attribute] } as const;
  const right = { kind: "value", value: condition.value } as const;
  if (condition.operator !== "between") {
    return { kind: condition.operator, left, right };
  }
  const upper = { kind: "value", value: condition.upper } as const;
  return { kind: "between", operand: left, lower: right, upper };
}

function conditionsOn(attribute: string, type: keyof typeof keyValues): KeyCondition[] {
  const comparators = ["=", "<", "<=", ">", ">="] as const;
  const operators = type === "N" ? comparators : ([...comparators, "begins_with"] as const);
  return keyValues[type].flatMap((value, at): KeyCondition[] => [
    ...operators.map((operator) => ({ attribute, operator, value })),
    ...keyValues[type]
      .slice(at, at + 3)
      .map((upper) => ({ attribute, operator: "between" as const, value, upper })),
  ]);
}

function allPages(read: (exclusiveStartKey: Item | undefined) => Page): Item[] {
  const items: Item[] = [];
  let startKey: Item | undefined;
  do {
    const page = read(startKey);
    items.push(...itemsOf(page));
    startKey = page.lastEvaluatedKey;
  } while (startKey !== undefined);
  return items;
}

function numbered(count: number, fillBytes: number): Item[] {
  return Array.from({ length: count }, (_, at) => ({
    pk: { S: "p" },
    sk: { S: String(at).padStart(6, "0") },
    rank: { N: String(at) },
    fill: { S: "x".repeat(fillBytes) },
  }));
}

describe("a query", () => {
  it.each(["S", "N", "B"] as const)(
    "finds what its condition on a key of type %s means",
    (type) => {
      const rng = new SeededRng(chosenSeed());
      const table = new StoredTable({ sortKey: [{ name: "sk", type }] });
      const own = keyValues[type]
        .filter(() => rng.below(4) > 0)
        .map((sk) => ({ pk: { S: "p" }, sk }));
      table.write([...own, ...own.map((item) => ({ ...item, pk: { S: "p\0" } }))]);
      const source = findSource(table.schema, undefined, "Query");
      for (const condition of conditionsOn("sk", type)) {
        const expected = own.filter((item) => evaluateCondition(filterOf(condition), item));
        for (const isReverse of [false, true]) {
          const request = { keyConditions: [condition, inPartition], isReverse };
          const limit = 1 + rng.below(4);
          const found = allPages((exclusiveStartKey) =>
            query(table.cold.store, source, { ...request, limit, exclusiveStartKey }),
          );
          expect(found).toEqual(isReverse ? expected.toReversed() : expected);
        }
      }
    },
  );

  it("pages through ties in an index with keys of several attributes, in both directions", () => {
    const rng = new SeededRng(chosenSeed());
    const attributes = (["S", "N", "B", "N"] as const).map((type, at) => ({
      name: `k${at}`,
      type,
    }));
    const [partitionKey, sortKey] = [attributes.slice(0, 2), attributes.slice(2)];
    const table = new StoredTable({
      indexes: [indexOf({ kind: "global", partitionKey, sortKey })],
    });
    const items = Array.from({ length: 300 }, (_, at): Item => {
      const keys = attributes.map(({ name, type }) => [name, keyValues[type][rng.below(2)]]);
      return { pk: { S: `${at % 7}` }, sk: { S: `${at}` }, ...Object.fromEntries(keys) };
    });
    table.write(items);
    const source = findSource(table.schema, "other", "Query");
    const equalities = attributes.slice(0, 3).map(
      ({ name, type }): KeyCondition => ({
        attribute: name,
        operator: "=",
        value: keyValues[type][0] as AttributeValue,
      }),
    );
    for (const last of conditionsOn("k3", "N").slice(0, 16)) {
      const keyConditions = [last, ...equalities];
      const filter: Condition = { kind: "and", conditions: keyConditions.map(filterOf) };
      const [forward = [], backward] = [false, true].map((isReverse) =>
        allPages((exclusiveStartKey) =>
          query(table.cold.store, source, {
            keyConditions,
            isReverse,
            limit: 3,
            exclusiveStartKey,
          }),
        ),
      );
      const expected = items.filter((item) => evaluateCondition(filter, item));
      expect([forward.length, new Set(forward)]).toEqual([expected.length, new Set(expected)]);
      expect(backward).toEqual(forward.toReversed());
      const order = forward.map((item) => item["k3"] as AttributeValue);
      expect(order).toEqual(order.toSorted((a, b) => compareValues(a, b) as number));
    }
  });

  it("ends a page early whose filter has large values, and loses nothing", () => {
    const table = new StoredTable();
    const items = numbered(400, 0);
    table.write(items);
    const value = { S: "y".repeat(300_000) };
    const left = { kind: "path", path: ["fill"] } as const;
    const filter: Condition = { kind: "<>", left, right: { kind: "value", value } };
    const source = findSource(table.schema, undefined, "Query");
    const read = (exclusiveStartKey: Item | undefined): Page =>
      query(table.cold.store, source, { keyConditions: [inPartition], filter, exclusiveStartKey });
    expect(read(undefined).scannedCount).toBeLessThan(items.length);
    expect(allPages(read)).toEqual(items);
  });
});

describe("a parallel scan", () => {
  it.each([1, 2, 7, 64])("gives the items of a whole scan in %i segments", (total) => {
    const table = new StoredTable();
    table.write(numbered(200, 0).map((item, at) => ({ ...item, pk: { S: `${at % 50}` } })));
    const source = findSource(table.schema, undefined, "Scan");
    const segments = Array.from({ length: total }, (_, number) =>
      allPages((exclusiveStartKey) =>
        scan(table.cold.store, source, { segment: { number, total }, limit: 9, exclusiveStartKey }),
      ),
    );
    expect(segments.flat()).toHaveLength(200);
    expect(segments.flat()).toEqual(itemsOf(scan(table.cold.store, source, {})));
  });
});

describe("a page whose records are not in memory", () => {
  it("is read in a number of rounds that grows only with its chunks", () => {
    const table = new StoredTable();
    const items = numbered(6_000, 10);
    // Neighbours in the key's order lie far apart in the store's history.
    for (let first = 0; first < 30; first++) {
      table.write(items.filter((_, at) => at % 30 === first));
    }
    table.forget();
    const plan = planQuery(findSource(table.schema, undefined, "Query"), {
      keyConditions: [inPartition],
    });
    let chunks = 0;
    const page = table.run(
      () => pageSteps(plan),
      () => chunks++,
    );
    expect(itemsOf(page)).toEqual(items);
    expect(table.cold.loads.blocks).toBeGreaterThan(0);
    expect(table.cold.loads.rounds).toBeLessThanOrEqual(3 * chunks);
  });

  it.each([undefined, "other"])("loads about its own size, with the index %s", (name) => {
    const table = new StoredTable({ indexes: [indexOf({})] });
    const items = numbered(60, 200_000);
    items.forEach((item) => table.write([item]));
    table.forget();
    const plan = planQuery(findSource(table.schema, name, "Query"), {
      keyConditions: [inPartition],
      fetchesItems: name !== undefined,
    });
    const page = table.run(() => pageSteps(plan));
    expect(page.count).toBe(6);
    expect(itemsOf(page)).toEqual(items.slice(0, 6));
    expect(table.loadedBytes).toBeLessThan(2 * page.sizeBytes);
  });

  it("shows the table as it was when it began", () => {
    const table = new StoredTable({ indexes: [indexOf({})] });
    const items = numbered(1_500, 10);
    table.write(items);
    table.forget();
    const plan = planQuery(findSource(table.schema, "other", "Query"), {
      keyConditions: [inPartition],
      fetchesItems: true,
      isReverse: true,
    });
    const page = table.run(
      () => pageSteps(plan),
      () => table.write(items.slice(0, 700), "delete"),
    );
    expect(itemsOf(page)).toEqual(items.toReversed());
  });
});

it("lists names as Java's HashSet does", () => {
  // "a" is in bucket 1 of 16, "o" in 15, "p" in 0 and "q" in 1 behind "a".
  expect(inHashSetOrder(["o", "a", "q", "p", "a"])).toEqual(["p", "a", "q", "o"]);
});
