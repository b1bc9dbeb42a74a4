// Creating, describing, listing, changing and tagging tables.

import { expect, test } from "vitest";
import { sharedDynamoDb, startDynamoDb } from "../support.ts";
import {
  type Described,
  hashKey,
  indexedTableOf,
  indexOn,
  stringKey,
  tableOf,
} from "./requests.ts";

const member = sharedDynamoDb();
const arnOf = (name: string) => `arn:aws:dynamodb:us-east-1:123456789012:table/${name}`;
const units = (count: number) => ({ ReadCapacityUnits: count, WriteCapacityUnits: count });

async function describe(TableName: string): Promise<Described["Table"]> {
  return (await member().call<Described>("DescribeTable", { TableName })).Table;
}

async function create(input: Record<string, unknown>): Promise<Described["Table"]> {
  await member().call("CreateTable", input);
  return describe(input["TableName"] as string);
}

test("reports the settings that it was given, as Terraform compares them", async () => {
  const settings = {
    DeletionProtectionEnabled: true,
    OnDemandThroughput: { MaxReadRequestUnits: 7, MaxWriteRequestUnits: -1 },
    WarmThroughput: { ReadUnitsPerSecond: 20_000, WriteUnitsPerSecond: 5_000 },
  };
  const key = "arn:aws:kms:us-east-1:111122223333:key/mine";
  const table = await create({
    ...indexedTableOf("settings", "group"),
    ...settings,
    TableClass: "STANDARD_INFREQUENT_ACCESS",
    SSESpecification: { Enabled: true, KMSMasterKeyId: key },
  });
  expect(table).toMatchObject({
    ...settings,
    TableArn: arnOf("settings"),
    TableId: expect.stringMatching(/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/),
    BillingModeSummary: { BillingMode: "PAY_PER_REQUEST" },
    TableClassSummary: { TableClass: "STANDARD_INFREQUENT_ACCESS" },
    SSEDescription: { Status: "ENABLED", KMSMasterKeyArn: key },
    GlobalSecondaryIndexes: [{ ...indexOn("group"), WarmThroughput: { Status: "ACTIVE" } }],
  });
  const name = { TableName: "settings" };
  await expect(member().call("DeleteTable", name)).rejects.toThrow("protected against deletion");
  const change = { DeletionProtectionEnabled: false, SSESpecification: { Enabled: false } };
  await member().call("UpdateTable", { ...name, ...change });
  expect(await describe("settings")).not.toHaveProperty("SSEDescription");
  await member().call("DeleteTable", name);
  await expect.poll(() => member().call("ListTables")).toEqual({ TableNames: [] });
  expect((await create(tableOf("settings"))).TableId).not.toBe(table.TableId);
});

test("counts items and bytes exactly", async () => {
  const TableName = "counted";
  await create(indexedTableOf(TableName, "group"));
  const put = (id: string, more: object) =>
    member().call("PutItem", { TableName, Item: { id: { S: id }, ...more } });
  await put("a", { group: { S: "first" } });
  await put("a", { group: { S: "x" } });
  await put("b", {});
  await put("c", {});
  await member().call("DeleteItem", { TableName, Key: { id: { S: "c" } } });
  expect(await describe(TableName)).toMatchObject({
    ItemCount: 2,
    TableSizeBytes: 12,
    GlobalSecondaryIndexes: [{ ItemCount: 1, IndexSizeBytes: 9 }],
  });
});

test("changes the billing mode of a table and its indexes together, or not at all", async () => {
  const TableName = "billed";
  await create(indexedTableOf(TableName, "group"));
  const change = { TableName, BillingMode: "PROVISIONED", ProvisionedThroughput: units(3) };
  const refused = member().call("UpdateTable", { ...change, DeletionProtectionEnabled: true });
  await expect(refused).rejects.toThrow("must be specified for index: by-group");
  expect(await describe(TableName)).toMatchObject({ DeletionProtectionEnabled: false });
  const Update = { IndexName: "by-group", ProvisionedThroughput: units(4) };
  await member().call("UpdateTable", { ...change, GlobalSecondaryIndexUpdates: [{ Update }] });
  expect(await describe(TableName)).toMatchObject({
    BillingModeSummary: { BillingMode: "PROVISIONED" },
    ProvisionedThroughput: units(3),
    GlobalSecondaryIndexes: [{ ProvisionedThroughput: units(4) }],
  });
  await expect(member().call("UpdateTable", change)).rejects.toThrow("will not change");
  await member().call("UpdateTable", { TableName, BillingMode: "PAY_PER_REQUEST" });
  expect(await describe(TableName)).toMatchObject({
    GlobalSecondaryIndexes: [{ ProvisionedThroughput: units(0) }],
  });
});

