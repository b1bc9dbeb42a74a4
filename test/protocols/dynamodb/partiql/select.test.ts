// A SELECT returns each matching item once and in order, reads no more than it must, and pages.

import * as fc from "fast-check";
import { beforeAll, describe, expect, it } from "vitest";
import { sharedDynamoDb } from "../support.ts";
import { createTable, execute, itemOf, keySchemaOf, pagesOf, tableOf } from "./support.ts";

const member = sharedDynamoDb();

type Row = { readonly shop: string; readonly day: number; readonly sold: number };

const rows: Row[] = ["a", "b", "c"].flatMap((shop, at) =>
  [-1, 0, 2, 10].map((day) => ({ shop, day, sold: Math.abs(day + at) % 3 })),
);

beforeAll(async () => {
  const keysOnly = { ProjectionType: "KEYS_ONLY" };
  const indexes = {
    LocalSecondaryIndexes: [
      { IndexName: "local", KeySchema: keySchemaOf("shop", "sold"), Projection: keysOnly },
    ],
    GlobalSecondaryIndexes: [
      { IndexName: "global", KeySchema: keySchemaOf("sold", "day"), Projection: keysOnly },
    ],
  };
  await createTable(member(), tableOf("sales", { shop: "S", day: "N", sold: "N" }, 2, indexes));
  for (const row of rows) {
    const Item = { ...itemOf(row), notes: { L: [{ M: itemOf({ by: row.shop }) }] } };
    await member().call("PutItem", { TableName: "sales", Item });
  }
});

interface Clause {
  readonly text: string;
  readonly holds: (row: Row) => boolean;
}

function testsOf(name: keyof Row, values: readonly (string | number)[]): fc.Arbitrary<Clause> {
  const value = fc.constantFrom(...values);
  const shown = (each: string | number) => (typeof each === "string" ? `'${each}'` : each);
  return fc.tuple(value, value).chain((pair) => {
    const [a, b] = pair[0] <= pair[1] ? pair : [pair[1], pair[0]];
    const [x, y] = [shown(a), shown(b)];
    const equal: Clause = { text: `${name} = ${x}`, holds: (row) => row[name] === a };
    return fc.constantFrom<Clause>(
      equal,
      equal,
      { text: `${name} IN [${x}, ${y}]`, holds: (row) => row[name] === a || row[name] === b },
      { text: `${name} <> ${x}`, holds: (row) => row[name] !== a },
      { text: `${name} < ${y}`, holds: (row) => row[name] < b },
      { text: `${x} < ${name}`, holds: (row) => row[name] > a },
      { text: `${name} <= ${x}`, holds: (row) => row[name] <= a },
      { text: `${name} >= ${y}`, holds: (row) => row[name] >= b },
      { text: `${name} BETWEEN ${x} AND ${y}`, holds: (row) => row[name] >= a && row[name] <= b },
    );
  });
}

function joined(operator: "AND" | "OR", parts: readonly Clause[]): Clause {
  return {
    text: `(${parts.map(({ text }) => text).join(` ${operator} `)})`,
    holds: (row) => parts[operator === "AND" ? "every" : "some"](({ holds }) => holds(row)),
  };
}

/** Mostly clauses that name partitions, since these are taken apart. */
function clausesOn(partition: "shop" | "sold"): fc.Arbitrary<Clause> {
  const values = { shop: ["a", "b", "c", "d"], day: [-1, 0, 1, 2, 10], sold: [0, 1, 2] };
  const [shop, day, sold] = (["shop", "day", "sold"] as const).map((name) =>
    testsOf(name, values[name]),
  ) as [fc.Arbitrary<Clause>, fc.Arbitrary<Clause>, fc.Arbitrary<Clause>];
  const test = fc.oneof(day, day, partition === "shop" ? sold : shop);
  const term = fc.oneof(
    test,
    test,
    test.map(({ text, holds }): Clause => ({ text: `NOT ${text}`, holds: (row) => !holds(row) })),
    fc.tuple(test, test).map((parts) => joined("OR", parts)),
  );
  const keyed = (partition === "shop" ? shop : sold).filter(({ text }) => / (=|IN|<) /.test(text));
  const branch = fc
    .tuple(keyed, fc.array(term, { maxLength: 3 }))
    .map(([first, rest]) => joined("AND", [first, ...rest]));
  return fc.array(branch, { minLength: 1, maxLength: 2 }).map((parts) => joined("OR", parts));
}

it.each([
  ["sales", "shop", "day"],
  ['sales."local"', "shop", "sold"],
  ['sales."global"', "sold", "day"],
] as const)("pages through just what matches in %s", async (source, partition, sort) => {
  let answered = 0;
  const orders = fc.constantFrom("", "ASC", "DESC");
  const property = fc.asyncProperty(
    clausesOn(partition),
    fc.constantFrom(1, 3, 100),
    orders,
    async ({ text, holds }, Limit, order) => {
      const orderBy = order && `ORDER BY ${partition} ${order}, ${sort} ${order}`;
      const statement = `SELECT shop, day, sold FROM ${source} WHERE ${text} ${orderBy}`;
      const pages = await pagesOf(member(), statement, { Limit }).catch((error: Error) => {
        expect(error.message).toMatch(/Overlapping|Filter Expression|non-optional|Too many/);
      });
      if (pages === undefined) {
        return;
      }
      answered++;
      const items = pages.flatMap(({ Items }) => Items);
      const matching = rows.filter(holds);
      const expected = (order === "DESC" ? matching.toReversed() : matching).map(itemOf);
      const texts = (list: object[]) => list.map((item) => JSON.stringify(item)).sort();
      expect(texts(items)).toEqual(texts(expected));
      if (order !== "" && source === "sales") {
        expect(items).toEqual(expected);
      }
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 50 });
  expect(answered).toBeGreaterThan(12);
});

