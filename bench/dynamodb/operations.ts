// The calls that growth.ts times, each with work that does not depend on the size of the table.

import { setTimeout as sleep } from "node:timers/promises";
import type * as tables from "@aws-sdk/client-dynamodb";
import type * as streams from "@aws-sdk/client-dynamodb-streams";
import {
  type Item,
  itemOf,
  keyOf,
  partitionOf,
  plainTable,
  queryOf,
  tableName,
  untilActive,
} from "./table.ts";

export interface Target {
  readonly client: tables.DynamoDB;
  readonly streamClient: streams.DynamoDBStreams;
  readonly tableArn: string;
  readonly streamArn: string;
  readonly shardId: string;
  /** From the beginning of that shard. */
  readonly shardIterator: string;
  readonly itemCount: number;
}

/** `number` is that of a random item; `turn` counts the calls of this row from 0. */
export type Call = (target: Target, number: number, turn: number) => Promise<unknown>;

const TableName = tableName;
const dimensions = 16;
/** Only the first items have a vector, since an exact search reads them all. */
const vectorItems = 1_000;

export const indexedTable: tables.CreateTableInput = {
  ...plainTable,
  AttributeDefinitions: [
    ...(plainTable.AttributeDefinitions ?? []),
    { AttributeName: "amount", AttributeType: "N" },
    { AttributeName: "carrier", AttributeType: "S" },
  ],
  GlobalSecondaryIndexes: [
    {
      IndexName: "by-carrier",
      KeySchema: [
        { AttributeName: "carrier", KeyType: "HASH" },
        { AttributeName: "amount", KeyType: "RANGE" },
      ],
      Projection: { ProjectionType: "KEYS_ONLY" },
    },
  ],
  VectorIndexes: [
    {
      IndexName: "similar",
      VectorAttribute: { AttributeName: "embedding" },
      Dimensions: dimensions,
      DistanceFunction: "COSINE",
      Projection: { ProjectionType: "ALL" },
    },
  ],
};

function vectorOf(number: number): tables.AttributeValue[] {
  return Array.from({ length: dimensions }, (_, at) => ({ N: Math.sin(number + at).toFixed(4) }));
}

export function indexedItemOf(number: number): Item {
  const item = itemOf(number);
  return number < vectorItems ? { ...item, embedding: { L: vectorOf(number) } } : item;
}

/** Different items, spread over the table. */
function spread({ itemCount }: Target, number: number, length: number): number[] {
  const distance = Math.floor(itemCount / length);
  return Array.from({ length }, (_, at) => (number + at * distance) % itemCount);
}

function increment(number: number): tables.Update {
  const ExpressionAttributeValues = { ":one": { N: "1" } };
  const UpdateExpression = "ADD amount :one";
  return { TableName, Key: keyOf(number), UpdateExpression, ExpressionAttributeValues };
}

function statement(Statement: string, number: number): tables.ParameterizedStatement {
  return { Statement, Parameters: Object.values(keyOf(number)) };
}

const selectOne = `SELECT * FROM ${TableName} WHERE pk = ? AND sk = ?`;
const updateOne = `UPDATE ${TableName} SET amount = amount + 1 WHERE pk = ? AND sk = ?`;

const reads: Readonly<Record<string, Call>> = {
  GetItem: ({ client }, number) => client.getItem({ TableName, Key: keyOf(number) }),
  "BatchGetItem, 25 items": (target, number) =>
    target.client.batchGetItem({
      RequestItems: { [TableName]: { Keys: spread(target, number, 25).map(keyOf) } },
    }),
  "TransactGetItems, 10 items": (target, number) =>
    target.client.transactGetItems({
      TransactItems: spread(target, number, 10).map((at) => ({
        Get: { TableName, Key: keyOf(at) },
      })),
    }),
  "Query, 10 items": ({ client }, number) => client.query(queryOf(number)),
  "Query, filter and projection": ({ client }, number) =>
    client.query({
      ...queryOf(number),
      FilterExpression: "size(carrier) < size(payload)",
      ProjectionExpression: "sk, amount",
    }),
  "Query, 10 backwards in an index partition of all items": ({ client }, number) =>
    client.query({
      TableName,
      IndexName: "by-carrier",
      KeyConditionExpression: "carrier = :carrier AND amount <= :amount",
      ExpressionAttributeValues: { ":carrier": { S: "express" }, ":amount": { N: `${number}` } },
      ScanIndexForward: false,
      Limit: 10,
    }),
  "Scan, 50 items from a key": ({ client }, number) =>
    client.scan({ TableName, ExclusiveStartKey: keyOf(number), Limit: 50 }),
  "Scan, 10 items of a segment": ({ client }, number) =>
    client.scan({ TableName, Segment: number % 16, TotalSegments: 16, Limit: 10 }),
  "SearchVectors, 10 of 1,000": ({ client }, number) =>
    client.searchVectors({
      TableName,
      IndexName: "similar",
      SearchVector: vectorOf(number),
      TopK: 10,
    }),
  "ExecuteStatement, SELECT of 10 items": ({ client }, number) =>
    client.executeStatement({
      Statement: `SELECT * FROM ${TableName} WHERE pk = ?`,
      Parameters: [partitionOf(number)],
    }),
  "BatchExecuteStatement, 25 SELECTs": (target, number) =>
    target.client.batchExecuteStatement({
      Statements: spread(target, number, 25).map((at) => statement(selectOne, at)),
    }),
};

