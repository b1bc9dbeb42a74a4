// quoratectl trash, with the clients of each protocol.

import { expect, test } from "vitest";
import { UndoWorld } from "./undo-world.ts";

interface Item {
  readonly id: number;
  readonly command: string;
  readonly count: number;
}

async function trashOf(world: UndoWorld): Promise<Item[]> {
  return (JSON.parse(await world.ctl("trash", "list", "-w=json")) as { items: Item[] }).items;
}

async function fill(
  { redis }: UndoWorld,
  prefix: string,
  count: number,
  value = prefix,
): Promise<void> {
  for (let first = 0; first < count; first += 500) {
    const length = Math.min(500, count - first);
    await redis.mset(Array.from({ length }, (_, at) => [`${prefix}${first + at}`, value]).flat());
  }
}

test("undoes FLUSHALL, keeps what was written since, and names the user and the time", async () => {
  await using world = await UndoWorld.start();
  await world.ctl("user", "add", "root:secret");
  await world.ctl("user", "add", "guest:secret");
  await world.ctl("auth", "enable");
  const redis = world.connect({ username: "root", password: "secret" });
  await redis.multi().mset("a", "old", "b", "old").rpush("list", 1, 2).setex("t", 500, "v").exec();
  await redis.pipeline().select(3).hset("h", "f", "v").select(0).flushall().set("a", "new").exec();
  expect((await world.run("--user=guest:secret", "trash", "list")).err).toContain(
    "permission denied",
  );
  world.flags.push("--user=root:secret");
  const [, id, at = "", until = ""] =
    /^(\d+), (\S+), root, FLUSHALL, 5 keys of databases 0 3, (\S+)\n$/.exec(
      await world.ctl("trash", "list"),
    ) ?? [];
  expect(Math.abs(Date.parse(at) - Date.now())).toBeLessThan(600_000);
  expect(Date.parse(until) - Date.parse(at)).toBe(3_600_000);
  expect(await redis.keys("*")).toEqual(["a"]);
  expect(await world.ctl("trash", "restore", `${id}`)).toContain(
    "restored 5 keys of databases 0 3",
  );
  expect([await redis.mget("a", "b"), await redis.lrange("list", 0, -1)]).toEqual([
    ["new", "old"],
    ["1", "2"],
  ]);
  expect(await redis.ttl("t")).toBeGreaterThan(0);
  expect(await redis.select(3).then(() => redis.hgetall("h"))).toEqual({ f: "v" });
  expect(await world.run("trash", "restore", "--latest")).toMatchObject({
    exit: 1,
    err: expect.stringContaining("the trash is empty"),
  });
});

test("restores in several steps, wakes blocked clients, and breaks WATCH", async () => {
  await using world = await UndoWorld.start();
  const { redis } = world;
  await fill(world, "old", 5_000);
  await redis.rpush("jobs", "first");
  await redis.eval("return redis.call('FLUSHDB')", 0);
  await fill(world, "new", 3_000);
  const [waiting, watching] = [world.connect(), world.connect()];
  const popped = waiting.blpop("jobs", 0);
  await watching.watch("old1");
  await expect.poll(() => redis.info("clients")).toContain("blocked_clients:1");
  await world.ctl("trash", "restore", "--latest");
  expect(await popped).toEqual(["jobs", "first"]);
  expect(await watching.multi().set("old1", "lost").exec()).toBeNull();
  expect([await redis.dbsize(), await redis.mget("old1", "new1")]).toEqual([8_000, ["old", "new"]]);
});

test("clients see nothing of it, and no key that has expired there comes back", async () => {
  await using world = await UndoWorld.start();
  const { redis } = world;
  const usedBytes = async () => Number(/used_memory:(\d+)/.exec(await redis.info("memory"))?.[1]);
  await fill(world, "k", 1_000, "v".repeat(1_000));
  await Promise.all(Array.from({ length: 100 }, (_, at) => redis.expire(`k${at}`, 1_000)));
  await redis.config("SET", "notify-keyspace-events", "Ex");
  const [listener, heard] = [world.connect(), [] as string[]];
  await listener.on("message", (_, key) => heard.push(key)).subscribe("__keyevent@0__:expired");
  await redis.multi().set("short", "v", "PX", 50).flushall().exec();
  expect(await usedBytes()).toBeLessThan(1_000);
  await redis.set("large", "v".repeat(500_000), "EX", 1_000);
  expect(await usedBytes()).toBeGreaterThan(500_000);
  expect(await redis.info("keyspace")).toContain("db0:keys=1,expires=1,");
  await redis.set("later", "v", "PX", 100);
  await expect.poll(() => heard).toEqual(["later"]);
  await world.ctl("trash", "restore", "--latest");
  expect([await redis.exists("short"), await redis.dbsize()]).toEqual([0, 1_001]);
});