/** Of each page: the days of its items, and its cost at the price of a consistent read. */
async function walk(where: string, Limit?: number): Promise<string[]> {
  const more = { Limit, ConsistentRead: true, ReturnConsumedCapacity: "TOTAL" };
  const pages = await pagesOf(member(), `SELECT day FROM sales WHERE ${where}`, more);
  return pages.map(({ Items, ConsumedCapacity }) => {
    const days = Items.map((item) => Object.values(item["day"] ?? {}));
    return `${days.join()} for ${ConsumedCapacity?.CapacityUnits}`;
  });
}

it("charges each key, found or not, and ends with the last one", async () => {
  expect(await walk("shop = 'a' AND day IN [10, 1, 0]", 1)).toEqual(["0 for 1", "10 for 2"]);
  expect(await walk("shop IN ['z', 'a'] AND day = 2", 1)).toEqual(["2 for 1", " for 1"]);
});

it("reads only the range that several conditions on the sort key leave", async () => {
  expect(await walk("shop = 'b' AND day >= 0 AND day > -5 AND day <= 2", 2)).toEqual(["0,2 for 1"]);
  expect(await walk("shop = 'b' AND day > 5 AND day < 3", 1)).toEqual([" for 1"]);
});

it("names a nested column by its last step, and fetches for a local index", async () => {
  const statement = `SELECT notes[0]."by", absent FROM sales."local" WHERE shop = 'c' AND sold = 1`;
  const { Items } = await execute(member(), statement);
  expect(Items).toEqual([itemOf({ by: "c" }), itemOf({ by: "c" })]);
});

it("refuses more than 50 keys, however they are multiplied", async () => {
  const list = (count: number) => `[${[...Array(count).keys()].join()}]`;
  await expect(walk(`shop = 'a' AND day IN ${list(50)}`)).resolves.toEqual(["0,2,10 for 50"]);
  await expect(walk(`shop IN ['a', 'b'] AND day IN ${list(26)}`)).rejects.toThrow("Too many");
  await expect(walk(`shop = 'a'${" AND (day<1 OR day>2)".repeat(70)}`)).rejects.toThrow("Too many");
});

it("ends a page at 1 MiB over all of its reads", async () => {
  await createTable(member(), tableOf("large", { id: "N" }));
  const ids = [...Array(12).keys()];
  for (const id of ids) {
    const Item = itemOf({ id, text: "x".repeat(110_000) });
    await member().call("PutItem", { TableName: "large", Item });
  }
  const pages = await pagesOf(member(), `SELECT id FROM large WHERE id IN [${ids.join()}]`);
  expect(pages.map(({ Items }) => Items.length)).toEqual([10, 2]);
  expect(pages.flatMap(({ Items }) => Items)).toEqual(ids.map((id) => itemOf({ id })));
});

it("ends a page early where each of its reads has a large filter", async () => {
  const statement =
    "SELECT shop FROM sales WHERE shop IN ['a', 'b', 'c'] AND day = 0 AND sold <> ?";
  const pages = await pagesOf(member(), statement, { Parameters: [{ S: "x".repeat(600_000) }] });
  expect(pages.map(({ Items }) => Items.length)).toEqual([2, 1]);
});

describe("a NextToken", () => {
  const statement = "SELECT * FROM sales WHERE shop = ?";
  const Parameters = [{ S: "a" }];
  const firstToken = async () =>
    (await execute(member(), statement, { Parameters, Limit: 1 })).NextToken as string;

  it("is good only for its statement and parameters", async () => {
    const NextToken = await firstToken();
    expect((await execute(member(), statement, { Parameters, NextToken })).Items).toHaveLength(3);
    for (const [other, shop] of [
      [statement, "b"],
      [`${statement} ORDER BY day DESC`, "a"],
      ['SELECT * FROM sales."local" WHERE shop = ?', "a"],
      ["DELETE FROM sales WHERE shop = ? AND day = 0", "a"],
    ] as const) {
      const reply = execute(member(), other, { Parameters: [{ S: shop }], NextToken });
      await expect(reply).rejects.toThrow("NextToken does not match request");
    }
  });

  it("leads nowhere else when it is edited", async () => {
    const [digest] = JSON.parse(atob(await firstToken())) as unknown[];
    const edited = [
      [digest, 0, itemOf({ shop: "b", day: 0 })],
      [digest, 0, itemOf({ shop: "a", day: "0" })],
      [digest, 0, { shop: { S: "a" }, day: { N: "1e99999999999" } }],
      [digest, 0, itemOf({ shop: "a" })],
      [digest, 1, null],
      [digest, -1, null],
      [digest, "0", null],
      {},
    ].map((contents) => btoa(JSON.stringify(contents)));
    for (const NextToken of [...edited, "?", btoa("[".repeat(40_000)), "A".repeat(100_000)]) {
      const reply = execute(member(), statement, { Parameters, NextToken });
      await expect(reply).rejects.toThrow(/^ValidationException/);
    }
  });
});