const writes: Readonly<Record<string, Call>> = {
  "PutItem, a new item": ({ client, itemCount }, _, turn) =>
    client.putItem({ TableName, Item: itemOf(itemCount + turn) }),
  DeleteItem: ({ client, itemCount }, _, turn) =>
    client.deleteItem({ TableName, Key: keyOf(itemCount + turn) }),
  UpdateItem: ({ client }, number) => client.updateItem(increment(number)),
  "BatchWriteItem, 25 items": (target, number, turn) =>
    target.client.batchWriteItem({
      RequestItems: {
        [TableName]: spread(target, number, 25).map((at) => ({
          PutRequest: { Item: { ...itemOf(at), turn: { N: `${turn}` } } },
        })),
      },
    }),
  "TransactWriteItems, 10 updates": (target, number) =>
    target.client.transactWriteItems({
      TransactItems: spread(target, number, 10).map((at) => ({ Update: increment(at) })),
    }),
  "ExecuteStatement, UPDATE": ({ client }, number) =>
    client.executeStatement(statement(updateOne, number)),
  "ExecuteTransaction, 10 UPDATEs": (target, number) =>
    target.client.executeTransaction({
      TransactStatements: spread(target, number, 10).map((at) => statement(updateOne, at)),
    }),
};

const streamReads: Readonly<Record<string, Call>> = {
  ListStreams: ({ streamClient }) => streamClient.listStreams({ TableName }),
  DescribeStream: ({ streamClient, streamArn }) =>
    streamClient.describeStream({ StreamArn: streamArn }),
  GetShardIterator: ({ streamClient, streamArn, shardId }) =>
    streamClient.getShardIterator({
      StreamArn: streamArn,
      ShardId: shardId,
      ShardIteratorType: "LATEST",
    }),
  "GetRecords, 10 records": ({ streamClient, shardIterator }) =>
    streamClient.getRecords({ ShardIterator: shardIterator, Limit: 10 }),
};

const controls: Readonly<Record<string, Call>> = {
  DescribeTable: ({ client }) => client.describeTable({ TableName }),
  ListTables: ({ client }) => client.listTables({}),
  DescribeLimits: ({ client }) => client.describeLimits({}),
  DescribeEndpoints: ({ client }) => client.describeEndpoints({}),
  DescribeTimeToLive: ({ client }) => client.describeTimeToLive({ TableName }),
  DescribeContinuousBackups: ({ client }) => client.describeContinuousBackups({ TableName }),
  ListBackups: ({ client }) => client.listBackups({ TableName }),
  TagResource: ({ client, tableArn }, number) =>
    client.tagResource({ ResourceArn: tableArn, Tags: [{ Key: "number", Value: `${number}` }] }),
  ListTagsOfResource: ({ client, tableArn }) =>
    client.listTagsOfResource({ ResourceArn: tableArn }),
  UntagResource: ({ client, tableArn }) =>
    client.untagResource({ ResourceArn: tableArn, TagKeys: ["number"] }),
};

/** They can be repeated, in this order. */
export const repeatedCalls: Readonly<Record<string, Call>> = {
  ...reads,
  ...writes,
  ...streamReads,
  ...controls,
};

/** Calls a function, and notes under `row` how long it took. */
export type Timed = <T>(row: string, call: () => Promise<T>) => Promise<T>;

async function callBackups(client: tables.DynamoDB, timed: Timed): Promise<void> {
  const { BackupDetails } = await timed("CreateBackup", () =>
    client.createBackup({ TableName, BackupName: "backup" }),
  );
  const backup = { BackupArn: BackupDetails?.BackupArn };
  await timed("DescribeBackup", () => client.describeBackup(backup));
  await timed("  until the backup is available", async () => {
    const statusOf = async (): Promise<string | undefined> =>
      (await client.describeBackup(backup)).BackupDescription?.BackupDetails?.BackupStatus;
    while ((await statusOf()) === "CREATING") {
      await sleep(100);
    }
  });
  await timed("RestoreTableFromBackup", () =>
    client.restoreTableFromBackup({ ...backup, TargetTableName: "copy" }),
  );
  await timed("  until the restored table is active", () => untilActive(client, "copy"));
  await timed("DeleteBackup", () => client.deleteBackup(backup));
  await timed("DeleteTable", () => client.deleteTable({ TableName: "copy" }));
}

/**
 * Those that change what exists, once each. Many leave work to the background, which grows with the
 * table; their replies must not wait for it.
 */
export async function callOnce({ client }: Target, timed: Timed): Promise<void> {
  await timed("CreateTable", () => client.createTable({ ...plainTable, TableName: "other" }));
  await timed("UpdateTable, deleting an index", () =>
    client.updateTable({
      TableName,
      GlobalSecondaryIndexUpdates: [{ Delete: { IndexName: "by-carrier" } }],
    }),
  );
  await untilActive(client, TableName);
  const TimeToLiveSpecification = { Enabled: true, AttributeName: "expires" };
  await timed("UpdateTimeToLive", () =>
    client.updateTimeToLive({ TableName, TimeToLiveSpecification }),
  );
  const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true };
  await timed("UpdateContinuousBackups", () =>
    client.updateContinuousBackups({ TableName, PointInTimeRecoverySpecification }),
  );
  await callBackups(client, timed);
  await timed("RestoreTableToPointInTime", () =>
    client.restoreTableToPointInTime({
      SourceTableName: TableName,
      TargetTableName: "earlier",
      UseLatestRestorableTime: true,
    }),
  );
}
