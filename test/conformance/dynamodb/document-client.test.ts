// The document client of AWS's SDK for JavaScript, spread over the members of a cluster.

import { CreateTableCommand, DynamoDBClient, waitUntilTableExists } from "@aws-sdk/client-dynamodb";
import { DynamoDBDocument, NumberValue, paginateScan } from "@aws-sdk/lib-dynamodb";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "../../../src/testing/index.ts";

const TableName = "Accounts";
let cluster: TestCluster;
let clients: DynamoDBDocument[];

/** The client of one member after the other. */
function db(turn: number): DynamoDBDocument {
  return clients[turn % clients.length] as DynamoDBDocument;
}

beforeAll(async () => {
  vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
  cluster = await startTestCluster(3);
  clients = cluster.members.map(({ dynamoDbConfig }) =>
    DynamoDBDocument.from(new DynamoDBClient(dynamoDbConfig)),
  );
  await db(0).send(
    new CreateTableCommand({
      TableName,
      BillingMode: "PAY_PER_REQUEST",
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    }),
  );
  await waitUntilTableExists(
    { client: db(0) as DynamoDBClient, minDelay: 1, maxWaitTime: 30 },
    { TableName },
  );
});

afterAll(async () => {
  clients.forEach((client) => client.destroy());
  await cluster.close();
});

it("reads at one member what was written at another, in every type", async () => {
  const Item = {
    id: "types",
    large: 10n ** 37n + 1n,
    fraction: -0.125,
    bytes: Uint8Array.of(0, 255),
    sets: [new Set(["a", "ü"]), new Set([1, 2]), new Set([Uint8Array.of(1)])],
    nested: { none: null, yes: true, empty: "", lists: [[], {}] },
  };
  await db(0).put({ TableName, Item });
  expect((await db(1).get({ TableName, Key: { id: "types" } })).Item).toEqual(Item);
});

it("adds decimals exactly, and loses no concurrent update", async () => {
  const add = (turn: number) =>
    db(turn).update({
      TableName,
      Key: { id: "sum" },
      UpdateExpression: "ADD amount :tenth",
      ExpressionAttributeValues: { ":tenth": NumberValue.from("0.1") },
    });
  await Promise.all(Array.from({ length: 30 }, (_, turn) => add(turn)));
  expect((await db(2).get({ TableName, Key: { id: "sum" } })).Item?.["amount"]).toBe(3);
});

it("lets one of several win a conditional put", async () => {
  const outcomes = await Promise.allSettled(
    Array.from({ length: 9 }, (_, owner) =>
      db(owner).put({
        TableName,
        Item: { id: "lock", owner },
        ConditionExpression: "attribute_not_exists(id)",
      }),
    ),
  );
  const refusals = outcomes.flatMap((each) =>
    each.status === "rejected" ? [(each.reason as Error).name] : [],
  );
  expect(refusals).toEqual(Array(8).fill("ConditionalCheckFailedException"));
});

it("makes a transfer once, at whichever member it is repeated", async () => {
  const change = (id: string, amount: number) => ({
    Update: {
      TableName,
      Key: { id },
      UpdateExpression: "ADD balance :amount",
      ExpressionAttributeValues: { ":amount": amount },
    },
  });
  const transfer = { TransactItems: [change("a", -5), change("b", 5)], ClientRequestToken: "once" };
  await db(0).transactWrite(transfer);
  await db(1).transactWrite(transfer);
  const { Responses = [] } = await db(2).transactGet({
    TransactItems: ["a", "b"].map((id) => ({ Get: { TableName, Key: { id } } })),
  });
  expect(Responses.map(({ Item }) => Item?.["balance"] as unknown)).toEqual([-5, 5]);
});

it("finds a batch again by keys, by pages and by a statement", async () => {
  const items = Array.from({ length: 25 }, (_, rank) => ({ id: `batch ${rank}`, rank }));
  const puts = items.map((Item) => ({ PutRequest: { Item } }));
  await db(0).batchWrite({ RequestItems: { [TableName]: puts } });
  const Keys = items.map(({ id }) => ({ id }));
  const { Responses } = await db(1).batchGet({ RequestItems: { [TableName]: { Keys } } });
  expect(new Set(Responses?.[TableName])).toEqual(new Set(items));
  const filter = { FilterExpression: "#r >= :r", ExpressionAttributeNames: { "#r": "rank" } };
  const input = { TableName, ...filter, ExpressionAttributeValues: { ":r": 20 } };
  const pages = await Array.fromAsync(paginateScan({ client: db(2), pageSize: 4 }, input));
  expect(new Set(pages.flatMap(({ Items }) => Items))).toEqual(new Set(items.slice(20)));
  const Statement = `SELECT * FROM ${TableName} WHERE id = ?`;
  const { Items } = await db(0).executeStatement({ Statement, Parameters: ["batch 7"] });
  expect(Items).toEqual([items[7]]);
});
