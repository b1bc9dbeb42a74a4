// make-mirror with the data of Redis, Memcached and DynamoDB.

import { DynamoDB } from "@aws-sdk/client-dynamodb";
import { expect, it, onTestFinished } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { dynamoDbConfigOf } from "../../../src/testing/dynamodb.ts";
import { drawSequence } from "../../protocols/redis/compare/compare.ts";
import { control, printed, RunningControl } from "../../support/control.ts";
import { CuttingProxy } from "../../support/cutting-proxy.ts";
import { askMemcached } from "../../support/memcached.ts";
import { chosenSeed } from "../../support/seed.ts";
import { clientOf, runLines } from "./following.ts";

process.env["AWS_EC2_METADATA_DISABLED"] = "true";

async function openSide() {
  const node = await startNode({ memory: true });
  const tables = new DynamoDB(dynamoDbConfigOf(node.clientUrl));
  onTestFinished(() => {
    tables.destroy();
    return node.close();
  });
  const { host, port } = new URL(node.clientUrl);
  const memcached = (text: string): Promise<string> => askMemcached(Number(port), text);
  const create = async (TableName: string, key = "id"): Promise<void> => {
    await tables.createTable({
      TableName,
      AttributeDefinitions: [{ AttributeName: key, AttributeType: "S" }],
      KeySchema: [{ AttributeName: key, KeyType: "HASH" }],
      BillingMode: "PAY_PER_REQUEST",
    });
    await active(TableName);
  };
  const active = (TableName: string): Promise<void> =>
    expect
      .poll(async () => (await tables.describeTable({ TableName })).Table?.TableStatus)
      .toBe("ACTIVE");
  const contents = async () => {
    const { TableNames = [] } = await tables.listTables({});
    const scans = TableNames.map(async (TableName) => (await tables.scan({ TableName })).Items);
    return [TableNames, await Promise.all(scans)];
  };
  return { host, redis: clientOf(Number(port)), memcached, tables, create, active, contents };
}

async function open() {
  const [source, target] = [await openSide(), await openSide()];
  const proxy = await CuttingProxy.to(source.host);
  onTestFinished(() => proxy.close());
  const args = [`--endpoints=${proxy.endpoint}`, "make-mirror", target.host];
  const start = (): RunningControl => {
    const running = new RunningControl(args);
    onTestFinished(() => running[Symbol.dispose]());
    return running;
  };
  const finish = async (running: RunningControl): Promise<void> => {
    running.kill("SIGINT");
    expect((await running.end()).err).toContain("has their data up to the stop");
    const verify = ["import", "--redis", "--verify", `redis://${source.host}`];
    expect(await printed([`--endpoints=${target.host}`, ...verify])).toContain("no difference");
    expect(await target.contents()).toEqual(await source.contents());
  };
  return { source, target, proxy, args, start, finish };
}

it("follows random commands of Redis, and Memcached's items with their flags", async () => {
  const { source, target, start, finish } = await open();
  await source.redis.rpush("long", ...Array.from({ length: 50_000 }, (_, at) => at));
  await source.memcached("set a 4000000000 1000 1\r\nx\r\nset gone 0 0 1\r\nx");
  const running = start();
  await expect.poll(() => running.err).toContain("3 keys and items");
  await expect(target.redis.set("a", "b")).rejects.toThrow(/^READONLY/);
  expect(await target.memcached("delete a")).toMatch(/^SERVER_ERROR .*make-mirror/);
  await source.redis.function("LOAD", "#!lua name=a\nredis.register_function('a',function()end)");
  await source.memcached("delete gone\r\nset b 7 0 2\r\nyz");
  const rng = new SeededRng(chosenSeed());
  for (let round = 0; round < 100; round++) {
    const lines = drawSequence(rng).filter(([name = ""]) => !name.startsWith("B"));
    await source.redis
      .pipeline([["select", String(rng.below(4))], ...lines.map((line) => ["call", ...line])])
      .exec();
    if (round % 10 === 0) {
      await runLines(source.redis, "SELECT 9", `SET round ${round}`);
      await target.redis.select(9);
      await expect.poll(() => target.redis.get("round")).toBe(String(round));
      await runLines(source.redis, round % 20 === 0 ? "SWAPDB 1 2" : "FLUSHDB");
    }
  }
  await finish(running);
  const items = await target.memcached("mg a v f t\r\nmg b v f t\r\nmg gone v");
  expect(items).toMatch(/^VA 1 f4000000000 t\d{3,4}\r\nx\r\nVA 2 f7 t-1\r\nyz\r\nEN\r\n$/);
  expect(await target.redis.set("a", "b")).toBe("OK");
}, 60_000);

