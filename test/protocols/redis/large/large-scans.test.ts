// A scan reaches its end with any COUNT, however large the values are.

import { expect, it } from "vitest";
import { RedisCluster } from "../support/redis-cluster.ts";

it("HSCAN returns fewer fields than asked for where they are large", async () => {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000_000 });
  const { leader } = redis.cluster;
  const fields = Array.from({ length: 50 }, (_, at) => `f${at}`);
  for (const field of fields) {
    await redis.run(leader, `HSET large ${field} ${"v".repeat(500_000)}`);
  }
  const scan = async (cursor: string) =>
    (await redis.run(leader, `HSCAN large ${cursor} COUNT 1000 NOVALUES`))[0] as [string, string[]];
  const [cursor, first] = await scan("0");
  const [end, rest] = await scan(cursor);
  expect([first.length, end]).toEqual([33, "0"]);
  expect([...first, ...rest].toSorted()).toEqual(fields.toSorted());
}, 60_000);