const withIndexes = (...indexes: object[]) => ({
  AttributeDefinitions: [stringKey("id"), stringKey("group")],
  GlobalSecondaryIndexes: indexes,
});
const numbered = (count: number) => Array.from({ length: count }, (_, at) => `n${at}`);

test.each<[object, string]>([
  [{ KeySchema: undefined }, "Value null at 'keySchema'"],
  [{ KeySchema: "id" }, "SerializationException"],
  [{ KeySchema: [hashKey("other")] }, "not defined in AttributeDefinitions. Keys: [other]"],
  [{ AttributeDefinitions: [stringKey("id"), stringKey("id")] }, "Name is duplicated: id"],
  [withIndexes(), "List of GlobalSecondaryIndexes is empty"],
  [withIndexes(indexOn("id")), "Some AttributeDefinitions are not used"],
  [withIndexes(indexOn("group", { Projection: {} })), "Unknown ProjectionType: null"],
  [withIndexes(indexOn("group", { ProvisionedThroughput: units(1) })), "should not be specified"],
  [
    withIndexes(...numbered(21).map((name) => indexOn("group", { IndexName: `by-${name}` }))),
    "exceeds the per-table limit of 20",
  ],
  [
    {
      AttributeDefinitions: ["id", ...numbered(5)].map(stringKey),
      GlobalSecondaryIndexes: [indexOn("all", { KeySchema: numbered(5).map(hashKey) })],
    },
    "at most 4 HASH",
  ],
  [{ StreamSpecification: { StreamEnabled: true } }, "UpdateViewType must be specified"],
  [{ Tags: [{ Key: "a", Value: "<b>" }] }, "The Tag Value provided is invalid"],
  [{ ResourcePolicy: "{}" }, "ResourcePolicy is not supported"],
])("refuses a table with %j", async (members, words) => {
  await expect(member().call("CreateTable", tableOf("refused", members))).rejects.toThrow(words);
  await expect(describe("refused")).rejects.toThrow("ResourceNotFoundException");
});

test("takes an ARN of its own account and the request's region for a name", async () => {
  await create(tableOf(arnOf("__proto__")));
  expect((await describe("__proto__")).TableArn).toBe(arnOf("__proto__"));
  const changed = (from: string, to: string) => describe(arnOf("__proto__").replace(from, to));
  await expect(changed("us-east-1", "eu-west-1")).rejects.toThrow("Invalid AWS region in");
  await expect(changed("1234", "0000")).rejects.toThrow("AccessDeniedException");
  await expect(changed("__proto__", "a/index/b")).rejects.toThrow("Valid ARN format");
});

test("keeps 50 tags at most", async () => {
  await create(tableOf("tagged", { Tags: [{ Key: "größe", Value: "" }] }));
  const ResourceArn = arnOf("tagged");
  const tags = (keys: string[]) => keys.map((Key) => ({ Key, Value: "v" }));
  const tag = (keys: string[]) => member().call("TagResource", { ResourceArn, Tags: tags(keys) });
  await expect(tag(numbered(50))).rejects.toThrow("Number of Tags exceed");
  await tag([...numbered(49), "größe"]);
  await member().call("UntagResource", { ResourceArn, TagKeys: [...numbered(48), "absent"] });
  expect(await member().call("ListTagsOfResource", { ResourceArn })).toEqual({
    Tags: tags(["größe", "n48"]),
  });
});

test("lists tables in pages, by name", async () => {
  await using db = await startDynamoDb();
  const names = numbered(102).map((name) => `t-${name}`);
  await Promise.all(names.map((name) => db.call("CreateTable", tableOf(name))));
  const sorted = names.toSorted();
  const last = sorted[99];
  expect(await db.call("ListTables")).toEqual({
    TableNames: sorted.slice(0, 100),
    LastEvaluatedTableName: last,
  });
  expect(await db.call("ListTables", { ExclusiveStartTableName: last, Limit: 2 })).toEqual({
    TableNames: sorted.slice(100),
  });
});
