// Nothing is evicted while the log makes no progress. That is no sign that nothing may be evicted.

import { expect, test } from "vitest";
import { must, nobody, utf8 } from "../../../../src/base/index.ts";
import { MemcachedExecutor } from "../../../../src/protocols/memcached/executor.ts";
import { MemcachedCommand, MemcachedCommandAction } from "../../../../src/wire/index.ts";
import type { SimMember } from "../../../sim/member.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const value = "v".repeat(200);
const maxBytes = 100_000;

/** A follower that is cut off right after its cache has become overfull. */
async function overfullFollower() {
  const redis = await RedisCluster.start(3, { memoryBudgetBytes: 100_000_000 });
  const { cluster } = redis;
  const { follower } = cluster;
  const { dataQuota } = must(follower.node);
  const pairs = Array.from({ length: 2_000 }, (_, at) => `${at} ${value}`);
  await redis.on(follower, async (executor) => {
    await dataQuota.changeSettings(nobody, { maxBytes, evictionPolicy: "allkeys-lru" });
    // Each is checked against what is stored, so together they pass the limit.
    await executor.commands.run(
      nobody,
      pairs.map((pair) => commandOf(`SET ${pair}`)),
    );
    cluster.setCut(follower, true);
  });
  await cluster.run(10);
  expect(dataQuota.hasSpaceFor(0)).toBe(false);
  return { redis, follower };
}

function later(member: SimMember, delayMs: number, callback: () => void): void {
  must(member.process).clock.after(delayMs, callback);
}

test("a write waits for space through a short outage", async () => {
  const { redis, follower } = await overfullFollower();
  const replies = await redis.on(follower, (executor) => {
    later(follower, 4_000, () => redis.cluster.setCut(follower, false));
    return executor.commands.run(nobody, [commandOf(`SET new ${value}`)]);
  });
  expect(replies).toEqual(["OK"]);
});

test("after a long one, a Redis client is told of that and not of memory", async () => {
  const { redis, follower } = await overfullFollower();
  await expect(redis.run(follower, `SET new ${value}`)).rejects.toThrow("timed out");
  redis.cluster.setCut(follower, false);
  expect(await redis.run(follower, "GET new")).toEqual([null]);
});

test("and so is a Memcached client", async () => {
  const { redis, follower } = await overfullFollower();
  const action = MemcachedCommandAction.SET;
  const set = MemcachedCommand.create({ action, key: utf8("new"), value: utf8(value) });
  const answers = await redis.on(follower, () =>
    new MemcachedExecutor(must(follower.node), must(follower.process).clock).run(nobody, [set]),
  );
  expect(answers).toMatchObject([{ text: expect.stringMatching(/^SERVER_ERROR .*timed out/) }]);
});
