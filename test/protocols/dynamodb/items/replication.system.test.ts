// Items and idempotency tokens outlive the leader that took them, and a restart of every member.

import { expect, test } from "vitest";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { RawDynamoDb } from "../support.ts";

const TableName = "ledger";
const keyOf = (name: string) => ({ id: { S: name } });

test("a follower takes the largest batch, and a token is honoured once by all", async () => {
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 2_000 });
  const leader = await cluster.leader();
  const [one, other] = cluster.members
    .filter((member) => member !== leader)
    .map((member) => new RawDynamoDb(member.clientUrl)) as [RawDynamoDb, RawDynamoDb];
  await one.call("CreateTable", {
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
  });
  await one.call("DescribeTable", { TableName });
  const filler = { B: new Uint8Array(409_000).toBase64() };
  const items = Array.from({ length: 25 }, (_, at) => ({ ...keyOf(`large-${at}`), filler }));
  const requests = items.map((Item) => ({ PutRequest: { Item } }));
  await one.call("BatchWriteItem", { RequestItems: { [TableName]: requests } });

  const Key = keyOf("counter");
  const values = { ExpressionAttributeValues: { ":one": { N: "1" } } };
  const Update = { TableName, Key, UpdateExpression: "ADD calls :one", ...values };
  const addOnce = async (db: RawDynamoDb): Promise<void> => {
    await db.call("TransactWriteItems", {
      ClientRequestToken: "once",
      TransactItems: [{ Update }],
    });
    expect(await db.call("GetItem", { TableName, Key })).toEqual({
      Item: { ...Key, calls: { N: "1" } },
    });
  };
  await addOnce(one);
  await cluster.killLeader();
  await cluster.leader();
  await addOnce(other);
  await Promise.all(
    cluster.members.filter(({ running }) => running).map((member) => member.kill()),
  );
  await Promise.all(cluster.members.map((member) => member.start()));
  await cluster.leader();
  const restarted = new RawDynamoDb(leader.clientUrl);
  await addOnce(restarted);
  expect(await restarted.call("GetItem", { TableName, Key: keyOf("large-24") })).toEqual({
    Item: items[24],
  });
}, 120_000);
