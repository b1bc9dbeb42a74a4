// The states of a table after a change: strict for a moment, but no waiter has to sleep.

import { expect, test } from "vitest";
import { tableOf, timeToLive } from "./requests.ts";
import { VirtualTables } from "./virtual-tables.ts";

const TableName = "things";
const Key = { id: { S: "a" } };
const provisioned = (units: number) => ({
  TableName,
  BillingMode: "PROVISIONED",
  ProvisionedThroughput: { ReadCapacityUnits: units, WriteCapacityUnits: units },
});

test("a new table is CREATING for a moment, in which it is not changed or deleted", async () => {
  const tables = await VirtualTables.start(3);
  const { follower } = tables.cluster;
  expect(await tables.call("CreateTable", tableOf(TableName))).toMatchObject({
    TableDescription: { TableStatus: "CREATING" },
  });
  const creating = "Table is being created: things";
  await expect(tables.call("DeleteTable", { TableName }, follower)).rejects.toThrow(creating);
  await expect(tables.call("UpdateTable", provisioned(1))).rejects.toThrow(creating);
  await tables.cluster.run(300);
  await tables.call("UpdateTable", provisioned(1));
  await expect(tables.call("DeleteTable", { TableName })).rejects.toThrow("being updated");
  expect((await tables.describe(TableName, follower)).TableStatus).toBe("ACTIVE");
});

test("whoever was refused an item of a new table is told that it is CREATING", async () => {
  const tables = await VirtualTables.start(1);
  const notFound = "Requested resource not found";
  await tables.call("CreateTable", tableOf(TableName));
  await expect(tables.call("PutItem", { TableName, Item: Key })).rejects.toThrow(notFound);
  expect((await tables.describe(TableName)).TableStatus).toBe("CREATING");
  await expect(tables.call("GetItem", { TableName, Key })).rejects.toThrow(notFound);
  await tables.cluster.run(300);
  await tables.call("PutItem", { TableName, Item: Key });
});

test("the stream of a new table is ENABLING, without a shard, until the table is active", async () => {
  const tables = await VirtualTables.start(1);
  const { TableDescription } = await tables.call<{ TableDescription: { LatestStreamArn: string } }>(
    "CreateTable",
    {
      ...tableOf(TableName),
      StreamSpecification: { StreamEnabled: true, StreamViewType: "KEYS_ONLY" },
    },
  );
  const stream = { StreamArn: TableDescription.LatestStreamArn };
  expect(await tables.call("DescribeStream", stream)).toMatchObject({
    StreamDescription: { StreamStatus: "ENABLING", Shards: [] },
  });
  await tables.describe(TableName);
  expect(await tables.call("DescribeStream", stream)).toMatchObject({
    StreamDescription: { StreamStatus: "ENABLED", Shards: [{ ShardId: expect.any(String) }] },
  });
});

test("a waiter finds a new table active at once, and can use it through any member", async () => {
  const tables = await VirtualTables.start(3);
  await tables.call("CreateTable", tableOf(TableName));
  expect((await tables.describe(TableName, tables.cluster.follower)).TableStatus).toBe("ACTIVE");
  await tables.call("PutItem", { TableName, Item: Key });
});

test("a deleted table keeps its name for a moment, and takes no request", async () => {
  const tables = await VirtualTables.start(1);
  await tables.create(tableOf(TableName));
  await tables.call("DeleteTable", { TableName });
  expect((await tables.describe(TableName)).TableStatus).toBe("DELETING");
  await expect(tables.call("PutItem", { TableName, Item: Key })).rejects.toThrow("not found");
  await expect(tables.call("DeleteTable", { TableName })).rejects.toThrow("is being deleted");
  await expect(tables.create(tableOf(TableName))).rejects.toThrow("Table already exists");
  await tables.cluster.run(300);
  await expect(tables.describe(TableName)).rejects.toThrow("Table: things not found");
});

test("the time to live is changed once a second at most", async () => {
  const tables = await VirtualTables.start(1);
  await tables.create(tableOf(TableName));
  await tables.call("UpdateTimeToLive", timeToLive(TableName));
  const disable = () => tables.call("UpdateTimeToLive", timeToLive(TableName, false));
  await expect(disable()).rejects.toThrow("modified multiple times");
  await tables.cluster.run(1_000);
  await disable();
  await expect(disable()).rejects.toThrow("TimeToLive is already disabled");
});