it("follows tables: items, indexes, settings, and their end", async () => {
  const { source, target, start, finish } = await open();
  const { tables } = source;
  await Promise.all([source.create("users"), source.create("gone"), source.create("again")]);
  const TableName = "users";
  const put = (id: string, age: object) =>
    tables.putItem({ TableName, Item: { id: { S: id }, age: age as { N: string } } });
  await Promise.all(Array.from({ length: 100 }, (_, at) => put(`u\u2028${at}`, { N: `${at}` })));
  // The index that is made later would refuse it.
  await put("odd", { S: "unknown" });
  await tables.updateTable({
    TableName,
    AttributeDefinitions: [{ AttributeName: "age", AttributeType: "N" }],
    GlobalSecondaryIndexUpdates: [
      {
        Create: {
          IndexName: "by-age",
          KeySchema: [{ AttributeName: "age", KeyType: "HASH" }],
          Projection: { ProjectionType: "ALL" },
        },
      },
    ],
  });
  const running = start();
  await expect.poll(() => running.err).toContain("101 keys and items");
  const own = { TableName, Item: { id: { S: "own" } } };
  await expect(target.tables.putItem(own)).rejects.toThrow(/read-only while they mirror/);
  await expect(target.tables.deleteTable({ TableName })).rejects.toThrow(/read-only/);
  await tables.deleteItem({ TableName, Key: { id: { S: "u\u20287" } } });
  await put("new", { N: "8" });
  await Promise.all(["gone", "again"].map((name) => tables.deleteTable({ TableName: name })));
  await expect.poll(async () => (await tables.listTables({})).TableNames).toEqual(["users"]);
  await source.create("again", "other");
  await tables.putItem({ TableName: "again", Item: { other: { S: "a" } } });
  const TimeToLiveSpecification = { Enabled: true, AttributeName: "until" };
  await tables.updateTimeToLive({ TableName, TimeToLiveSpecification });
  await source.active(TableName);
  const StreamSpecification = { StreamEnabled: true, StreamViewType: "KEYS_ONLY" } as const;
  const { TableDescription } = await tables.updateTable({ TableName, StreamSpecification });
  const tags = { ResourceArn: TableDescription?.TableArn, Tags: [{ Key: "team", Value: "a" }] };
  await tables.tagResource(tags);
  await finish(running);
  const { Table } = await target.tables.describeTable({ TableName });
  const GlobalSecondaryIndexes = [{ IndexName: "by-age", ItemCount: 100 }];
  expect(Table).toMatchObject({ StreamSpecification, GlobalSecondaryIndexes });
  expect((await target.tables.listTagsOfResource(tags)).Tags).toEqual(tags.Tags);
  expect(await target.tables.describeTimeToLive({ TableName })).toMatchObject({
    TimeToLiveDescription: { AttributeName: "until" },
  });
  await target.tables.putItem(own);
}, 60_000);

it("begins when the source gets such data, and misses nothing of an outage or its own death", async () => {
  const { source, target, proxy, start, finish } = await open();
  let running = start();
  await printed([`--endpoints=${source.host}`, "put", "config", "1"]);
  await expect.poll(() => printed([`--endpoints=${target.host}`, "get", "config"])).not.toBe("");
  await source.create("first");
  await runLines(source.redis, "MSET a 1 b 1 c 1");
  await expect.poll(() => target.redis.get("a")).toBe("1");
  proxy.cut();
  await runLines(source.redis, "DEL a", "INCR c");
  proxy.heal();
  await expect.poll(() => target.redis.mget("a", "c")).toEqual([null, "2"]);
  running.kill("SIGKILL");
  await source.redis.del("b");
  await source.tables.deleteTable({ TableName: "first" });
  await source.create("second");
  running = start();
  await expect.poll(() => running.err).toContain("copied");
  await finish(running);
}, 60_000);

it("replaces the destination's own data only with --prune", async () => {
  const { source, target, args } = await open();
  await Promise.all([source.create("both"), target.create("both", "other"), target.create("own")]);
  await source.redis.set("a", "1");
  const refused = (text: string) => ({ exit: 1, err: expect.stringContaining(text) });
  expect(await control([...args, "--once"])).toMatchObject(refused("a table both of its own"));
  await target.memcached("set own 0 0 1\r\nx");
  expect(await control([...args, "--once"])).toMatchObject(refused("its own clients have written"));
  await printed([...args, "--once", "--prune"]);
  expect([await target.redis.get("a"), await target.memcached("mg own")]).toEqual(["1", "EN\r\n"]);
  expect((await target.tables.listTables({})).TableNames).toEqual(["both", "own"]);
}, 60_000);

it("keeps the copy when the source has lost its data", async () => {
  const { source, target, args } = await open();
  await runLines(source.redis, "SET a 1", "SET b 1", "SET c 1", "SET d 1", "SET e 1");
  await printed([...args, "--once"]);
  const emptied = await openSide();
  await emptied.redis.set("other", "1");
  const again = [`--endpoints=${emptied.host}`, "make-mirror", "--once", target.host];
  for (const _ of ["once", "twice"]) {
    expect((await control(again)).err).toContain("the source has lost data");
  }
  expect(await target.redis.dbsize()).toBe(5);
  await printed([...again, "--prune"]);
  expect(await target.redis.keys("*")).toEqual(["other"]);
});

it("takes the role root on both sides", async () => {
  const { source, target, args } = await open();
  await source.redis.set("a", "1");
  await source.create("table");
  for (const { host, redis } of [source, target]) {
    await runLines(redis, "ACL SETUSER rules on >rules ~* &* +@all");
    const lines = ["user add root:root", "user grant-role root root", "user add app:app"];
    const role = ["role add app", "role grant-permission app readwrite redis/ --prefix"];
    for (const line of [...lines, ...role, "user grant-role app app", "auth enable"]) {
      await printed([`--endpoints=${host}`, ...line.split(" ")]);
    }
  }
  for (const user of ["app", "rules"]) {
    await source.redis.auth(user, user);
    for (const line of ["EXPORT CHANGES ALL", "IMPORT CLAIM me 65536 FORCE"]) {
      await expect(runLines(source.redis, line)).rejects.toThrow(/^NOPERM/);
    }
  }
  await printed([...args, "--once", "--user=root:root", "--dest-user=root:root"]);
  await target.redis.auth("app", "app");
  expect(await target.redis.get("a")).toBe("1");
});
