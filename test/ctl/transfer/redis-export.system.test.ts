// quoratectl export --redis writes a point-in-time file or none.

import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { expect, it, onTestFinished, vi } from "vitest";
import { fromUtf8 } from "../../../src/base/index.ts";
import { RedisConnection } from "../../../src/ctl/transfer/redis/redis-connection.ts";
import { readDump } from "../../../src/ctl/transfer/redis/redis-large-values.ts";
import { keysOfFile } from "../../../src/ctl/transfer/redis/redis-source.ts";
import { PinnedTree } from "../../../src/state/records/tree-reader.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { isRedisInstalled, RedisServer } from "../../protocols/redis/compare/redis-server.ts";
import { control, printed } from "../../support/control.ts";

async function openMember() {
  const directory = mkdtempSync(join(tmpdir(), "quorate-export-"));
  const node = await startNode({ memory: true });
  const port = Number(new URL(node.clientUrl).port);
  const connect = (): Redis => {
    const redis = new Redis(port, "127.0.0.1", { enableReadyCheck: false });
    onTestFinished(() => redis.disconnect());
    return redis;
  };
  onTestFinished(async () => {
    await node.close();
    rmSync(directory, { recursive: true });
  });
  const at = `--endpoints=${node.clientUrl}`;
  const file = join(directory, "dump.rdb");
  const exporting = (...args: string[]) =>
    control([at, "export", "--redis", `--output=${file}`, ...args]);
  return { node, port, at, file, connect, redis: connect(), exporting };
}

/** More than a piece. */
async function fill(redis: Redis, prefix = "filler:"): Promise<void> {
  await Promise.all(Array.from({ length: 40 }, (_, at) => redis.set(prefix + at, "v".repeat(1e5))));
}

/** Calls `work` before each piece but the first is asked for. */
function betweenPieces(work: () => Promise<unknown>): void {
  const spy = vi.spyOn(RedisConnection.prototype, "run");
  spy.mockImplementation(async function (this: RedisConnection, words) {
    if (words[1] === "NEXT") {
      await work();
    }
    return (await this.runAll([words]))[0] ?? null;
  });
  onTestFinished(() => spy.mockRestore());
}

it("has each of 20 jobs exactly once while they move between lists", async () => {
  const { redis, connect, file, exporting } = await openMember();
  await fill(redis);
  const jobs = Array.from({ length: 20 }, (_, at) => `job ${at}`);
  await Promise.all(jobs.map((job, at) => redis.rpush(`list:${at}:0`, job)));
  let round = 0;
  const moveAll = (): Promise<unknown> => {
    const [from, to] = [round, ++round];
    return Promise.all(
      jobs.map((_, at) => redis.lmove(`list:${at}:${from}`, `list:${at}:${to}`, "LEFT", "RIGHT")),
    );
  };
  betweenPieces(moveAll);
  const state = { isExported: false };
  const outcome = exporting().finally(() => (state.isExported = true));
  while (!state.isExported) {
    await moveAll();
  }
  expect(await outcome).toMatchObject({ exit: 0, out: `60 keys exported to ${file}\n` });
  const found: string[] = [];
  for await (const key of keysOfFile(file)) {
    const value = await readDump(key.dumped() as Uint8Array);
    found.push(...(value?.type === "list" ? Array.from(value.elements, fromUtf8) : []));
  }
  expect(found.sort()).toEqual(jobs.sort());
  expect(await connect().llen(`list:0:${round}`)).toBe(1);
});

it("is what import reads from another cluster, whatever is written there", async () => {
  const [source, target] = await Promise.all([openMember(), openMember()]);
  await fill(source.redis);
  betweenPieces(() => source.redis.flushall());
  const imported = await printed([
    target.at,
    "import",
    "--redis",
    `redis://127.0.0.1:${source.port}`,
  ]);
  expect([imported, await source.redis.dbsize()]).toEqual(["40 keys imported\n", 0]);
});

it("leaves no file when the member stops", async () => {
  const { node, redis, file, exporting } = await openMember();
  await fill(redis);
  betweenPieces(() => node.close());
  expect((await exporting()).exit).not.toBe(0);
  expect([existsSync(file), existsSync(`${file}.part`)]).toEqual([false, false]);
});

it("waits for its turn, and frees the revision of a client that has gone", async () => {
  const { redis, connect, exporting } = await openMember();
  await fill(redis);
  const release = vi.spyOn(PinnedTree.prototype, "release");
  const [first, second] = [connect(), connect()];
  await Promise.all([first.call("EXPORT", "BEGIN"), second.call("EXPORT", "BEGIN")]);
  await expect(redis.call("EXPORT", "BEGIN")).rejects.toThrow("TRYAGAIN");
  const outcome = exporting();
  await expect.poll(() => redis.info("errorstats")).toContain("TRYAGAIN:count=2");
  first.disconnect();
  expect((await outcome).exit).toBe(0);
  expect(release).toHaveBeenCalledTimes(2);
  await second.call("RESET");
  await expect.poll(() => release.mock.calls.length).toBe(3);
  await expect(second.call("EXPORT", "NEXT")).rejects.toThrow("no export is under way");
  release.mockRestore();
});

