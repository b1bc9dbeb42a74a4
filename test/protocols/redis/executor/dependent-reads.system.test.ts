// A dry run cannot tell what a command will read after a record that is missing, or after its own
// writes. Such commands must not begin anew for each record.

import { beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import type { SimOptions } from "../../../sim/options.ts";
import { VirtualEngine } from "../../../sim/devices/virtual-engine.ts";
import { type Plain, plain } from "../support/command-world.ts";
import { RedisCluster } from "../support/redis-cluster.ts";

const size = 4_000;
const numbers = Array.from({ length: size }, (_, at) => at);
const some = numbers.filter((at) => at % 7 === 0);
const recordSizes = { pageSizeBytesMax: 512, blockSizeBytesTarget: 256 };

type Words = readonly (string | number)[];

async function send(redis: RedisCluster, [name, ...words]: Words): Promise<Plain> {
  const args = words.map((word) => utf8(String(word)));
  const replies = await redis.on(redis.cluster.leader, (data) =>
    data.commands.run(nobody, [{ databaseIndex: 0, name: String(name), args }]),
  );
  return replies.map(plain)[0] as Plain;
}

async function startFilled(options: Partial<SimOptions>): Promise<RedisCluster> {
  const redis = await RedisCluster.start(1, options);
  const addEntries = `for i = 1, ${size} do redis.call('xadd', 'stream', i, 'field', i) end`;
  for (const words of [
    ["sadd", "set", ...numbers],
    ["hset", "hash", ...numbers.flatMap((at) => [at, `value${at}`])],
    ["zadd", "zset", ...numbers.flatMap((at) => [at, `member${at}`])],
    ["rpush", "list", ...numbers],
    ["mset", ...numbers.flatMap((at) => [`link${at}`, `link${(at + 1237) % size}`])],
    ["eval", addEntries, 0],
    ["xgroup", "create", "stream", "group", 0],
    ["xreadgroup", "group", "group", "first", "streams", "stream", ">"],
  ]) {
    await send(redis, words);
  }
  return redis;
}

const follow = "local key = 'link0' for i = 1, 500 do key = redis.call('get', key) end return key";

const claimIdle =
  "return #redis.call('xreadgroup', 'group', 'group', 'third', 'count', 500, 'claim', 0, " +
  "'streams', 'stream', '>')[1][2]";

const commands: Readonly<Record<string, Words>> = {
  "random members of a set": ["srandmember", "set", 500],
  "random fields of a hash": ["hrandfield", "hash", 500, "withvalues"],
  "random members of a sorted set": ["zrandmember", "zset", 500],
  "a sorted set backwards": ["zrange", "zset", 0, -1, "rev"],
  "a whole hash": ["hgetall", "hash"],
  "a search from the end of a list": ["lpos", "list", 3, "rank", -1],
  "a script that follows links": ["eval", follow, 0],
  "popping from a set": ["spop", "set", 500],
  "popping from a sorted set": ["zpopmin", "zset", 500],
  "new scores": ["zadd", "zset", ...some.flatMap((at) => [-at, `member${at}`])],
  "removing by score": ["zremrangebyscore", "zset", 1_000, 1_500],
  "acknowledging entries": ["xack", "stream", "group", ...some],
  "claiming entries": ["xautoclaim", "stream", "group", "second", 0, 0, "count", 500],
  "releasing entries": ["xnack", "stream", "group", "fail", "ids", some.length, ...some, "force"],
  "claiming while reading": ["eval", claimIdle, 0],
  "acknowledging and deleting": [
    "xackdel",
    "stream",
    "group",
    "acked",
    "ids",
    some.length,
    ...some,
  ],
  "removing a consumer": ["xgroup", "delconsumer", "stream", "group", "first"],
  "trimming what is acknowledged": ["xtrim", "stream", "maxlen", 0, "acked"],
  "a script that pops": ["eval", "for i = 1, 500 do redis.call('zpopmax', 'zset') end", 0],
};

async function contentsOf(redis: RedisCluster): Promise<Plain[]> {
  return [
    await send(redis, ["smembers", "set"]),
    await send(redis, ["zrange", "zset", 0, -1, "withscores"]),
    await send(redis, ["xpending", "stream", "group"]),
  ];
}

/** The reply and the contents afterwards, where everything is in memory. */
const expected = new Map<string, Plain[]>();
let cold: RedisCluster;

// One cluster after the other: the simulator watches one at a time.
beforeAll(async () => {
  const warm = await startFilled({ ...recordSizes, memoryBudgetBytes: 1 << 28 });
  for (const [title, words] of Object.entries(commands)) {
    expected.set(title, [await send(warm, words), ...(await contentsOf(warm))]);
  }
  cold = await startFilled({ ...recordSizes, memoryBudgetBytes: 50_000 });
}, 60_000);

it.each(Object.entries(commands))("loads in few rounds for %s", async (title, words) => {
  const trips = vi.spyOn(VirtualEngine.prototype, "getMany");
  onTestFinished(() => trips.mockRestore());
  // Compaction after the command before loads records too.
  do {
    trips.mockClear();
    await cold.cluster.run(5_000);
  } while (trips.mock.calls.length > 0);
  const reply = await send(cold, words);
  expect(trips.mock.calls.length).toBeGreaterThan(0);
  expect(trips.mock.calls.length).toBeLessThan(25);
  expect([reply, ...(await contentsOf(cold))]).toEqual(expected.get(title));
});
