// SINTERCARD and ZINTERCARD of large collections.

import { expect, it, onTestFinished, vi } from "vitest";
import { nobody } from "../../../../src/base/index.ts";
import { ByteRun } from "../../../../src/state/keyspace/index.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const words = (count: number, word: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => word(at)).join(" ");

it.each([
  ["SINTERCARD 1 set", 1_000],
  ["SINTERCARD 2 set even", 500],
  ["ZINTERCARD 2 zset set", 1_000],
  ["ZINTERCARD 4 zset even set zset", 500],
  ["ZINTERCARD 3 few zset even", 56],
])("counts %s with a slice of the members in memory", async (line, count) => {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000, stepKeysMax: 2 });
  const { leader } = redis.cluster;
  await redis.run(leader, `SADD set ${words(1_000, (at) => `m${at}`)}`);
  await redis.run(leader, `SADD even ${words(1_000, (at) => `m${2 * at}`)}`);
  await redis.run(leader, `SADD few ${words(140, (at) => `m${9 * at}`)}`);
  await redis.run(leader, `ZADD zset ${words(1_001, (at) => `${at % 7} m${at}`)}`);
  expect(await redis.run(leader, line)).toEqual([count]);

  const used = vi.spyOn(ByteRun.prototype, "startOf");
  onTestFinished(() => used.mockRestore());
  const inSteps = await redis.on(leader, (data) => {
    data.options.elementsAtOnceMax = 50;
    return data.commands.run(nobody, [commandOf(line)]);
  });
  expect(inSteps).toEqual([count]);
  const held = used.mock.contexts.map((run) => (run as ByteRun).count);
  expect(held).not.toEqual([]);
  expect(Math.max(...held)).toBeLessThan(100);
});