test("undoes Memcached's flush_all", async () => {
  await using world = await UndoWorld.start();
  await world.memcached(
    "set a 7 0 3\r\nold\r\nset b 0 0 3\r\nold\r\nflush_all\r\nset b 0 0 3\r\nnew",
  );
  expect(await world.ctl("trash", "restore", "--latest")).toContain("2 keys of Memcached");
  expect(await world.memcached("get a b")).toBe(
    "VALUE a 7 3\r\nold\r\nVALUE b 0 3\r\nnew\r\nEND\r\n",
  );
});

test("undoes DeleteTable with its index and time to live, beside a new table of its name", async () => {
  await using world = await UndoWorld.start();
  const { tables } = world;
  const KeySchema = [{ AttributeName: "id", KeyType: "HASH" }];
  const index = { IndexName: "all", KeySchema, Projection: { ProjectionType: "ALL" } };
  await world.createTable("Orders", { GlobalSecondaryIndexes: [index] });
  await world.putItem("Orders", "old");
  await world.putItem("Orders", "expiring", {
    end: { N: String(Math.ceil(Date.now() / 1_000) + 2) },
  });
  const TimeToLiveSpecification = { Enabled: true, AttributeName: "end" };
  await tables.call("UpdateTimeToLive", { TableName: "Orders", TimeToLiveSpecification });
  await tables.call("DeleteTable", { TableName: "Orders" });
  expect(await world.ctl("trash", "restore", "--latest")).toMatch(/items of table Orders\n$/);
  await expect.poll(() => world.idsIn("Orders", { IndexName: "all" })).toEqual(["old"]);
  await tables.call("DeleteTable", { TableName: "Orders" });
  await world.createTable("Orders");
  await world.putItem("Orders", "new");
  expect(await world.ctl("trash", "restore", "--latest")).toContain(" as Orders-restored-1, since");
  expect([await world.idsIn("Orders"), await world.idsIn("Orders-restored-1")]).toEqual([
    ["new"],
    ["old"],
  ]);
});

test.for(["noeviction", "allkeys-lru"] as const)(
  "gives way first, oldest first, under %s",
  async (evictionPolicy) => {
    await using world = await UndoWorld.start({ dataQuotaBytes: 2_000_000, evictionPolicy });
    const value = "v".repeat(1_000);
    await fill(world, "first", 1_000, value);
    await world.redis.flushdb();
    await fill(world, "second", 100, value);
    await world.redis.flushall();
    await fill(world, "live", 1_400, value);
    expect(await world.redis.dbsize()).toBe(1_400);
    expect(await trashOf(world)).toMatchObject([{ command: "FLUSHALL", count: 100 }]);
    expect(world.lines).toContainEqual(
      expect.objectContaining({
        command: "FLUSHDB",
        message: expect.stringContaining("to make room"),
      }),
    );
  },
);

test("gives way to the items of a table", async () => {
  await using world = await UndoWorld.start({ tableQuotaBytes: 500_000 });
  for (const name of ["First", "Second"]) {
    await world.createTable(name);
    await world.putItem(name, "large", { text: { S: "v".repeat(300_000) } });
    await world.tables.call("DeleteTable", { TableName: name });
  }
  expect(await trashOf(world)).toMatchObject([{ table: "Second", count: 1 }]);
});

test.for([0, 300])("keeps nothing beyond a retention of %i ms", async (trashRetentionMs) => {
  await using world = await UndoWorld.start({ trashRetentionMs });
  await world.createTable("Gone");
  await world.tables.call("DeleteTable", { TableName: "Gone" });
  await world.redis.multi().set("k", "v").flushall().exec();
  await expect.poll(() => trashOf(world)).toEqual([]);
});

test("deletes an entry for good, and refuses what is not there or has become a replica", async () => {
  await using world = await UndoWorld.start();
  await world.redis.multi().set("k", "v").flushall().exec();
  await world.redis.call("IMPORT", "CLAIM", "owner", "1");
  expect((await world.run("trash", "restore", "--latest")).err).toContain("is a replica");
  expect((await world.run("trash", "restore", "1")).err).toContain("the trash has no entry 1");
  expect((await world.run("trash", "restore")).exit).toBe(128);
  expect(await world.ctl("trash", "delete", "--latest")).toBe(
    "Deleted 1 keys of database 0 for good\n",
  );
  expect(await trashOf(world)).toEqual([]);
});
