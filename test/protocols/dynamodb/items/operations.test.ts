// The operations on items by their keys, through the API.

import { beforeAll, describe, expect, test } from "vitest";
import { type Json, sharedDynamoDb } from "../support.ts";

const member = sharedDynamoDb();
const TableName = "shop";

const keyOf = (name: string, line = 1): Json => ({ id: { S: name }, line: { N: `${line}` } });
const put = (Item: Json, more: Json = {}) => member().call("PutItem", { TableName, Item, ...more });
const get = async (Key: Json) => (await member().call("GetItem", { TableName, Key }))["Item"];

function nested(levels: number): Json {
  return levels === 1 ? { S: "core" } : { L: [nested(levels - 1)] };
}

function add(Key: Json, amount: string, more: Json = {}): Json {
  const values = { ExpressionAttributeValues: { ":amount": { N: amount } } };
  return { TableName, Key, UpdateExpression: "ADD balance :amount", ...values, ...more };
}

beforeAll(async () => {
  const keys = (hash: string, range: string) => [
    { AttributeName: hash, KeyType: "HASH" },
    { AttributeName: range, KeyType: "RANGE" },
  ];
  await member().call("CreateTable", {
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: Object.entries({ id: "S", line: "N", color: "S", price: "N" }).map(
      ([AttributeName, AttributeType]) => ({ AttributeName, AttributeType }),
    ),
    KeySchema: keys("id", "line"),
    GlobalSecondaryIndexes: [
      {
        IndexName: "__proto__",
        KeySchema: keys("color", "id"),
        Projection: { ProjectionType: "ALL" },
      },
    ],
    LocalSecondaryIndexes: [
      {
        IndexName: "byPrice",
        KeySchema: keys("id", "price"),
        Projection: { ProjectionType: "KEYS_ONLY" },
      },
    ],
  });
  await member().call("DescribeTable", { TableName });
});

describe("one item", () => {
  test("comes back canonical, under any attribute name", async () => {
    const itemOf = (number: string, set: string): Json => ({
      ...keyOf("canonical"),
      ...(JSON.parse(`{"__proto__":{"N":"${number}"},"constructor":{"NS":${set}}}`) as Json),
      more: { M: { 0: { B: "AP8=" }, empty: { S: "" } } },
    });
    await put({ ...itemOf("+01.50", '["1e1","-2"]'), line: { N: "1.0", S: null } });
    expect(JSON.stringify(await get(keyOf("canonical")))).toBe(
      JSON.stringify(itemOf("1.5", '["-2","10"]')),
    );
  });

  test("is returned as it was and as it is", async () => {
    const Key = keyOf("returned");
    const update = (ReturnValues: string) =>
      member().call("UpdateItem", add(Key, "2", { ReturnValues }));
    expect(await update("ALL_OLD")).toEqual({});
    expect(await update("UPDATED_OLD")).toEqual({ Attributes: { balance: { N: "2" } } });
    expect(await update("ALL_NEW")).toEqual({ Attributes: { ...Key, balance: { N: "6" } } });
    const failing = {
      ConditionExpression: "attribute_not_exists(id)",
      ReturnValuesOnConditionCheckFailure: "ALL_OLD",
    };
    expect(await member().refusal("DeleteItem", { TableName, Key, ...failing })).toMatchObject({
      type: "ConditionalCheckFailedException",
      Item: { balance: { N: "6" } },
    });
    await member().call("DeleteItem", { TableName, Key });
    expect(await get(Key)).toBeUndefined();
  });

  test("costs its size in the table and in each index that changes", async () => {
    const item = {
      ...keyOf("costly"),
      color: { S: "red" },
      price: { N: "1" },
      pad: { S: "p".repeat(1500) },
    };
    await put(item);
    const asked = { ReturnConsumedCapacity: "INDEXES", ReturnItemCollectionMetrics: "SIZE" };
    expect(await put({ ...item, color: { S: "tan" } }, asked)).toEqual({
      ConsumedCapacity: {
        TableName,
        CapacityUnits: 6,
        Table: { CapacityUnits: 2 },
        GlobalSecondaryIndexes: { ["__proto__"]: { CapacityUnits: 4 } },
      },
      ItemCollectionMetrics: {
        ItemCollectionKey: { id: { S: "costly" } },
        SizeEstimateRangeGB: [0, 1],
      },
    });
  });

  test.each([
    ["a number beyond all bounds", { n: { N: "2e88888888888" } }, "Number overflow"],
    ["33 levels", { n: nested(33) }, "1 validation error detected: Nesting Levels"],
    ["two types", { n: { N: "1", S: "1" } }, "more than one datatypes"],
    ["no type", { n: {} }, "AttributeValue is empty"],
    ["a number twice in a set", { n: { NS: ["2", "2.0"] } }, "contains duplicates"],
    ["a JSON number", { n: { N: 1 } }, "NUMBER_VALUE cannot be converted to String"],
    ["bad base64", { n: { B: "AP9=" } }, "Base64"],
    ["a byte too many", { n: { S: "x".repeat(409_600 - 15) } }, "Item size has exceeded"],
    [
      "a long index key",
      { color: { S: "c".repeat(2049) } },
      "Size limit exceeded for Index Key color",
    ],
    ["an index key of another type", { price: { S: "1" } }, "Type mismatch for Index Key price"],
  ])("with %s is refused and not stored", async (_name, attributes, text) => {
    const Item = { ...keyOf("refused"), ...attributes };
    expect((await member().refusal("PutItem", { TableName, Item })).message).toContain(text);
    expect(await get(keyOf("refused"))).toBeUndefined();
  });

  test("is read no further than it can be stored", async () => {
    const members = { SS: Array.from({ length: 140_000 }, (_, at) => `${at + 1e6}`) };
    const Item = { ...keyOf("refused"), a: members, b: members, c: members, d: { N: "x" } };
    expect((await member().refusal("PutItem", { TableName, Item })).message).toContain("Item size");
  });

  test("loses none of many updates at once, though they are too much work for one entry", async () => {
    const Key = keyOf("contended");
    await put({ ...Key, pad: { S: "p".repeat(400_000) } });
    await Promise.all(
      Array.from({ length: 40 }, () => member().call("UpdateItem", add(Key, "0.1"))),
    );
    expect(await get(Key)).toMatchObject({ balance: { N: "4" } });
  });
});

