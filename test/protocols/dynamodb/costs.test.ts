// Short requests whose work could be the product of two sizes. Done naively, most take minutes.

import { beforeAll, expect, test } from "vitest";
import { type AttributeValue, evaluateCondition } from "../../../src/state/tables/index.ts";
import { createTable, pagesOf, tableOf } from "./partiql/support.ts";
import { sharedDynamoDb } from "./support.ts";

const member = sharedDynamoDb();

function times<T>(count: number, make: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => make(at));
}

function names(count: number): string[] {
  return times(count, (at) => at.toString(36));
}

function mapOf(count: number): AttributeValue {
  return { M: Object.fromEntries(names(count).map((name) => [name, { NULL: true }] as const)) };
}

function holds(kind: "contains" | "begins_with" | "<", a: AttributeValue, b: AttributeValue) {
  const [left, right] = [
    { kind: "value", value: a },
    { kind: "value", value: b },
  ] as const;
  return evaluateCondition({ kind, left, right });
}

async function fill(TableName: string, items: readonly object[]): Promise<void> {
  await createTable(member(), tableOf(TableName, { id: "N" }));
  const puts = items.map((item, at) => ({ PutRequest: { Item: { id: { N: `${at}` }, ...item } } }));
  const write = (at: number) =>
    member().call("BatchWriteItem", {
      RequestItems: { [TableName]: puts.slice(25 * at, 25 * at + 25) },
    });
  await Promise.all(times(Math.ceil(puts.length / 25), write));
}

const searches = times(150, () => "contains(a, :x)").join(" OR ");
const searched = { ":x": { S: "x" } };

beforeAll(() =>
  fill(
    "Texts",
    times(6, () => ({ a: { S: "a".repeat(400_000) } })),
  ),
);

test("a long list is searched for a large map", () => {
  const small = times(50_000, () => mapOf(0));
  expect(holds("contains", { L: small }, mapOf(30_000))).toBe(false);
  expect(holds("contains", { L: [...small, mapOf(30_000)] }, mapOf(30_000))).toBe(true);
});

test("a text is searched for a long part that nearly matches everywhere", () => {
  const S = `${"a".repeat(1_000)}b${"a".repeat(200_000)}`;
  expect(holds("contains", { S: "a".repeat(400_000) }, { S })).toBe(false);
  expect(holds("contains", { S: `${"a".repeat(100_000)}${S}` }, { S })).toBe(true);
});

test("long parts are found where the built-in search finds them", () => {
  // A Fibonacci word overlaps itself at every scale.
  let [shorter, whole] = ["a", "ab"];
  while (whole.length < 2_000) {
    [shorter, whole] = [whole, whole + shorter];
  }
  for (const at of times(100, (step) => step * 23)) {
    for (const S of ["", "a", "b"].map((end) => whole.slice(at, at + 260 + at) + end)) {
      expect(holds("contains", { S: whole }, { S })).toBe(whole.includes(S));
    }
  }
});

test("binaries are compared by as much as the shorter one has", () => {
  const all = times(9, (length) => [0, 1].map((byte) => Buffer.alloc(length, byte))).flat();
  for (const a of all) {
    for (const b of all) {
      const values = [{ B: a.toString("base64") }, { B: b.toString("base64") }] as const;
      expect(holds("<", ...values)).toBe(a.compare(b) < 0);
      expect(holds("begins_with", ...values)).toBe(a.subarray(0, b.length).equals(b));
    }
  }
});

test("two large sets are compared many times", () => {
  const item = { a: { SS: [...names(50_000), "-"] }, b: { SS: [...names(50_000), "+"] } };
  const list = times(2_000, () => ({ kind: "path", path: ["b"] }) as const);
  const operand = { kind: "path", path: ["a"] } as const;
  expect(evaluateCondition({ kind: "in", operand, list }, item)).toBe(false);
  expect(evaluateCondition({ kind: "in", operand, list: [...list, operand] }, item)).toBe(true);
});

test("the searches of a transaction's conditions count for its work", async () => {
  const refusalOf = async (count: number) => {
    const TransactItems = times(count, (at) => ({
      ConditionCheck: {
        TableName: "Texts",
        Key: { id: { N: `${at}` } },
        ConditionExpression: searches,
        ExpressionAttributeValues: searched,
      },
    }));
    return (await member().refusal("TransactWriteItems", { TransactItems })).message;
  };
  expect(await refusalOf(1)).toContain("ConditionalCheckFailed");
  expect(await refusalOf(6)).toBe("The request would read or write too much at once");
});

test("a page ends early if its filter searches each item many times", async () => {
  const scan = (FilterExpression: string) =>
    member().call("Scan", {
      TableName: "Texts",
      FilterExpression,
      ExpressionAttributeValues: searched,
    });
  expect(await scan("contains(a, :x)")).toMatchObject({ ScannedCount: 3 });
  expect(await scan(searches)).toMatchObject({ ScannedCount: 1, LastEvaluatedKey: {} });
});

test("a SELECT of very many columns has shorter pages, and misses nothing", async () => {
  await fill(
    "Small",
    times(800, () => ({})),
  );
  const columns = ["id", ...times(1_499, (at) => `c${at}`)].join();
  const pages = await pagesOf(member(), `SELECT ${columns} FROM Small`);
  expect(pages.map(({ Items }) => Items.length)).toEqual([667, 133]);
  expect(
    new Set(pages.flatMap(({ Items }) => Items.map((item) => JSON.stringify(item)))).size,
  ).toBe(800);
});

test("the keys of a request are together checked no further than one item", async () => {
  // The elements of the second are no values, but they are not looked at.
  const Keys = [{ a: { SS: names(1_000) } }, { b: { L: times(409_000, () => 0) } }];
  const TransactItems = Keys.map((Key) => ({ Get: { TableName: "Texts", Key } }));
  for (const refusal of [
    await member().refusal("BatchGetItem", { RequestItems: { Texts: { Keys } } }),
    await member().refusal("TransactGetItems", { TransactItems }),
  ]) {
    expect(refusal.message).toContain("Item size has exceeded");
  }
});

test("so are the parameters of a statement, and legacy values", async () => {
  const [a, b] = [{ SS: names(1_000) }, { L: times(409_000, () => 0) }];
  const update = { TableName: "Texts", Key: { id: { N: "0" } } };
  const entries = { a: { Value: a }, b: { Value: b } };
  const Statement = "UPDATE Texts SET a = ? SET b = ? WHERE id = 0";
  for (const refusal of [
    await member().refusal("UpdateItem", { ...update, Expected: entries }),
    await member().refusal("UpdateItem", { ...update, AttributeUpdates: entries }),
    await member().refusal("ExecuteStatement", { Statement, Parameters: [a, b] }),
  ]) {
    expect(refusal.message).toContain("Item size has exceeded");
  }
});

test("a list goes on past more backups than one read takes", async () => {
  const TableName = "Saved";
  await fill(TableName, []);
  await Promise.all(
    times(105, () => member().call("CreateBackup", { TableName, BackupName: "one" })),
  );
  const first = await member().call("ListBackups");
  const ExclusiveStartBackupArn = first["LastEvaluatedBackupArn"];
  const second = await member().call("ListBackups", { ExclusiveStartBackupArn });
  expect(first["BackupSummaries"]).toHaveLength(100);
  expect(second["BackupSummaries"]).toHaveLength(5);
});
