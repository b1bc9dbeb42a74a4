// Streams, backups and restores through restarts and changes of the leader, and with users.

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DynamoDB } from "@aws-sdk/client-dynamodb";
import { DynamoDBStreams } from "@aws-sdk/client-dynamodb-streams";
import { expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { connect } from "../../../src/client/transport/index.ts";
import { startNode } from "../../../src/server/index.ts";
import { dynamoDbConfigOf } from "../../../src/testing/dynamodb.ts";
import { startTestCluster } from "../../../src/testing/index.ts";
import { createStreamed, describeTable, iteratorOf, readPage } from "./stream-reader.ts";
import { type Json, RawDynamoDb, startDynamoDb } from "./support.ts";

const TableName = "source";
const itemCount = 20_000;
const patience = { timeout: 120_000 };

/** Gives the items from `first` on a text, or deletes them. */
function write(db: RawDynamoDb, first: number, text?: string): Promise<Json> {
  const requests = Array.from({ length: 25 }, (_, at) => {
    const Key = { id: { S: `${first + at}` } };
    return text
      ? { PutRequest: { Item: { ...Key, body: { S: text } } } }
      : { DeleteRequest: { Key } };
  });
  return db.call("BatchWriteItem", { RequestItems: { [TableName]: requests } });
}

async function fill(db: RawDynamoDb): Promise<void> {
  for (let first = 0; first < itemCount; first += 1_000) {
    await Promise.all(Array.from({ length: 40 }, (_, at) => write(db, first + 25 * at, "first")));
  }
}

/** Overwrites, deletes and adds some. */
function disturb(db: RawDynamoDb, round: number): Promise<unknown> {
  const at = 100 * round;
  return Promise.all([
    write(db, at, "late"),
    write(db, at + 50),
    write(db, itemCount + at, "late"),
  ]);
}

async function expectFirstItems(db: RawDynamoDb, name: string): Promise<void> {
  await expect
    .poll(() => describeTable(db, name), patience)
    .toMatchObject({ TableStatus: "ACTIVE" });
  const texts = new Map<string, number>();
  let ExclusiveStartKey: unknown;
  do {
    type Page = { Items: { body: { S: string } }[]; LastEvaluatedKey?: unknown };
    const page = await db.call<Page>("Scan", { TableName: name, ExclusiveStartKey });
    page.Items.forEach(({ body }) => texts.set(body.S, (texts.get(body.S) ?? 0) + 1));
    ExclusiveStartKey = page.LastEvaluatedKey;
  } while (ExclusiveStartKey !== undefined);
  expect([...texts]).toEqual([["first", itemCount]]);
}

async function beginBackup(db: RawDynamoDb): Promise<string> {
  type Reply = { BackupDetails: { BackupArn: string } };
  const reply = await db.call<Reply>("CreateBackup", { TableName, BackupName: "nightly" });
  return reply.BackupDetails.BackupArn;
}

async function statusOf(db: RawDynamoDb, BackupArn: string): Promise<string> {
  type Reply = { BackupDescription: { BackupDetails: { BackupStatus: string } } };
  const reply = await db.call<Reply>("DescribeBackup", { BackupArn });
  return reply.BackupDescription.BackupDetails.BackupStatus;
}

test("a backup and an iterator outlive the leader that has begun them", async () => {
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 2_000 });
  const leader = await cluster.leader();
  const first = new RawDynamoDb(leader.clientUrl);
  const arn = await createStreamed(first, TableName, "KEYS_ONLY");
  await fill(first);
  const latest = await iteratorOf(first, arn, { ShardIteratorType: "LATEST" });
  const BackupArn = await beginBackup(first);
  await disturb(first, 0);
  expect(await statusOf(first, BackupArn)).toBe("CREATING");
  await leader.kill();
  await cluster.leader();
  await leader.start();
  const members = cluster.clientUrls.map((url) => new RawDynamoDb(url));
  await disturb(first, 1);
  await first.call("DeleteTable", { TableName });
  await expect.poll(() => statusOf(first, BackupArn), patience).toBe("AVAILABLE");
  await first.call("RestoreTableFromBackup", { BackupArn, TargetTableName: "restored" });
  const numbers: string[] = [];
  let iterator: string | undefined = latest;
  for (const member of members) {
    await expectFirstItems(member, "restored");
    const page = await readPage(member, iterator, 50);
    numbers.push(...page.Records.map(({ dynamodb }) => dynamodb.SequenceNumber));
    iterator = page.NextShardIterator;
  }
  expect(iterator).toBeUndefined();
  expect(numbers).toHaveLength(150);
  expect(numbers).toEqual([...new Set(numbers)].toSorted());
}, 300_000);

