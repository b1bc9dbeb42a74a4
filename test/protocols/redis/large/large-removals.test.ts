// To remove a record it may have to be read, so large ones go a few at a time.

import { expect, test } from "vitest";
import { must, nobody } from "../../../../src/base/index.ts";
import { RedisCluster } from "../support/redis-cluster.ts";

const keyCount = 60;
const value = "v".repeat(900_000);

test.each(["sweep", "expiry", "eviction"])("a step of %s takes some megabytes", async (way) => {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000_000 });
  const { leader, world } = redis.cluster;
  const { dataChanges, dataQuota } = must(leader.node);
  for (let key = 0; key < keyCount; key++) {
    await redis.run(leader, `SET ${key} ${value}`);
  }
  const steps: number[] = [];
  dataChanges.subscribe((result) => {
    if (result.kind === "dataMaintenance") {
      steps.push(result.swept + result.expired.length + result.evicted.length);
    }
  });
  if (way === "eviction") {
    const settings = { maxBytes: 1_000, evictionPolicy: "allkeys-random" } as const;
    await redis.on(leader, () => dataQuota.changeSettings(nobody, settings));
  } else if (way === "expiry") {
    await redis.run(leader, ...Array.from({ length: keyCount }, (_, key) => `PEXPIRE ${key} 50`));
  } else {
    await redis.run(leader, "FLUSHALL");
  }
  await world.run(world.scheduler.nowMs + 2_000);
  expect(steps.reduce((sum, count) => sum + count, 0)).toBeGreaterThanOrEqual(keyCount);
  expect(Math.max(...steps)).toBeLessThan(45);
});
