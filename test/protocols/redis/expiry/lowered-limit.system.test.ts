// Evicting down to a much lower maxmemory takes long. Writes do not wait for its end.

import { expect, test } from "vitest";
import { must, nobody } from "../../../../src/base/index.ts";
import { outOfMemory } from "../../../../src/protocols/redis/commands/scripts/runner.ts";
import type { EvictionPolicy } from "../../../../src/state/keyspace/index.ts";
import { plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const value = "v".repeat(200);

test.each(["leader", "follower"])("a %s takes writes while the data shrinks", async (role) => {
  const redis = await RedisCluster.start(3, { memoryBudgetBytes: 100_000_000 });
  const { leader, world } = redis.cluster;
  const member = role === "leader" ? leader : must(world.members.find((each) => each !== leader));
  const { dataQuota } = must(member.node);
  const pairs = (prefix: string): string =>
    Array.from({ length: 500 }, (_, at) => `${prefix}:${at} ${value}`).join(" ");
  for (let batch = 0; batch < 12; batch++) {
    await redis.run(member, `MSET ${pairs(`old${batch}`)}`);
  }
  const fullBytes = dataQuota.sizeInUseBytes;
  const maxBytes = Math.floor(fullBytes / 4);
  const sizes = await redis.on(member, async (executor) => {
    await dataQuota.changeSettings(nobody, { maxBytes, evictionPolicy: "allkeys-lru" });
    const seen: number[] = [];
    for (let at = 0; dataQuota.sizeInUseBytes >= maxBytes; at++) {
      const writes = Array.from({ length: 100 }, (_, i) => commandOf(`SET new${at}:${i} ${value}`));
      expect(new Set((await executor.commands.run(nobody, writes)).map(plain))).toEqual(
        new Set(["OK"]),
      );
      seen.push(dataQuota.sizeInUseBytes);
    }
    return seen;
  });
  expect(sizes.length).toBeGreaterThan(5);
  expect(sizes[0]).toBeGreaterThan(0.8 * fullBytes);
  expect(Math.max(...sizes)).toBeLessThanOrEqual(1.02 * fullBytes);
});

test("writes go on while an evicted collection is swept", async () => {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000_000 });
  const { leader } = redis.cluster;
  const { dataQuota } = must(leader.node);
  for (let batch = 0; batch < 12; batch++) {
    const fields = Array.from({ length: 500 }, (_, at) => `${batch}:${at} ${value}`);
    await redis.run(leader, `HSET large ${fields.join(" ")}`);
  }
  const fullBytes = dataQuota.sizeInUseBytes;
  const sizeBytes = await redis.on(leader, async (executor) => {
    const maxBytes = Math.floor(fullBytes / 10);
    await dataQuota.changeSettings(nobody, { maxBytes, evictionPolicy: "allkeys-lru" });
    expect(await executor.commands.run(nobody, [commandOf(`SET new ${value}`)])).toEqual(["OK"]);
    return dataQuota.sizeInUseBytes;
  });
  expect(sizeBytes).toBeGreaterThan(fullBytes / 3);
});

/** A member that has ten times as much data as fits once `limit` is called. */
async function overfull() {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000_000 });
  const { leader } = redis.cluster;
  const { dataQuota } = must(leader.node);
  const fields = Array.from({ length: 2_000 }, (_, at) => `${at} ${value}`);
  await redis.run(leader, `HSET large ${fields.join(" ")}`);
  const maxBytes = Math.floor(dataQuota.sizeInUseBytes / 10);
  const limit = (evictionPolicy: EvictionPolicy) =>
    dataQuota.changeSettings(nobody, { maxBytes, evictionPolicy });
  return { redis, leader, limit, tooLarge: "x".repeat(maxBytes) };
}

test("a write waits for space though one that came with it can never fit", async () => {
  const { redis, leader, limit, tooLarge } = await overfull();
  const replies = await redis.on(leader, async (executor) => {
    await limit("allkeys-lru");
    return executor.commands.run(nobody, [`SET a ${tooLarge}`, `SET b ${value}`].map(commandOf));
  });
  expect(replies).toEqual([outOfMemory, "OK"]);
});

test.each([
  ["evicted", "volatile-lru", "PERSIST other"],
  ["removed", "noeviction", "DEL other"],
] as const)("a large script adds nothing while too little is %s", async (_, policy, line) => {
  const { redis, leader, limit, tooLarge } = await overfull();
  const members = Array.from({ length: 2_000 }, (_, at) => at);
  await redis.run(leader, `SADD other ${members.join(" ")}`);
  const script = `EVAL return(redis.call("SET",KEYS[1],ARGV[1])) 1 new ${tooLarge}`;
  const [reply] = await redis.on(leader, async (executor) => {
    await Promise.all([executor.commands.run(nobody, [commandOf(line)]), limit(policy)]);
    return executor.commands.run(nobody, [commandOf(script)]);
  });
  expect(reply).toMatchObject({ message: expect.stringMatching(/^OOM /) });
});
