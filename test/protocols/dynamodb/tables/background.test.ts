// The leader's background work on tables: building indexes, dropping, and the time to live.

import { expect, test } from "vitest";
import { must, SeededRng, system } from "../../../../src/base/index.ts";
import { electionTimeoutMs } from "../../../node/virtual-cluster.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { addingIndex, batchesOf, indexedTableOf, tableOf, timeToLive } from "./requests.ts";
import { VirtualTables } from "./virtual-tables.ts";

const TableName = "things";
const grouped = (at: number) => ({ group: { S: `group-${at % 7}` } });

async function filledTable(
  members: number,
  count: number,
  itemOf: (at: number) => object = grouped,
): Promise<VirtualTables> {
  const tables = await VirtualTables.start(members);
  await tables.create(tableOf(TableName));
  await tables.callAll("BatchWriteItem", batchesOf(TableName, count, itemOf));
  return tables;
}

async function indexOf(tables: VirtualTables) {
  return must((await tables.describe(TableName)).GlobalSecondaryIndexes?.[0]);
}

function nowSeconds({ cluster }: VirtualTables): number {
  return must(cluster.leader.process).clock.wallMs() / 1_000;
}

test("an index equals its table after writes and a change of the leader during its build", async () => {
  const count = 2_000;
  const tables = await filledTable(3, count);
  const { cluster } = tables;
  const rng = new SeededRng(chosenSeed());
  const changeSome = async (): Promise<void> => {
    const idOf = () => ({ id: { S: `item-${rng.next() % (count + 100)}` } });
    const puts = Array.from({ length: 10 }, () => ({
      TableName,
      Item: { ...idOf(), ...grouped(rng.next()), more: { N: String(rng.next() % 3) } },
    }));
    await tables.callAll("PutItem", puts);
    await tables.call("DeleteItem", { TableName, Key: idOf() });
  };
  await tables.call("UpdateTable", addingIndex(TableName, "group"));
  expect(await indexOf(tables)).toMatchObject({ IndexStatus: "CREATING", Backfilling: false });
  await cluster.run(900);
  while ((await indexOf(tables)).Backfilling === false) {
    await changeSome();
  }
  expect((await indexOf(tables)).ItemCount).toBeLessThan(count - 100);
  const killed = cluster.leader;
  cluster.world.kill(killed, true);
  await cluster.run(4 * electionTimeoutMs);
  cluster.world.start(killed);
  do {
    await changeSome();
  } while ((await indexOf(tables)).IndexStatus !== "ACTIVE");

  await cluster.run(electionTimeoutMs);
  const items = await tables.records("item");
  expect(await tables.records("indexEntry", killed)).toEqual(items);
  const { TableSizeBytes } = await tables.describe(TableName);
  expect(await indexOf(tables)).toMatchObject({
    ItemCount: items.length,
    IndexSizeBytes: TableSizeBytes,
  });
});

test("an index that is dropped while it is built leaves nothing behind", async () => {
  const tables = await filledTable(1, 2_000);
  await tables.call("UpdateTable", addingIndex(TableName, "group"));
  const drop = { TableName, GlobalSecondaryIndexUpdates: [{ Delete: { IndexName: "by-group" } }] };
  await expect(tables.call("UpdateTable", drop)).rejects.toThrow("resource allocation phase");
  await expect(tables.call("DeleteTable", { TableName })).rejects.toThrow("indexes are being");
  const second = tables.call("UpdateTable", addingIndex(TableName, "other"));
  await expect(second).rejects.toThrow("Only 1 online index");
  await tables.until(async () => (await indexOf(tables)).Backfilling !== false, 1);
  await tables.call("UpdateTable", drop);
  await tables.idle();
  expect(await tables.records("indexEntry")).toEqual([]);
  expect(await tables.records("counts")).toHaveLength(1);
});

test("a deleted table frees its name, and all its space once it leaves the trash, also across a restart", async () => {
  const tables = await VirtualTables.start(1);
  const { cluster } = tables;
  const member = cluster.leader;
  const create = { ...indexedTableOf(TableName, "group"), Tags: [{ Key: "a", Value: "b" }] };
  await tables.create(create);
  await tables.call("UpdateTimeToLive", timeToLive(TableName));
  const expires = { N: String(nowSeconds(tables) + 3_600) };
  await tables.callAll(
    "BatchWriteItem",
    batchesOf(TableName, 1_500, (at) => ({ ...grouped(at), expires })),
  );
  await tables.call("DeleteTable", { TableName });
  cluster.world.kill(member, true);
  cluster.world.start(member);
  await cluster.run(3 * electionTimeoutMs);
  await tables.create(create);
  expect((await tables.describe(TableName)).ItemCount).toBe(0);
  await tables.call("DeleteTable", { TableName });
  await tables.idle();
  const { trash, tableQuota } = must(member.node);
  for (const { id } of await tables.on(member, () => trash.list())) {
    await tables.on(member, () => trash.discard(system, id));
  }
  await tables.idle();
  // The counter of ids stays.
  expect(tableQuota.sizeInUseBytes).toBeLessThan(100);
});

