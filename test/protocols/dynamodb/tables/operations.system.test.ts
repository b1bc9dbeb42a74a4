// Tables in what operators do: backups and restores, check-data, and the comparison of members.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { must } from "../../../../src/base/index.ts";
import { tamper } from "../../../maintenance/tamper.ts";
import { printed } from "../../../support/control.ts";
import { ClusterProcesses, type MemberProcess, serverCommand } from "../../../support/processes.ts";
import { run } from "../../../support/programs.ts";
import { RawDynamoDb } from "../support.ts";
import { addingIndex, batchesOf, type Described, indexedTableOf, timeToLive } from "./requests.ts";

const TableName = "things";
const count = 600;
const patience = { timeout: 30_000 };

const clientOf = ({ endpoint }: MemberProcess) => new RawDynamoDb(`http://${endpoint}`);

async function describe(db: RawDynamoDb): Promise<Described["Table"]> {
  return (await db.call<Described>("DescribeTable", { TableName })).Table;
}

async function fill(db: RawDynamoDb): Promise<void> {
  await db.call("CreateTable", indexedTableOf(TableName, "group"));
  await describe(db);
  const itemOf = (at: number) => ({
    group: { S: `group-${at % 7}` },
    text: { S: `the original text ${at}.` },
    expires: { N: String(Math.floor(Date.now() / 1_000) + (at % 2 === 0 ? -60 : 3_600)) },
  });
  for (const batch of batchesOf(TableName, count, itemOf)) {
    await db.call("BatchWriteItem", batch);
  }
}

test("a restored cluster has the tables, and finishes the work that was under way", async () => {
  const directory = await mkdtemp(join(tmpdir(), "quorate-tables-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  const file = join(directory, "backup.db");
  await using cluster = await ClusterProcesses.start(1, []);
  const member = must(cluster.members[0]);
  const db = clientOf(member);
  await fill(db);
  const { TableId } = await describe(db);
  await db.call("UpdateTable", addingIndex(TableName, "text"));
  await printed([`--endpoints=${member.endpoint}`, "snapshot", "save", file]);
  await member.stop("SIGKILL");

  const { name, dataDirectory, peerPort } = member.options;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  expect(await run(serverCommand, "check-data", dataDirectory)).toContain("1 DynamoDB table");
  await rm(dataDirectory, { recursive: true });
  await printed([
    ...["snapshot", "restore", file, `--data-dir=${dataDirectory}`, `--name=${name}`],
    ...[`--initial-cluster=${name}=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
  ]);
  await member.start();
  const indexesOf = (ItemCount: number) => [0, 1].map(() => ({ IndexStatus: "ACTIVE", ItemCount }));
  await expect
    .poll(() => describe(db), patience)
    .toMatchObject({ TableId, ItemCount: count, GlobalSecondaryIndexes: indexesOf(count) });
  await db.call("UpdateTimeToLive", timeToLive(TableName));
  await expect
    .poll(() => describe(db), patience)
    .toMatchObject({ ItemCount: count / 2, GlobalSecondaryIndexes: indexesOf(count / 2) });
});

test("members agree on their tables, and find the one whose item differs", async () => {
  await using cluster = await ClusterProcesses.start(3, ["--corrupt-check-time=1s"]);
  const db = clientOf(must(cluster.members[0]));
  const isLogged = (pattern: RegExp): boolean =>
    cluster.members.some(({ log }) => log.split("\n").some((line) => pattern.test(line)));
  await fill(db);
  await db.call("UpdateTimeToLive", timeToLive(TableName));
  await expect.poll(async () => (await describe(db)).ItemCount, patience).toBe(count / 2);
  const agrees = /(?=.*DynamoDB clients)(?=.*"members":3).*stores: they agree/;
  await expect.poll(() => isLogged(agrees), patience).toBe(true);
  expect(isLogged(/differ/)).toBe(false);

  const tampered = must(cluster.members[2]);
  await tampered.stop();
  const { dataDirectory } = tampered.options;
  expect(await tamper(dataDirectory, "original text 45.", "ORIGINAL text 45.")).toBeGreaterThan(0);
  await tampered.start();
  await expect.poll(() => isLogged(/DynamoDB clients differ/), patience).toBe(true);
}, 90_000);