it("needs the right to read all of redis/, from its first piece to its last", async () => {
  const { redis, at, file, exporting } = await openMember();
  await fill(redis);
  await redis.call("ACL", "SETUSER", "ruled", "on", ">secret", "+@read", "~filler:1*");
  const run = (line: string) => printed([at, "--user=root:secret", ...line.split(" ")]);
  for (const line of ["user add root:secret", "user add app:secret", "role add reader"]) {
    await printed([at, ...line.split(" ")]);
  }
  await printed([at, "auth", "enable"]);
  await run("user grant-role app reader");
  await run("role grant-permission reader read redis/0/ --prefix");
  const denied = { exit: 1, err: expect.stringContaining("NOPERM") };
  expect(await exporting("--user=app:secret")).toMatchObject(denied);
  expect(await exporting("--user=ruled:secret", "filler:")).toMatchObject(denied);
  expect(await exporting("--user=ruled:secret")).toMatchObject(denied);
  expect(existsSync(file)).toBe(false);
  expect((await exporting("--user=ruled:secret", "filler:1")).out).toContain("11 keys");
  await run("role grant-permission reader read redis/ --prefix");
  expect((await exporting("--user=app:secret")).out).toContain("40 keys");
  const before = readFileSync(file);
  betweenPieces(() => run("user revoke-role app reader"));
  expect(await exporting("--user=app:secret")).toMatchObject(denied);
  expect(readFileSync(file).equals(before)).toBe(true);
});

it.skipIf(!isRedisInstalled())("says what is needed of a server that cannot do it", async () => {
  await using server = await RedisServer.start();
  expect(await control([`--endpoints=127.0.0.1:${server.port}`, "export", "--redis"])).toEqual({
    exit: 1,
    out: "",
    err: expect.stringContaining("needs a member of Quorate 0.3.0 or later"),
  });
});

it.skipIf(!isRedisInstalled())("writes large values as Redis reads them", async () => {
  const { redis, file, exporting } = await openMember();
  await redis.setrange("string", 3_000_000, "end");
  await redis.eval(
    `for i = 1, 2500 do
       redis.call('xadd', 'stream', i, 'f', string.rep('v', i % 7 == 0 and 50000 or 1))
       redis.call('rpush', 'list', i) redis.call('sadd', 'set', i)
       redis.call('hset', 'hash', i, i) redis.call('zadd', 'zset', i / 3, i)
     end`,
    0,
  );
  await redis.xgroup("CREATE", "stream", "group", "0");
  await redis.xreadgroup("GROUP", "group", "me", "STREAMS", "stream", ">");
  await redis.call("XNACK", "stream", "group", "FAIL", "IDS", 2, 5, 2_000);
  expect((await exporting()).exit).toBe(0);
  const { stdout } = spawnSync("redis-check-rdb", [file], { encoding: "utf8" });
  expect(stdout).toMatch(/RDB looks OK![^]*6 keys read/);
});

it("carries JSON documents and Bloom filters into another cluster, large ones too", async () => {
  const [from, to] = [await openMember(), await openMember()];
  const items = Array.from({ length: 5_000 }, (_, at) => `item ${at}`);
  const documents = { small: '{"7":1.0,"a":[]}', long: JSON.stringify(items) };
  for (const [key, text] of Object.entries(documents)) {
    await from.redis.call("JSON.SET", key, "$", text);
  }
  await from.redis.call("BF.RESERVE", "huge", 0.01, 30_000_000);
  for (const key of ["huge", "grown"]) {
    await from.redis.call("BF.MADD", key, ...items);
    await from.redis.expire(key, 1_000);
  }
  expect(await from.exporting()).toMatchObject({ exit: 0 });
  expect(await control([to.at, "import", "--redis", from.file])).toMatchObject({
    exit: 0,
    err: "",
  });
  expect(await to.redis.call("JSON.MGET", "small", "long", ".")).toEqual(Object.values(documents));
  for (const key of ["huge", "grown"]) {
    const stateOf = ({ redis }: typeof from) =>
      Promise.all([
        redis.call("BF.DEBUG", key),
        redis.call("BF.MEXISTS", key, ...items, "other"),
        redis.pexpiretime(key),
      ]);
    expect(await stateOf(to)).toEqual(await stateOf(from));
  }
  expect(await to.redis.dbsize()).toBe(4);
}, 60_000);
