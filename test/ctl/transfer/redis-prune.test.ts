// import --redis with --prune and --verify, from another cluster.

import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { startNode } from "../../../src/server/start-node.ts";
import { control } from "../../support/control.ts";

const library = (name: string): string =>
  `#!lua name=${name}\nredis.register_function('${name}',function()end)`;

async function openMember(...lines: readonly string[]) {
  const node = await startNode({ memory: true });
  const redis = new Redis(Number(new URL(node.clientUrl).port), "127.0.0.1");
  onTestFinished(async () => {
    redis.disconnect();
    await node.close();
  });
  const run = async (...more: readonly string[]): Promise<void> => {
    for (const [name = "", ...args] of more.map((line) => line.split(" "))) {
      await redis.call(name, ...args);
    }
  };
  await run(...lines);
  return { redis, run, url: node.clientUrl };
}

async function openPair(...lines: readonly string[]) {
  const [source, target] = [await openMember(...lines), await openMember()];
  const importing = (flags: string, path = "") =>
    control([
      `--endpoints=${target.url}`,
      "import",
      ...`--redis ${flags}`.trim().split(" "),
      source.url.replace("http", "redis") + path,
    ]);
  return { source, target, importing };
}

it("finds each kind of difference, and prunes the cluster to an exact copy", async () => {
  const { source, target, importing } = await openPair(
    ...[
      "SET text a",
      "SET timed a EX 1000",
      "SET gone a",
      "RPUSH list a b",
      "SADD set a b",
      "HSET hash a 1",
    ],
    ...["ZADD zset 1 a", "XADD stream 1-1 a b", "XGROUP CREATE stream g 0", "BF.ADD filter a"],
    "JSON.SET json $ [9007199254740992]",
  );
  await source.redis.function("LOAD", library("kept"));
  await importing("");
  expect(await importing("--verify")).toEqual({
    exit: 0,
    out: "10 keys compared, no difference\n",
    err: "",
  });

  await target.run(
    ...[
      "SET text b",
      "PERSIST timed",
      "DEL gone",
      "LMOVE list list LEFT RIGHT",
      "SADD set c",
      "HEXPIRE hash 1000 FIELDS 1 a",
    ],
    ...[
      "ZADD zset 2 a",
      "XREADGROUP GROUP g c STREAMS stream >",
      "BF.ADD filter b",
      "JSON.NUMINCRBY json $[0] 1",
    ],
    ...["SELECT 5", "SET surplus a"],
  );
  await target.redis.function("LOAD", library("other"));
  const { exit, out, err } = await importing("--verify");
  const values = ["text", "list", "set", "hash", "zset", "stream", "filter", "json"];
  expect(new Set(out.trimEnd().split("\n"))).toEqual(
    new Set([
      ...values.map((key) => `key ${key} of database 0: its value differs`),
      "key timed of database 0: its expiry differs",
      "key gone of database 0: the cluster lacks it",
      "key surplus of database 5: only the cluster has it",
      "library of functions other: it differs, or one side lacks it",
    ]),
  );
  expect([exit, err]).toEqual([1, expect.stringContaining("10 keys compared, 12 differences")]);

  expect((await importing("--prune")).out).toBe(
    "10 keys and 1 library of functions imported, 1 keys and 1 library of functions pruned\n",
  );
  expect(await importing("--verify")).toMatchObject({ exit: 0 });
});

it("prunes only within the prefix and the database that it writes to", async () => {
  const { target, importing } = await openPair("SET a:1 x");
  await target.run("MSET [b]:2 x b:2 x a:2 x", "SELECT 1", "SET [b]:3 x");
  await target.redis.function("LOAD", library("other"));
  expect((await importing("--prune --prefix=a: --dest-prefix=[b]:", "/0")).out).toBe(
    "1 keys imported, 1 keys pruned\n",
  );
  expect([await target.redis.keys("*"), await target.redis.function("LIST")]).toMatchObject([
    ["[b]:3"],
    [{}],
  ]);
  await target.run("SELECT 0");
  expect((await target.redis.keys("*")).sort()).toEqual(["[b]:1", "a:2", "b:2"]);
});

it.each(["--allow-shard", "--skip-existing", "--dry-run", "--verify"])(
  "does not prune with %s",
  async (flag) => {
    const { err } = await control(["import", "--redis", "--prune", flag, "dump.rdb"]);
    expect(err).toContain(`--prune cannot be used with ${flag}`);
  },
);
