// A restore from the trash takes many entries of the log, and must outlast whoever began it.

import { expect, it } from "vitest";
import { must, system } from "../../../src/base/index.ts";
import { RedisCluster } from "../../protocols/redis/support/redis-cluster.ts";
import { electionTimeoutMs } from "../virtual-cluster.ts";

const keyCount = 4_000;
const sizes = { pageSizeBytesMax: 4096, blockSizeBytesMax: 8192, memoryBudgetBytes: 2 ** 25 };

function keysFrom(first: number): string[] {
  return Array.from({ length: keyCount }, (_, at) => `key${first + at}`);
}

it.each(["the leader", "all members"])("is finished after a power cut of %s", async (who) => {
  const redis = await RedisCluster.start(3, { ...sizes, trashRetentionMs: 3_600_000 });
  const { cluster } = redis;
  const { leader, world } = cluster;
  const [older, newer] = [keysFrom(0), keysFrom(keyCount / 2)];
  await redis.run(leader, `MSET ${older.join(" old ")} old`, "FLUSHALL");
  await redis.run(leader, `MSET ${newer.join(" new ")} new`);
  const listed = (member = leader) => redis.on(member, () => must(member.node).trash.list());
  const { id } = must((await listed())[0]);
  await redis.on(leader, () => must(leader.node).trash.restore(system, id));
  let [entry] = await listed();
  while (entry?.count === keyCount) {
    [entry] = await listed();
  }
  expect(entry).toMatchObject({ isRestoring: true });

  const victims = who === "the leader" ? [leader] : world.members;
  victims.forEach((member) => world.kill(member, true));
  victims.forEach((member) => world.start(member));
  await cluster.run(5 * electionTimeoutMs);
  const keys = [...new Set([...older, ...newer])];
  const values = keys.map((_, at) => (at < keyCount / 2 ? "old" : "new"));
  for (const member of world.members) {
    expect(await listed(member)).toEqual([]);
    expect(await redis.run(member, "DBSIZE", `MGET ${keys.join(" ")}`)).toEqual([
      keys.length,
      values,
    ]);
  }
});
