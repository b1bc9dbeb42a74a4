// Backups of tables and their restores through the API of one member.

import { expect, test } from "vitest";
import { createTable, deleteTable, describeTable } from "./stream-reader.ts";
import { type Json, type RawDynamoDb, sharedDynamoDb, startDynamoDb } from "./support.ts";

const member = sharedDynamoDb();
const units = { ReadCapacityUnits: 3, WriteCapacityUnits: 4 };
const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true };

const indexOn = (AttributeName: string) => ({
  IndexName: `by_${AttributeName}`,
  KeySchema: [{ AttributeName, KeyType: "HASH" }],
  Projection: { ProjectionType: "ALL" },
});
const indexed = {
  AttributeDefinitions: ["id", "color", "shape"].map((AttributeName) => ({
    AttributeName,
    AttributeType: "S",
  })),
  GlobalSecondaryIndexes: [indexOn("color"), indexOn("shape")],
};

async function backUp(db: RawDynamoDb, TableName: string): Promise<string> {
  type Reply = { BackupDetails: { BackupArn: string } };
  const reply = await db.call<Reply>("CreateBackup", { TableName, BackupName: "nightly" });
  return reply.BackupDetails.BackupArn;
}

async function itemsOf(TableName: string, IndexName?: string): Promise<Json[]> {
  return (await member().call<{ Items: Json[] }>("Scan", { TableName, IndexName })).Items;
}

test("a backup outlives its table, and brings back its items and indexes", async () => {
  const [db, TableName] = [member(), "shapes"];
  await createTable(db, TableName, indexed);
  const Item = { id: { S: "a" }, color: { S: "red" } };
  await db.call("PutItem", { TableName, Item });
  const BackupArn = await backUp(db, TableName);
  await db.call("PutItem", { TableName, Item: { id: { S: "later" } } });
  await deleteTable(db, TableName);
  expect(await db.call("DescribeBackup", { BackupArn })).toMatchObject({
    BackupDescription: {
      BackupDetails: { BackupStatus: "AVAILABLE", BackupSizeBytes: 11 },
      SourceTableDetails: { TableName, ItemCount: 1, BillingMode: "PAY_PER_REQUEST" },
      SourceTableFeatureDetails: { GlobalSecondaryIndexes: indexed.GlobalSecondaryIndexes },
    },
  });
  const restore = { BackupArn, TargetTableName: TableName };
  expect(await db.call("RestoreTableFromBackup", restore)).toMatchObject({
    TableDescription: { TableStatus: "CREATING", RestoreSummary: { RestoreInProgress: true } },
  });
  expect(await describeTable(db, TableName)).toMatchObject({
    TableStatus: "ACTIVE",
    RestoreSummary: { SourceBackupArn: BackupArn, RestoreInProgress: false },
  });
  // Whoever has seen the table active is not kept waiting.
  await db.call("DeleteBackup", { BackupArn });
  expect((await db.refusal("DescribeBackup", { BackupArn })).type).toBe("BackupNotFoundException");
  expect(await itemsOf(TableName)).toEqual([Item]);
  expect(await itemsOf(TableName, "by_color")).toEqual([Item]);
  expect(await itemsOf(TableName, "by_shape")).toEqual([]);
});

test("a restore takes overrides of billing, encryption and indexes", async () => {
  const db = member();
  await createTable(db, "overridden", indexed);
  const restore = { BackupArn: await backUp(db, "overridden"), TargetTableName: "provisioned" };
  const provisioned = { BillingModeOverride: "PROVISIONED", ProvisionedThroughputOverride: units };
  const other = { ...indexOn("color"), Projection: { ProjectionType: "KEYS_ONLY" } };
  const refused: [Json, string][] = [
    [{ BillingModeOverride: "PROVISIONED" }, "must both be specified"],
    [{ ProvisionedThroughputOverride: units }, "Neither"],
    [provisioned, "must be specified for index: by_color"],
    [{ GlobalSecondaryIndexOverride: [other] }, "does not match"],
    [{ GlobalSecondaryIndexOverride: [indexOn("color"), indexOn("color")] }, "Duplicate"],
  ];
  for (const [overrides, text] of refused) {
    const refusal = await db.refusal("RestoreTableFromBackup", { ...restore, ...overrides });
    expect(refusal.message).toContain(text);
  }
  await db.call("RestoreTableFromBackup", {
    ...restore,
    ...provisioned,
    GlobalSecondaryIndexOverride: [{ ...indexOn("shape"), ProvisionedThroughput: units }],
    SSESpecificationOverride: { Enabled: true },
  });
  expect(await describeTable(db, "provisioned")).toMatchObject({
    ProvisionedThroughput: units,
    AttributeDefinitions: [{ AttributeName: "id" }, { AttributeName: "shape" }],
    GlobalSecondaryIndexes: [{ IndexName: "by_shape", ProvisionedThroughput: units }],
    SSEDescription: { Status: "ENABLED" },
  });
  await db.call("RestoreTableFromBackup", {
    BackupArn: await backUp(db, "provisioned"),
    TargetTableName: "by_request",
    BillingModeOverride: "PAY_PER_REQUEST",
  });
  expect(await describeTable(db, "by_request")).toMatchObject({
    BillingModeSummary: { BillingMode: "PAY_PER_REQUEST" },
    GlobalSecondaryIndexes: [{ ProvisionedThroughput: { ReadCapacityUnits: 0 } }],
  });
});