describe("batches", () => {
  const write = (requests: Json[]) => ({ RequestItems: { [TableName]: requests } });

  test("write nothing if one request is invalid", async () => {
    const requests = [
      { PutRequest: { Item: keyOf("batch") } },
      { DeleteRequest: { Key: { id: { S: "a" } } } },
    ];
    expect((await member().refusal("BatchWriteItem", write(requests))).message).toContain(
      "does not match the schema",
    );
    expect(await get(keyOf("batch"))).toBeUndefined();
  });

  test("write 25 full items at once, and read back 16 MiB at a time", async () => {
    const pad = { B: new Uint8Array(409_000).toBase64() };
    const Keys = Array.from({ length: 42 }, (_, line) => keyOf("full", line));
    for (const keys of [Keys.slice(0, 25), Keys.slice(25)]) {
      const requests = keys.map((key) => ({ PutRequest: { Item: { ...key, pad } } }));
      expect(await member().call("BatchWriteItem", write(requests))).toEqual({
        UnprocessedItems: {},
      });
    }
    const request = {
      Keys,
      ProjectionExpression: "id, #l",
      ExpressionAttributeNames: { "#l": "line" },
    };
    expect(await member().call("BatchGetItem", { RequestItems: { [TableName]: request } })).toEqual(
      {
        Responses: { [TableName]: Keys.slice(0, 41) },
        UnprocessedKeys: { [TableName]: { ...request, Keys: Keys.slice(41) } },
      },
    );
    const TransactItems = Keys.slice(0, 11).map((Key) => ({ Get: { TableName, Key } }));
    expect((await member().refusal("TransactGetItems", { TransactItems })).message).toContain(
      "4MB",
    );
  });
});

describe("transactions", () => {
  const [from, to] = [keyOf("account", 1), keyOf("account", 2)];
  const transfer = (amount: string) => [
    { Update: add(to, amount) },
    { Update: add(from, `-${amount}`, { ConditionExpression: "attribute_exists(balance)" }) },
  ];
  const balances = () => {
    const TransactItems = [from, to].map((Key) => ({
      Get: { TableName, Key, ProjectionExpression: "balance" },
    }));
    return member().call("TransactGetItems", { TransactItems });
  };

  test("take effect whole, and once for a token", async () => {
    const request = (amount: string) => ({
      ClientRequestToken: "transfer-1",
      TransactItems: transfer(amount),
    });
    expect(await member().refusal("TransactWriteItems", request("3"))).toMatchObject({
      type: "TransactionCanceledException",
      CancellationReasons: [{ Code: "None" }, { Code: "ConditionalCheckFailed" }],
    });
    expect(await balances()).toEqual({ Responses: [{}, {}] });
    await put({ ...from, balance: { N: "10" } });
    await Promise.all(
      ["3", "3.0", "30e-1"].map((amount) => member().call("TransactWriteItems", request(amount))),
    );
    expect((await member().refusal("TransactWriteItems", request("4"))).type).toBe(
      "IdempotentParameterMismatchException",
    );
    expect(await balances()).toEqual({
      Responses: ["7", "3"].map((N) => ({ Item: { balance: { N } } })),
    });
  });

  test("know a request again whose attributes come in another order", async () => {
    const entries = Object.entries({ ...keyOf("reordered"), tags: { SS: ["a", "b"] } });
    const send = (Item: Json) =>
      member().call("TransactWriteItems", {
        ClientRequestToken: "reordered",
        ReturnConsumedCapacity: "TOTAL",
        TransactItems: [{ Put: { TableName, Item } }],
      });
    await send(Object.fromEntries(entries));
    expect(
      await send({ ...Object.fromEntries(entries.toReversed()), tags: { SS: ["b", "a"] } }),
    ).toEqual({
      ConsumedCapacity: [{ TableName, CapacityUnits: 2, ReadCapacityUnits: 2 }],
    });
  });
});
