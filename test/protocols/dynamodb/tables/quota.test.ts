// Tables and the keys of Redis have a quota each, and neither takes from the other's.

import { Redis } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { type DynamoDbMember, startDynamoDb } from "../support.ts";
import { addingIndex, type Described, tableOf } from "./requests.ts";

const quotaBytes = 200_000;
const text = "x".repeat(10_000);

function redisOf(db: DynamoDbMember): Redis {
  const redis = new Redis(Number(new URL(db.url).port), "127.0.0.1");
  onTestFinished(() => redis.disconnect());
  return redis;
}

async function create(db: DynamoDbMember, TableName: string): Promise<void> {
  await db.call("CreateTable", tableOf(TableName));
  await db.call("DescribeTable", { TableName });
}

function put(db: DynamoDbMember, TableName: string, id: string): Promise<unknown> {
  return db.call("PutItem", { TableName, Item: { id: { S: id }, text: { S: text } } });
}

/** How many writes succeed before the first that fails, and its message. */
async function fill(write: (at: number) => Promise<unknown>): Promise<[number, string]> {
  for (let at = 0; at < 100; at++) {
    try {
      await write(at);
    } catch (error) {
      return [at, (error as Error).message];
    }
  }
  return [100, ""];
}

test("at their quota tables refuse what grows, and go on with reads and deletes", async () => {
  await using db = await startDynamoDb({ tableQuotaBytes: quotaBytes });
  await create(db, "first");
  await create(db, "second");
  const [count, message] = await fill((at) => put(db, "first", `item-${at}`));
  expect([count, message]).toEqual([19, expect.stringContaining("--quota-table-bytes")]);
  await redisOf(db).set("key", text.repeat(30));

  const item = { TableName: "first", Key: { id: { S: "item-0" } } };
  expect(await db.call("GetItem", item)).toHaveProperty("Item");
  await db.call("DeleteItem", item);
  await put(db, "second", "a");
  await expect(put(db, "second", "b")).rejects.toThrow(message);
  // The write waits for the space of the deleted table.
  await db.call("DeleteTable", { TableName: "first" });
  await put(db, "second", "b");
});

test("neither other backups nor writes get the room of a backup that is under way", async () => {
  const tableQuotaBytes = 20_000_000;
  await using db = await startDynamoDb({ tableQuotaBytes });
  await create(db, "first");
  const putLarge = (id: string) =>
    db.call("PutItem", {
      TableName: "first",
      Item: { id: { S: id }, text: { S: text.repeat(39) } },
    });
  await Promise.all(Array.from({ length: 24 }, (_, at) => putLarge(`item-${at}`)));
  const backUp = () => db.call("CreateBackup", { TableName: "first", BackupName: "nightly" });
  const outcomes = await Promise.allSettled([backUp(), backUp(), backUp()]);
  expect(outcomes.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
  const [count, message] = await fill((at) => putLarge(`more-${at}`));
  expect([count, message]).toEqual([3, expect.stringContaining("--quota-table-bytes")]);
});

test("a full store takes no new table or index", async () => {
  await using db = await startDynamoDb({ tableQuotaBytes: 100 });
  await create(db, "first");
  await expect(db.call("CreateTable", tableOf("second"))).rejects.toThrow("quota");
  await expect(db.call("UpdateTable", addingIndex("first", "group"))).rejects.toThrow("quota");
});

test("tables take nothing of Redis' quota, and outlast eviction and FLUSHALL", async () => {
  await using db = await startDynamoDb({ dataQuotaBytes: quotaBytes });
  const redis = redisOf(db);
  const usedBytes = async () => Number(/used_memory:(\d+)/.exec(await redis.info("memory"))?.[1]);
  await create(db, "things");
  await Promise.all(Array.from({ length: 50 }, (_, at) => put(db, "things", `item-${at}`)));
  expect(await usedBytes()).toBeLessThan(1_000);
  expect(await fill((at) => redis.set(`key-${at}`, text))).toEqual([
    19,
    expect.stringMatching(/^OOM/),
  ]);
  await put(db, "things", "more");

  await redis.config("SET", "maxmemory-policy", "allkeys-lru");
  expect(await fill((at) => redis.set(`other-${at}`, text))).toEqual([100, ""]);
  expect(await redis.dbsize()).toBeGreaterThan(10);
  await redis.flushall();
  await expect.poll(usedBytes).toBeLessThan(1_000);
  const { Table } = await db.call<Described>("DescribeTable", { TableName: "things" });
  expect(Table.ItemCount).toBe(51);
  const Key = { id: { S: "item-7" } };
  expect(await db.call("GetItem", { TableName: "things", Key })).toHaveProperty("Item");
});
