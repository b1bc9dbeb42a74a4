// The leader is killed under DynamoDB clients with the SDK's default settings, which talk to the
// other members: every call succeeds, and what was acknowledged is there once.

import {
  CreateTableCommand,
  DescribeTableCommand,
  DynamoDBClient,
  GetItemCommand,
  PutItemCommand,
  TransactWriteItemsCommand,
  paginateScan,
} from "@aws-sdk/client-dynamodb";
import { expect, onTestFinished, test } from "vitest";
import { dynamoDbConfigOf } from "../../src/testing/dynamodb.ts";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";
import { askRedis } from "./ask-member.ts";

process.env["AWS_EC2_METADATA_DISABLED"] = "true";

const TableName = "kills";
const counter = { pk: { S: "counter" } };

function clientOf({ endpoint }: MemberProcess): DynamoDBClient {
  const client = new DynamoDBClient(dynamoDbConfigOf(`http://${endpoint}`));
  onTestFinished(() => client.destroy());
  return client;
}

/** Puts an item, reads it back, and counts it. The SDK gives the transaction a token. */
async function writeOne(client: DynamoDBClient, name: string): Promise<void> {
  const Key = { pk: { S: name } };
  await client.send(new PutItemCommand({ TableName, Item: Key }));
  expect((await client.send(new GetItemCommand({ TableName, Key }))).Item).toEqual(Key);
  const Update = {
    TableName,
    Key: counter,
    UpdateExpression: "ADD n :one",
    ExpressionAttributeValues: { ":one": { N: "1" } },
  };
  await client.send(new TransactWriteItemsCommand({ TransactItems: [{ Update }] }));
}

test("calls succeed and nothing is lost, through two kills of the leader", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const { members } = cluster;
  const creator = clientOf(members[0] as MemberProcess);
  await creator.send(
    new CreateTableCommand({
      TableName,
      AttributeDefinitions: [{ AttributeName: "pk", AttributeType: "S" }],
      KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }],
      BillingMode: "PAY_PER_REQUEST",
    }),
  );
  await creator.send(new DescribeTableCommand({ TableName }));
  let count = 0;
  for (let kill = 1; kill <= 2; kill++) {
    const roles = await Promise.all(members.map((member) => askRedis(member, "ROLE")));
    const leader = members[roles.findIndex((role) => String(role).includes("master"))];
    const clients = members.filter((member) => member !== leader).map(clientOf);
    const killAt = count + 100;
    let killed: Promise<unknown> | undefined;
    const work = async (client: DynamoDBClient): Promise<void> => {
      while (count < killAt + 200) {
        if (count === killAt) {
          killed = leader?.stop("SIGKILL");
        }
        await writeOne(client, `item ${count++}`);
      }
    };
    await Promise.all(clients.flatMap((client) => Array.from({ length: 8 }, () => work(client))));
    expect(killed).toBeDefined();
    await killed;
    await leader?.start();
  }
  for (const client of members.map(clientOf)) {
    const pages = await Array.fromAsync(paginateScan({ client }, { TableName, Select: "COUNT" }));
    expect(pages.reduce((sum, { Count = 0 }) => sum + Count, 0)).toBe(count + 1);
    const { Item } = await client.send(new GetItemCommand({ TableName, Key: counter }));
    expect(Item?.["n"]).toEqual({ N: String(count) });
  }
}, 120_000);
