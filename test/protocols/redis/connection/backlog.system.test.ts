// An overloaded member. Clients of Redis do not try again after an error.

import { expect, test } from "vitest";
import { applyBacklogEntriesMax, must, nobody, utf8 } from "../../../../src/base/index.ts";
import { plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

/** A member whose reads of its disk hang, with too many entries behind the one that needs them. */
async function startStuck(
  how: "start" | "startUnused" = "start",
): Promise<{ redis: RedisCluster; letGo: () => void }> {
  const redis = await RedisCluster[how](1, {
    memoryBudgetBytes: 2_000,
    pageSizeBytesMax: 256,
    blockSizeBytesTarget: 256,
    redoSizeBytesMax: 1_000,
  });
  const { cluster } = redis;
  const { leader, world } = cluster;
  const outcomes: string[] = [];
  const put = (count: number): Promise<void> => {
    outcomes.length = 0;
    for (let i = 0; i < count; i++) {
      cluster.put(leader, `key/${i % 500}`, (outcome) => outcomes.push(outcome));
    }
    return cluster.run(1_000);
  };
  await put(500);
  world.kill(leader, false);
  world.start(leader);
  await cluster.run(3_000);
  const device = must(leader.device, "it runs");
  const read = device.read.bind(device);
  const held: (() => void)[] = [];
  device.read = () => new Promise((resolve) => held.push(resolve));
  await put(applyBacklogEntriesMax + 1);
  await put(1);
  expect(outcomes).toEqual(["tooManyRequests"]);
  const letGo = (): void => {
    device.read = read;
    held.forEach((resolve) => resolve());
  };
  return { redis, letGo };
}

test("a write waits until its member has applied what was committed before", async () => {
  const { redis, letGo } = await startStuck();
  const { leader, world } = redis.cluster;
  world.scheduler.after(1_000, letGo);
  expect(await redis.run(leader, "INCR count")).toEqual([1]);
});

test("so does the first write, for which the feature level must rise", async () => {
  const { redis, letGo } = await startStuck("startUnused");
  const { leader, world } = redis.cluster;
  expect(leader.featureLevel).toBe(0);
  world.scheduler.after(1_000, letGo);
  expect(await redis.run(leader, "INCR count")).toEqual([1]);
});

test("so does a change of the settings", async () => {
  const { redis, letGo } = await startStuck();
  const { leader, world } = redis.cluster;
  world.scheduler.after(1_000, letGo);
  const change = () => leader.node?.dataQuota.changeSettings(nobody, { maxBytes: 1_000_000 });
  expect(await redis.on(leader, change)).toMatchObject({ kind: "dataSettings" });
});

test("a write that has waited for too long fails, and is not done later", async () => {
  const { redis, letGo } = await startStuck();
  const { leader } = redis.cluster;
  await expect(redis.run(leader, "INCR count")).rejects.toMatchObject({ code: "timeout" });
  letGo();
  expect(await redis.run(leader, "INCR count")).toEqual([1]);
});

test.each(["leader", "follower"] as const)(
  "a write of etcd passes a flood of Redis writes through the %s",
  async (role) => {
    const redis = await RedisCluster.start(3, { segmentBytes: 8 * 1024 * 1024 });
    const member = redis.cluster[role];
    const args = [utf8("missing"), new Uint8Array(10_000), utf8("XX")];
    const commands = Array.from({ length: 10 }, () => ({ ...commandOf("SET"), args }));
    let answered = 0;
    let answeredBeforePut = Number.NaN;
    await redis.on(member, async (data) => {
      const flood = Array.from({ length: 50 }, async () => {
        await data.commands.run(nobody, commands);
        answered++;
      });
      await flood[0];
      redis.cluster.put(member, "key", () => {
        answeredBeforePut = answered;
      });
      await Promise.all(flood);
    });
    expect(answered).toBe(50);
    expect(answeredBeforePut).toBeLessThan(10);
  },
);

test.each(["leader", "follower"] as const)(
  "more bytes at once than may be uncommitted are all written through the %s",
  async (role) => {
    const redis = await RedisCluster.start(3, { segmentBytes: 8 * 1024 * 1024 });
    const clients = 80;
    // The value is not stored, which would only take time.
    const args = [utf8("missing"), new Uint8Array(1_000_000), utf8("XX")];
    const commands = [{ ...commandOf("SET"), args }, commandOf("INCR count")];
    const replies = await redis.on(redis.cluster[role], (data) =>
      Promise.all(Array.from({ length: clients }, async () => data.commands.run(nobody, commands))),
    );
    const counts = replies.map((each) => each.map(plain)[1] as number).sort((a, b) => a - b);
    expect(counts).toEqual(Array.from({ length: clients }, (_, at) => at + 1));
  },
);
