// DynamoDB Streams through the API of one member.

import { DynamoDBStreamsClient, GetRecordsCommand } from "@aws-sdk/client-dynamodb-streams";
import { expect, test } from "vitest";
import { dynamoDbConfigOf } from "../../../src/testing/dynamodb.ts";
import {
  createStreamed,
  deleteTable,
  describeTable,
  iteratorOf,
  readPage,
  recordsOf,
  shardOf,
} from "./stream-reader.ts";
import { type Json, sharedDynamoDb } from "./support.ts";

const member = sharedDynamoDb();
const keyOf = (id: string) => ({ id: { S: id } });
const put = (TableName: string, id: string, more: Json = {}) =>
  member().call("PutItem", { TableName, Item: { ...keyOf(id), ...more } });

test.each([
  ["KEYS_ONLY", false, false, 3],
  ["NEW_IMAGE", true, false, 9],
  ["OLD_IMAGE", false, true, 8],
  ["NEW_AND_OLD_IMAGES", true, true, 14],
])("a stream of %s has each change once", async (viewType, hasNew, hasOld, SizeBytes) => {
  const [db, TableName, Key] = [member(), `view_${viewType}`, keyOf("a")];
  const arn = await createStreamed(db, TableName, viewType);
  const [first, second] = ["1", "22"].map((S) => ({ ...Key, v: { S } }));
  for (const Item of [first, first, second]) {
    await db.call("PutItem", { TableName, Item });
  }
  await db.call("DeleteItem", { TableName, Key });
  await db.call("DeleteItem", { TableName, Key });
  const records = await recordsOf(db, arn);
  const images = records.map(({ eventName, dynamodb }) => [
    eventName,
    dynamodb["OldImage"],
    dynamodb["NewImage"],
  ]);
  expect(images).toEqual([
    ["INSERT", undefined, hasNew ? first : undefined],
    ["MODIFY", hasOld ? first : undefined, hasNew ? second : undefined],
    ["REMOVE", hasOld ? second : undefined, undefined],
  ]);
  expect(records[1]).toMatchObject({
    eventSource: "aws:dynamodb",
    awsRegion: "us-east-1",
    dynamodb: { Keys: Key, SizeBytes, StreamViewType: viewType },
  });
  expect(records[2]).not.toHaveProperty("userIdentity");
  expect(new Set(records.map((record) => record["eventID"])).size).toBe(3);
});

test("a transaction is in the stream whole or not at all", async () => {
  const [db, TableName] = [member(), "transacted"];
  const arn = await createStreamed(db, TableName, "KEYS_ONLY");
  const transact = (ConditionExpression: string) => ({
    TransactItems: [
      { Put: { TableName, Item: keyOf("a") } },
      { Put: { TableName, Item: keyOf("b"), ConditionExpression } },
    ],
  });
  await db.refusal("TransactWriteItems", transact("attribute_exists(id)"));
  await db.call("TransactWriteItems", transact("attribute_not_exists(id)"));
  const records = await recordsOf(db, arn);
  expect(records.map(({ dynamodb }) => dynamodb["Keys"])).toEqual([keyOf("a"), keyOf("b")]);
});

test("the SDK sees who has removed an expired item", async () => {
  const [db, TableName] = [member(), "expiring"];
  const arn = await createStreamed(db, TableName, "OLD_IMAGE");
  const TimeToLiveSpecification = { Enabled: true, AttributeName: "ends" };
  await db.call("UpdateTimeToLive", { TableName, TimeToLiveSpecification });
  await put(TableName, "a", { ends: { N: `${Math.floor(Date.now() / 1000) - 5}` } });
  await expect.poll(() => recordsOf(db, arn), { timeout: 20_000 }).toHaveLength(2);
  const client = new DynamoDBStreamsClient(dynamoDbConfigOf(db.url));
  const command = new GetRecordsCommand({ ShardIterator: await iteratorOf(db, arn) });
  const { Records } = await client.send(command).finally(() => client.destroy());
  expect(Records?.[1]).toMatchObject({
    eventName: "REMOVE",
    userIdentity: { Type: "Service", PrincipalId: "dynamodb.amazonaws.com" },
    dynamodb: { ApproximateCreationDateTime: expect.any(Date), OldImage: keyOf("a") },
  });
});

