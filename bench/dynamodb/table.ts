// The table that the benches use: partitions of ten items of 300 bytes.

import {
  type AttributeValue,
  CreateTableCommand,
  type CreateTableInput,
  DynamoDBClient,
  waitUntilTableExists,
} from "@aws-sdk/client-dynamodb";
import { dynamoDbConfigOf } from "../../src/testing/dynamodb.ts";
import { encodeRequest, sendAll } from "./raw-clients.ts";

process.env["AWS_EC2_METADATA_DISABLED"] = "true";

export type Item = Record<string, AttributeValue>;

export const tableName = "bench";
export const partitionItems = 10;
const batchItems = 25;
const fillingClients = 64;
/** Takes an item to 300 bytes, give or take the digits of its number. */
const payload = "x".repeat(232);

export const plainTable: CreateTableInput = {
  TableName: tableName,
  BillingMode: "PAY_PER_REQUEST",
  AttributeDefinitions: [
    { AttributeName: "pk", AttributeType: "S" },
    { AttributeName: "sk", AttributeType: "S" },
  ],
  KeySchema: [
    { AttributeName: "pk", KeyType: "HASH" },
    { AttributeName: "sk", KeyType: "RANGE" },
  ],
};

export function partitionOf(number: number): AttributeValue {
  return { S: `customer#${String(Math.floor(number / partitionItems)).padStart(8, "0")}` };
}

export function keyOf(number: number): Item {
  return { pk: partitionOf(number), sk: { S: `order#${number % partitionItems}` } };
}

export function itemOf(number: number): Item {
  return {
    ...keyOf(number),
    amount: { N: String(number) },
    shipped: { BOOL: number % 2 === 0 },
    carrier: { S: "express" },
    payload: { S: payload },
  };
}

/** The input of a query for the partition of that item. */
export function queryOf(number: number): {
  readonly TableName: string;
  readonly KeyConditionExpression: string;
  readonly ExpressionAttributeValues: Item;
} {
  return {
    TableName: tableName,
    KeyConditionExpression: "pk = :pk",
    ExpressionAttributeValues: { ":pk": partitionOf(number) },
  };
}

export function clientOf(port: number): DynamoDBClient {
  return new DynamoDBClient(dynamoDbConfigOf(`http://127.0.0.1:${port}`));
}

export async function untilActive(client: DynamoDBClient, TableName: string): Promise<void> {
  const waiting = { client, minDelay: 0.1, maxDelay: 1, maxWaitTime: 3_600 };
  await waitUntilTableExists(waiting, { TableName });
}

/** Creates the table and writes items 0 to `count` - 1. Resolves with items a second. */
export async function fillTable(
  port: number,
  definition: CreateTableInput,
  count: number,
  makeItem: (number: number) => Item,
): Promise<number> {
  const client = clientOf(port);
  try {
    await client.send(new CreateTableCommand(definition));
    await untilActive(client, tableName);
  } finally {
    client.destroy();
  }
  let written = 0;
  const batchesPerSecond = await sendAll(port, fillingClients, () => {
    const length = Math.min(batchItems, count - written);
    const puts = Array.from({ length }, () => ({ PutRequest: { Item: makeItem(written++) } }));
    return length === 0
      ? undefined
      : encodeRequest("BatchWriteItem", { RequestItems: { [tableName]: puts } });
  });
  return batchesPerSecond * batchItems;
}
