// Writes to a full cache wait for eviction to free space.

import { expect, test } from "vitest";
import { must, nobody, utf8 } from "../../../src/base/index.ts";
import { Refusal } from "../../../src/protocols/memcached/commands/result.ts";
import { MemcachedExecutor } from "../../../src/protocols/memcached/executor.ts";
import { MemcachedCommand, MemcachedCommandAction } from "../../../src/wire/index.ts";
import { RedisCluster } from "../redis/support/redis-cluster.ts";

function set(key: string, valueBytes: number): MemcachedCommand {
  const action = MemcachedCommandAction.SET;
  return MemcachedCommand.create({ action, key: utf8(key), value: new Uint8Array(valueBytes) });
}

test("a write waits for space though one that came with it can never fit", async () => {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000_000 });
  const { leader } = redis.cluster;
  const node = must(leader.node);
  const maxBytes = 50_000;
  const filling = Array.from({ length: 500 }, (_, at) => set(`old${at}`, 1_000));
  const answers = await redis.on(leader, async () => {
    const frontEnd = new MemcachedExecutor(node, must(leader.process).clock);
    await frontEnd.run(nobody, filling);
    await node.dataQuota.changeSettings(nobody, { maxBytes, evictionPolicy: "allkeys-lru" });
    return frontEnd.run(nobody, [set("large", maxBytes), set("small", 100)]);
  });
  expect(answers.map((answer) => answer instanceof Refusal)).toEqual([true, false]);
});
