// What the libraries of Lua compute. compare.test.ts compares many more calls with redis-server.

import { expect, it } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { CommandWorld } from "../support/command-world.ts";
import { RedisCluster } from "../support/redis-cluster.ts";

const commandOf = (name: string, ...args: string[]) => ({
  databaseIndex: 0,
  name,
  args: args.map(utf8),
});

it.each([
  [
    "string.format('%d|%5s|%015d', 1700000000000, 'a', -2^40)",
    "1700000000000|    a|-01099511627776",
  ],
  ["string.format('%x', -1)", "ffffffffffffffff"],
  ["tonumber('a94a8fe5ccb1', 16)", 186_137_706_876_081],
  ["tonumber('0x', 16)", null],
  ["string.sub('abc', 2, 2^40)", "bc"],
  ["(struct.unpack('d', struct.pack('d', '12')))", 12],
  ["(string.gsub('aa', 'a', 'b', nil))", "bb"],
  ["cjson.decode('\"a\\tb\"')", "a\tb"],
  ["bit.bor('x', 1)", "failed"],
  ["redis.call('RPUSH', 'l', 1) and redis.call('MEMORY', 'USAGE', 'l', 'SAMPLES', 0)", 29],
  ["redis.call('MEMORY', 'USAGE', 'nothing')", null],
  ["redis.call('HSET', 'h', 'a', 1, 'b', 2, 'c', 3) and redis.call('HSCAN', 'h', 0)[2][1]", "a"],
  [
    "redis.call('MEMORY', 'PURGE')",
    "ERR This Redis command is not supported in scripts, and nothing was changed",
  ],
])("%s", (call, expected) => {
  const script = `local ok, value = pcall(function() return ${call} end) if ok then return value end return 'failed'`;
  expect(new CommandWorld().run("EVAL", script, 0)).toBe(expected);
});

it("stores a time in milliseconds on all members of a new cluster", async () => {
  const redis = await RedisCluster.start(3);
  const { leader, follower } = redis.cluster;
  const script = "return redis.call('SET', 'at', string.format('%d', ARGV[1]))";
  await redis.on(leader, (data) =>
    data.commands.run(nobody, [commandOf("eval", script, "0", "1700000000000")]),
  );
  expect(await redis.run(follower, "GET at")).toEqual(["1700000000000"]);
});
