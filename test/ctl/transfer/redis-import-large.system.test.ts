// quoratectl import --redis with values too large for one command.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { isRedisInstalled, RedisServer } from "../../protocols/redis/compare/redis-server.ts";
import { control, type Outcome } from "../../support/control.ts";
import { ClusterProcesses } from "../../support/processes.ts";

const one = { exit: 0, out: "1 keys imported\n", err: "" };

/** Without what tells how the stream is stored, and when consumers were seen. */
async function streamIn(redis: Redis): Promise<string> {
  const info = await redis.xinfo("STREAM", "k", "FULL", "COUNT", 0);
  return JSON.stringify(info).replace(/"(radix-tree-\w+|seen-time|active-time)",-?\d+,/g, "");
}

describe.skipIf(!isRedisInstalled())("import --redis", () => {
  let server: RedisServer;
  let cluster: ClusterProcesses;
  let source: Redis;
  let target: Redis;

  const run = (...args: string[]): Promise<Outcome> =>
    control([`--endpoints=${cluster.endpoints[0]}`, ...args]);
  const repeat = (redis: Redis, count: number, words: string): Promise<unknown> =>
    redis.eval(`for i = 1, ${count} do redis.call(${words}) end`, 0);
  const importSaved = async (...flags: string[]): Promise<Outcome> => {
    await source.save();
    const [, directory = ""] = (await source.config("GET", "dir")) as string[];
    return run("import", "--redis", ...flags, join(directory, "dump.rdb"));
  };

  beforeAll(async () => {
    [server, cluster] = await Promise.all([
      RedisServer.start(),
      ClusterProcesses.start(1, ["--max-request-bytes=131072"]),
    ]);
    source = new Redis(server.port, "127.0.0.1");
    target = new Redis(Number(cluster.endpoints[0]?.split(":")[1]), "127.0.0.1");
  });

  beforeEach(async () => {
    await Promise.all([source.flushall(), target.flushall()]);
    await source.config("SET", "rdbcompression", "yes");
  });

  afterAll(async () => {
    source?.disconnect();
    target?.disconnect();
    await Promise.all([server?.[Symbol.asyncDispose](), cluster?.[Symbol.asyncDispose]()]);
  });

  it("brings over a list that is small as a dump, and has very many elements", async () => {
    await repeat(source, 310_000, "'rpush', 'k', i % 3");
    expect(await importSaved()).toEqual(one);
    expect((await target.lrange("k", 0, -1)).join("")).toBe(`${"120".repeat(103_333)}1`);
  }, 90_000);

  it("brings over a list of 70 MB", async () => {
    await source.config("SET", "rdbcompression", "no");
    await repeat(source, 700, "'rpush', 'k', i .. ('x'):rep(1e5)");
    expect(await importSaved()).toEqual(one);
    expect([await target.keys("*"), await target.llen("k")]).toEqual([["k"], 700]);
    expect(await target.lindex("k", 698)).toBe(await source.lindex("k", 698));
  }, 90_000);

  it("keeps a bitmap of 70 MB sparse, also through an export, and names one too long", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-export-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, "dump.rdb");
    const bits = [3, 2 ** 26 - 1, 2 ** 26, 550_000_000];
    await Promise.all(bits.map((bit) => source.setbit("k", bit, 1)));
    await source.setbit("k", 560_000_000, 0);
    await source.config("SET", "proto-max-bulk-len", "1gb");
    await source.setrange("long", 2 ** 29, "x");
    const { exit, out, err } = await importSaved("--skip-unsupported");
    expect([exit, out], err).toEqual([0, "1 keys imported, 1 left out: they cannot be imported\n"]);
    expect(err).toContain("key long of database 0: a string may have 512 MiB at most");

    await run("export", "--redis", `--output=${file}`);
    await target.flushall();
    expect(await run("import", "--redis", file)).toEqual(one);
    expect(await Promise.all(bits.map((bit) => target.getbit("k", bit)))).toEqual([1, 1, 1, 1]);
    expect([await target.bitcount("k"), await target.strlen("k")]).toEqual([4, 70_000_001]);
    expect(await target.memory("USAGE", "k")).toBeLessThan(500_000);
  }, 90_000);

  it.each([["XLEN k"], ["XTRIM k MAXLEN 4000"], ["XTRIM k MAXLEN 0"], ["XDEL k 1 2 77 4999 5000"]])(
    "brings over very many pending entries after %s",
    async (line) => {
      await repeat(source, 5_000, "'xadd', 'k', i, 'field', i");
      for (const each of [
        "XGROUP CREATE k first 0",
        "XGROUP CREATE k second 50",
        "XGROUP CREATECONSUMER k first idle",
        "XREADGROUP GROUP first a COUNT 3000 STREAMS k >",
        "XREADGROUP GROUP first b STREAMS k >",
        "XREADGROUP GROUP second a COUNT 100 STREAMS k >",
        "XCLAIM k first b 0 77 78 IDLE 90000",
        "XACK k first 3 4999",
        line,
      ]) {
        await source.call(...(each.split(" ") as [string, ...string[]]));
      }
      expect(await importSaved()).toEqual(one);
      expect(await streamIn(target)).toBe(await streamIn(source));
    },
  );

  // From an export, since Redis has these deadlines only from 7.4 on.
  it("brings over very many deadlines of fields", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-import-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, "dump.rdb");
    await repeat(target, 9_000, "'hset', 'k', i, 'the value of ' .. i");
    await repeat(target, 8_999, "'hpexpire', 'k', 1e7 + i, 'fields', 1, i");
    const fields = await target.hkeys("k");
    const read = () =>
      Promise.all([
        target.hgetall("k"),
        target.call("HPEXPIRETIME", "k", "FIELDS", 9_000, ...fields),
      ]);
    const expected = await read();
    await run("export", "--redis", `--output=${file}`);
    await target.flushall();
    expect(await run("import", "--redis", file)).toEqual(one);
    expect(await read()).toEqual(expected);
  });
});