test("each type of iterator begins where it says", async () => {
  const [db, TableName] = [member(), "positions"];
  const arn = await createStreamed(db, TableName, "KEYS_ONLY");
  await put(TableName, "a");
  await put(TableName, "b");
  const latest = await iteratorOf(db, arn, { ShardIteratorType: "LATEST" });
  await put(TableName, "c");
  const all = await recordsOf(db, arn);
  const numbers = all.map(({ dynamodb }) => dynamodb.SequenceNumber);
  expect(numbers).toEqual(numbers.toSorted());
  const from = (ShardIteratorType: string, start: Json) =>
    recordsOf(db, arn, { ShardIteratorType, ...start });
  expect((await readPage(db, latest)).Records).toEqual(all.slice(2));
  expect(await from("AT_SEQUENCE_NUMBER", { SequenceNumber: numbers[1] })).toEqual(all.slice(1));
  expect(await from("AFTER_SEQUENCE_NUMBER", { SequenceNumber: numbers[1] })).toEqual(all.slice(2));
  expect(await from("AT_TIMESTAMP", { Timestamp: 1 })).toEqual(all);
});

test("a page ends at its limit or after a megabyte", async () => {
  const [db, TableName] = [member(), "paged"];
  const arn = await createStreamed(db, TableName, "NEW_IMAGE");
  for (const id of "abcde") {
    await put(TableName, id, { filling: { S: "x".repeat(390_000) } });
  }
  const counts: number[] = [];
  let iterator: string | undefined = await iteratorOf(db, arn);
  for (const limit of [1, undefined, undefined, undefined]) {
    const page = await readPage(db, iterator, limit);
    counts.push(page.Records.length);
    iterator = page.NextShardIterator;
  }
  expect(counts).toEqual([1, 3, 1, 0]);
  expect(iterator).toBeDefined();
});

test("earlier streams of a name stay readable, and are listed behind the newest", async () => {
  const [db, TableName] = [member(), "renewed"];
  const first = await createStreamed(db, TableName, "KEYS_ONLY");
  await put(TableName, "a");
  await db.call("UpdateTable", { TableName, StreamSpecification: { StreamEnabled: false } });
  await put(TableName, "b");
  await describeTable(db, TableName);
  await deleteTable(db, TableName);
  const second = await createStreamed(db, TableName, "NEW_IMAGE");
  expect(await readPage(db, await iteratorOf(db, first))).toEqual({
    Records: [expect.objectContaining({ eventName: "INSERT" })],
  });
  expect(await recordsOf(db, second)).toEqual([]);
  expect(await db.call("DescribeStream", { StreamArn: first })).toMatchObject({
    StreamDescription: {
      StreamStatus: "DISABLED",
      Shards: [{ SequenceNumberRange: { EndingSequenceNumber: expect.any(String) } }],
    },
  });
  expect(await db.call("ListStreams", { TableName, Limit: 1 })).toMatchObject({
    Streams: [{ StreamArn: second }],
    LastEvaluatedStreamArn: second,
  });
  expect(await db.call("ListStreams", { TableName, ExclusiveStartStreamArn: second })).toEqual({
    Streams: [expect.objectContaining({ StreamArn: first })],
  });
});

test("what names no stream or position is refused", async () => {
  const db = member();
  const arn = await createStreamed(db, "refusing", "KEYS_ONLY");
  const shard = await shardOf(db, arn);
  const at = { ...shard, ShardIteratorType: "AT_SEQUENCE_NUMBER" };
  const atTime = { ...shard, ShardIteratorType: "AT_TIMESTAMP" };
  const cases: [operation: string, input: Json, type: string][] = [
    ["DescribeStream", {}, "Validation"],
    ["DescribeStream", { StreamArn: "x".repeat(40) }, "Validation"],
    ["DescribeStream", { StreamArn: `${arn}0` }, "ResourceNotFound"],
    ["DescribeStream", { StreamArn: arn.replace(/:\d{12}:/, ":000000000001:") }, "AccessDenied"],
    ["GetShardIterator", at, "Validation"],
    ["GetShardIterator", { ...at, SequenceNumber: "9".repeat(40) }, "Validation"],
    ["GetShardIterator", { ...at, SequenceNumber: `19${"0".repeat(29)}` }, "Validation"],
    ["GetShardIterator", { ...atTime, Timestamp: 1e300 }, "Validation"],
    ["GetShardIterator", { ...atTime, Timestamp: "1" }, "Serialization"],
    ["GetRecords", { ShardIterator: "refusing|1|2|3" }, "Validation"],
    ["GetRecords", { ShardIterator: await iteratorOf(db, arn), Limit: 1_001 }, "Validation"],
  ];
  for (const [operation, input, type] of cases) {
    expect((await db.refusal(operation, input)).type, JSON.stringify(input)).toBe(
      `${type}Exception`,
    );
  }
});