test("backups are listed in pages, by table, time and type", async () => {
  const [db, TableName] = [member(), "listed"];
  await createTable(db, TableName);
  const arns = [await backUp(db, TableName), await backUp(db, TableName)];
  const list = async (input: Json) => {
    type Reply = { BackupSummaries: { BackupArn: string }[]; LastEvaluatedBackupArn?: string };
    const reply = await db.call<Reply>("ListBackups", { TableName, ...input });
    return [reply.BackupSummaries.map(({ BackupArn }) => BackupArn), reply.LastEvaluatedBackupArn];
  };
  expect(await list({ Limit: 1 })).toEqual([[arns[0]], arns[0]]);
  expect(await list({ Limit: 1, ExclusiveStartBackupArn: arns[0] })).toEqual([
    [arns[1]],
    undefined,
  ]);
  expect(await list({ TimeRangeLowerBound: 1, BackupType: "ALL" })).toEqual([arns, undefined]);
  expect(await list({ TimeRangeUpperBound: 1 })).toEqual([[], undefined]);
  expect(await list({ BackupType: "SYSTEM" })).toEqual([[], undefined]);
});

test("a table is restored to each time that was reported as the latest", async () => {
  const [db, TableName] = [member(), "recovered"];
  const { TableArn } = await createTable(db, TableName);
  const restore = { SourceTableArn: TableArn, TargetTableName: "refused" };
  const refusalOf = async (time: Json) =>
    (await db.refusal("RestoreTableToPointInTime", { ...restore, ...time })).type;
  expect(await refusalOf({ UseLatestRestorableTime: true })).toMatch(/^PointInTimeRecoveryUnav/);
  await db.call("UpdateContinuousBackups", { TableName, PointInTimeRecoverySpecification });
  const latest = async (): Promise<number> => {
    const reply = JSON.stringify(await db.call("DescribeContinuousBackups", { TableName }));
    return Number(/"LatestRestorableDateTime":([\d.]+)/.exec(reply)?.[1]);
  };
  // By their times, since two writes may share a millisecond.
  const items = new Map<number, Json>();
  for (let version = 0; items.size < 3; version++) {
    const Item = { id: { S: "a" }, version: { N: `${version}` } };
    await db.call("PutItem", { TableName, Item });
    items.set(await latest(), Item);
  }
  for (const [RestoreDateTime, item] of items) {
    const TargetTableName = `at${RestoreDateTime}`;
    await db.call("RestoreTableToPointInTime", { ...restore, TargetTableName, RestoreDateTime });
    await describeTable(db, TargetTableName);
    expect(await itemsOf(TargetTableName)).toEqual([item]);
  }
  for (const RestoreDateTime of [-1e300, 0, Date.now() / 1000 + 3_600, 1e300]) {
    expect(await refusalOf({ RestoreDateTime })).toBe("InvalidRestoreTimeException");
  }
});

test("a backup that would not fit into the quota is refused until another is deleted", async () => {
  await using db = await startDynamoDb({ tableQuotaBytes: 1_000_000 });
  await createTable(db, "large");
  const Item = { id: { S: "a" }, filling: { S: "x".repeat(390_000) } };
  await db.call("PutItem", { TableName: "large", Item });
  const BackupArn = await backUp(db, "large");
  await expect(backUp(db, "large")).rejects.toThrow(/quota/i);
  const restore = { BackupArn, TargetTableName: "second" };
  await expect(db.call("RestoreTableFromBackup", restore)).rejects.toThrow(/quota/i);
  await db.call("DeleteBackup", { BackupArn });
  await expect.poll(() => backUp(db, "large"), { timeout: 20_000 }).toContain("/backup/");
});