test("items expire at their time, with their index entries", async () => {
  const tables = await VirtualTables.start(3);
  await tables.create(indexedTableOf(TableName, "group"));
  const startSeconds = Math.floor(nowSeconds(tables));
  const put = (id: string, expires: object) =>
    tables.call("PutItem", { TableName, Item: { id: { S: id }, ...grouped(0), expires } });
  const inSeconds = (seconds: number) => ({ N: String(startSeconds + seconds) });
  const ids = async (kind: "item" | "indexEntry") =>
    (await tables.records(kind))
      .map((text) => /"id":\{"S":"(\w+)/.exec(text)?.[1] ?? "")
      .toSorted();
  await put("earlier", inSeconds(5));
  await tables.call("UpdateTimeToLive", timeToLive(TableName));
  await put("past", inSeconds(-60));
  await put("soon", inSeconds(5.5));
  await put("renewed", inSeconds(5));
  await put("renewed", inSeconds(20));
  await put("text", { S: String(startSeconds) });
  await put("ancient", inSeconds(-6 * 365 * 86_400));
  await put("millis", { N: String(1_000 * startSeconds) });
  const lasting = ["ancient", "millis", "text"];

  await tables.until(() => nowSeconds(tables) > startSeconds + 4.5);
  expect(await ids("item")).toEqual([...lasting, "earlier", "renewed", "soon"].toSorted());
  await tables.until(() => nowSeconds(tables) > startSeconds + 6);
  expect(await ids("item")).toEqual([...lasting, "renewed"].toSorted());
  tables.cluster.world.kill(tables.cluster.leader, true);
  await tables.cluster.run(15_000);
  expect(await ids("item")).toEqual(lasting);
  expect(await ids("indexEntry")).toEqual(lasting);
  expect((await tables.describe(TableName)).ItemCount).toBe(lasting.length);
});

test("nothing expires once the time to live is disabled, and all does when it is enabled", async () => {
  const tables = await filledTable(1, 0);
  await tables.call("UpdateTimeToLive", timeToLive(TableName));
  const expires = { N: String(nowSeconds(tables) + 3) };
  await tables.callAll(
    "BatchWriteItem",
    batchesOf(TableName, 700, () => ({ expires })),
  );
  await tables.cluster.run(1_000);
  await tables.call("UpdateTimeToLive", timeToLive(TableName, false));
  await tables.cluster.run(5_000);
  expect((await tables.describe(TableName)).ItemCount).toBe(700);
  expect(await tables.records("expiry")).toEqual([]);
  await tables.call("UpdateTimeToLive", timeToLive(TableName));
  await tables.idle();
  expect(await tables.describe(TableName)).toMatchObject({ ItemCount: 0, TableSizeBytes: 0 });
});

test("an idle cluster writes nothing, also while items wait to expire", async () => {
  const tables = await filledTable(3, 0);
  const { cluster } = tables;
  await tables.call("UpdateTimeToLive", timeToLive(TableName));
  const expires = { N: String(nowSeconds(tables) + 7_200) };
  await tables.call("PutItem", { TableName, Item: { id: { S: "a" }, expires } });
  // What was overwritten is compacted once.
  await cluster.run(31_000);
  const { commit } = must(cluster.leader.status());
  await cluster.run(65_000);
  expect(cluster.leader.status()?.commit).toBe(commit);
});

test("a member that gets a snapshot has the tables, and goes on with their jobs", async () => {
  const tables = await VirtualTables.start(3, { snapshotCount: 10, catchUpEntries: 5 });
  const { cluster } = tables;
  const { leader, follower } = cluster;
  await tables.create(indexedTableOf(TableName, "group"));
  cluster.world.kill(follower, false);
  await tables.call("UpdateTimeToLive", timeToLive(TableName));
  const expires = { N: String(nowSeconds(tables) + 30) };
  for (const batch of batchesOf(TableName, 1_000, (at) => ({ ...grouped(at), expires }))) {
    await tables.call("BatchWriteItem", batch);
  }
  await cluster.run(10_000);
  cluster.world.start(follower);
  await cluster.run(3 * electionTimeoutMs);
  expect(cluster.lines.join("\n")).toMatch(/install.*snapshot|snapshot.*install/);
  expect(await tables.describe(TableName, follower)).toEqual(await tables.describe(TableName));
  const [own, leaders] = [follower, leader].map(({ node }) => must(node).tableQuota.sizeInUseBytes);
  expect(own).toBe(leaders);
  await tables.on(leader, () => must(leader.node).moveLeader(follower.id));
  await tables.until(async () => (await tables.describe(TableName, follower)).ItemCount === 0, 500);
});

test("a restore to a time is exact after the date was set back", async () => {
  const tables = await filledTable(1, 1);
  const { cluster } = tables;
  const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true };
  await tables.call("UpdateContinuousBackups", { TableName, PointInTimeRecoverySpecification });
  const put = async (id: string): Promise<number> => {
    await tables.call("PutItem", { TableName, Item: { id: { S: id } } });
    await cluster.run(3_000);
    const seconds = nowSeconds(tables);
    await cluster.run(1_000);
    return seconds;
  };
  const before = await put("before");
  must(cluster.leader.process).jumpWallClock(-3_600_000);
  await tables.until(async () => (await tables.records("dateCorrection")).length > 0);
  const after = await put("after");
  await put("too late");
  for (const [at, RestoreDateTime] of [before, after].entries()) {
    const TargetTableName = `restored${at}`;
    const restore = { SourceTableName: TableName, TargetTableName, RestoreDateTime };
    await tables.call("RestoreTableToPointInTime", restore);
    expect((await tables.describe(TargetTableName)).ItemCount).toBe(2 + at);
  }
});
