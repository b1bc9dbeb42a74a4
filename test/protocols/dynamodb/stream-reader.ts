// Creates tables of `{id, ...}` items, and reads their streams through the API.

import { expect } from "vitest";
import type { Json, RawDynamoDb } from "./support.ts";

export interface StreamRecord extends Json {
  readonly eventName: string;
  readonly dynamodb: Json & { readonly SequenceNumber: string };
}

export interface RecordPage {
  readonly Records: StreamRecord[];
  readonly NextShardIterator?: string;
}

export interface Described extends Json {
  readonly TableStatus: string;
  readonly LatestStreamArn: string;
}

export async function describeTable(db: RawDynamoDb, TableName: string): Promise<Described> {
  return (await db.call<{ Table: Described }>("DescribeTable", { TableName })).Table;
}

export async function createTable(
  db: RawDynamoDb,
  TableName: string,
  more: Json = {},
): Promise<Described> {
  await db.call("CreateTable", {
    TableName,
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    BillingMode: "PAY_PER_REQUEST",
    ...more,
  });
  return describeTable(db, TableName);
}

export async function deleteTable(db: RawDynamoDb, TableName: string): Promise<void> {
  await db.call("DeleteTable", { TableName });
  const isThere = async () => (await db.send("DescribeTable", { TableName })).ok;
  await expect.poll(isThere, { timeout: 20_000 }).toBe(false);
}

/** Returns the ARN of its stream. */
export async function createStreamed(
  db: RawDynamoDb,
  name: string,
  StreamViewType: string,
): Promise<string> {
  const StreamSpecification = { StreamEnabled: true, StreamViewType };
  return (await createTable(db, name, { StreamSpecification })).LatestStreamArn;
}

export async function shardOf(db: RawDynamoDb, StreamArn: string): Promise<Json> {
  type Reply = { StreamDescription: { Shards: { ShardId: string }[] } };
  const { StreamDescription } = await db.call<Reply>("DescribeStream", { StreamArn });
  return { StreamArn, ShardId: StreamDescription.Shards[0]?.ShardId };
}

export async function iteratorOf(db: RawDynamoDb, arn: string, start: Json = {}): Promise<string> {
  const input = { ...(await shardOf(db, arn)), ShardIteratorType: "TRIM_HORIZON", ...start };
  return (await db.call<{ ShardIterator: string }>("GetShardIterator", input)).ShardIterator;
}

export function readPage(db: RawDynamoDb, iterator?: string, Limit?: number): Promise<RecordPage> {
  return db.call("GetRecords", { ShardIterator: iterator, Limit });
}

export async function recordsOf(
  db: RawDynamoDb,
  arn: string,
  start?: Json,
): Promise<StreamRecord[]> {
  return (await readPage(db, await iteratorOf(db, arn, start))).Records;
}
