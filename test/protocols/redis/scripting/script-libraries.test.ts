// What the libraries of Lua compute, at feature level 3 and below it.
// compare/compare.system.test.ts compares many more calls with redis-server.

import { expect, it } from "vitest";
import { transactInParts } from "../../../../src/state/apply/data-operation.ts";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { redisTransaction } from "../../../../src/protocols/redis/index.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { RedisTransaction } from "../../../../src/wire/index.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";
import { RedisCluster } from "../support/redis-cluster.ts";

const commandOf = (name: string, ...args: string[]) => ({
  databaseIndex: 0,
  name,
  args: args.map(utf8),
});

function apply(
  world: CommandWorld,
  areScriptsExact: boolean,
  ...line: [string, ...string[]]
): Plain {
  const request = RedisTransaction.create({ commands: [commandOf(...line)] });
  const context = { featureLevel: areScriptsExact ? 3 : 2, clockAgeMs: 0 };
  const { value } = transactInParts(
    world.store,
    (transaction, parts) => redisTransaction.execute(transaction, request, parts, context),
    (failure) => redisTransaction.failed(request, failure, 0),
    { fault: (error) => expect.unreachable(String(error)) },
  );
  return plain(value.replies?.[0] as Reply);
}

it.each([
  [
    "string.format('%d|%5s|%015d', 1700000000000, 'a', -2^40)",
    "1700000000000|    a|-01099511627776",
    "-2147483648|    a|-00002147483648",
  ],
  ["string.format('%x', -1)", "ffffffffffffffff", "0"],
  ["tonumber('a94a8fe5ccb1', 16)", 186_137_706_876_081, 4_294_967_295],
  ["tonumber('0x', 16)", null, 0],
  ["string.sub('abc', 2, 2^40)", "bc", ""],
  ["(struct.unpack('d', struct.pack('d', '12')))", 12, "failed"],
  ["(string.gsub('aa', 'a', 'b', nil))", "bb", "aa"],
  ["cjson.decode('\"a\\tb\"')", "a\tb", "failed"],
  ["bit.bor('x', 1)", "failed", 1],
  [
    "redis.call('RPUSH', 'l', 1) and redis.call('MEMORY', 'USAGE', 'l', 'SAMPLES', 0)",
    113,
    "failed",
  ],
  ["redis.call('MEMORY', 'USAGE', 'nothing')", null, "failed"],
  [
    "redis.call('HSET', 'h', 'a', 1, 'b', 2, 'c', 3) and redis.call('HSCAN', 'h', 0)[2][1]",
    "a",
    "c",
  ],
  ["redis.call('MEMORY', 'PURGE')", "failed", "failed"],
])("%s", (call, exact, earlier) => {
  const script = `local ok, value = pcall(function() return ${call} end) if ok then return value end return 'failed'`;
  const world = new CommandWorld();
  expect(apply(world, true, "eval", script, "0")).toBe(exact);
  // As members that do not know the level: they would come to other data.
  expect(apply(world, false, "eval", script, "0")).toBe(earlier);
});

it("loads a library anew when the level has risen, as a member would that starts then", () => {
  const world = new CommandWorld();
  const library =
    "#!lua name=far\nlocal far = ('%d'):format(2^32)\n" +
    "redis.register_function('far', function() return far end)";
  expect(apply(world, false, "function", "LOAD", library)).toBe("far");
  expect(apply(world, false, "fcall", "far", "0")).toBe("-2147483648");
  expect(apply(world, true, "fcall", "far", "0")).toBe("4294967296");
});

it("stores a time in milliseconds on all members of a new cluster", async () => {
  const redis = await RedisCluster.start(3);
  const { leader, follower } = redis.cluster;
  const script = "return redis.call('SET', 'at', string.format('%d', ARGV[1]))";
  await redis.on(leader, (data) =>
    data.run(nobody, [commandOf("eval", script, "0", "1700000000000")]),
  );
  expect(await redis.run(follower, "GET at")).toEqual(["1700000000000"]);
});