test("a restore to a point in time goes on after a restart, with its items on disk", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "quorate-restore-"));
  await using before = await startNode({ dataDir: folder.path });
  const first = new RawDynamoDb(before.clientUrl);
  const arn = await createStreamed(first, TableName, "NEW_IMAGE");
  await fill(first);
  const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true };
  await first.call("UpdateContinuousBackups", { TableName, PointInTimeRecoverySpecification });
  const iterator = await iteratorOf(first, arn);
  await first.call("RestoreTableToPointInTime", {
    SourceTableName: TableName,
    TargetTableName: "restored",
    UseLatestRestorableTime: true,
  });
  await disturb(first, 0);
  const early = await first.refusal("Scan", { TableName: "restored" });
  expect(early.type).toBe("ResourceNotFoundException");
  await before.close();
  await using after = await startNode({ dataDir: folder.path });
  const second = new RawDynamoDb(after.clientUrl);
  await disturb(second, 1);
  expect((await readPage(second, iterator)).Records).toHaveLength(1_000);
  await expectFirstItems(second, "restored");
}, 300_000);

test("streams and backups are under the permissions of their tables", async () => {
  await using db = await startDynamoDb();
  const [open, hidden] = [
    await createStreamed(db, TableName, "NEW_IMAGE"),
    await createStreamed(db, "hidden", "NEW_IMAGE"),
  ];
  const ShardIterator = await iteratorOf(db, hidden);
  const BackupArn = await beginBackup(db);
  const made = await new DynamoDB(dynamoDbConfigOf(db.url)).createBackup({
    TableName: "hidden",
    BackupName: "nightly",
  });
  const hiddenBackup = { BackupArn: made.BackupDetails?.BackupArn };
  await using admin = connect({ endpoints: [db.url] });
  for (const name of ["root", "app"]) {
    await admin.userAdd({ name, password: "password" });
    await admin.roleAdd({ name });
    await admin.userGrantRole({ user: name, role: name });
  }
  const [read, write] = [0, 1];
  for (const [table, permType] of [
    [TableName, read],
    ["own", write],
    ["hidden", write],
  ] as const) {
    const perm = { permType, key: utf8(`dynamodb/${table}`), rangeEnd: utf8("") };
    await admin.roleGrantPermission({ name: "app", perm });
  }
  const { id, secret } = await admin.accessKeyCreate({ user: "app" });
  await admin.authEnable();
  const credentials = { accessKeyId: id, secretAccessKey: secret };
  const tables = new DynamoDB({ ...dynamoDbConfigOf(db.url), credentials });
  const streams = new DynamoDBStreams({ ...dynamoDbConfigOf(db.url), credentials });
  const recovery = { PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: false } };
  const denied = [
    () => streams.describeStream({ StreamArn: hidden }),
    () => streams.getRecords({ ShardIterator }),
    () => streams.listStreams({ TableName: "hidden" }),
    () => tables.createBackup({ TableName, BackupName: "unwritable" }),
    () => tables.createBackup({ TableName: "hidden", BackupName: "unreadable" }),
    () => tables.describeBackup(hiddenBackup),
    () => tables.deleteBackup({ BackupArn }),
    () => tables.updateContinuousBackups({ TableName, ...recovery }),
    () => tables.restoreTableFromBackup({ ...hiddenBackup, TargetTableName: "own" }),
    () => tables.restoreTableFromBackup({ BackupArn, TargetTableName: "foreign" }),
  ];
  for (const call of denied) {
    await expect(call(), String(call)).rejects.toMatchObject({ name: "AccessDeniedException" });
  }
  expect((await streams.listStreams()).Streams).toMatchObject([{ StreamArn: open }]);
  expect((await tables.listBackups()).BackupSummaries).toMatchObject([{ BackupArn }]);
  await tables.restoreTableFromBackup({ BackupArn, TargetTableName: "own" });
  tables.destroy();
  streams.destroy();
}, 60_000);
