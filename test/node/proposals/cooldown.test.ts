// Long Redis commands, however many, do not starve etcd requests.

import { afterEach, expect, test, vi } from "vitest";
import { nobody } from "../../../src/base/index.ts";
import { Execution } from "../../../src/protocols/redis/commands/execution/execution.ts";
import { commandOf, RedisCluster } from "../../protocols/redis/support/redis-cluster.ts";
import type { SimProcess } from "../../sim/process.ts";

afterEach(() => {
  vi.restoreAllMocks();
});

test.each([
  ["reads", "EVAL_RO return\t1 0"],
  ["writes", "EVAL return\tredis.call('incr','n') 0"],
])("a put passes long %s that wait", async (_, line) => {
  const redis = await RedisCluster.start(1);
  const { cluster } = redis;
  const { leader } = cluster;
  await redis.on(leader, (data) => data.commands.run(nobody, [commandOf(line)]));
  // Simulated time stands still while a command runs. Here each takes 300 ms.
  const { clock } = leader.process as SimProcess;
  const monotonicMs = clock.monotonicMs.bind(clock);
  let executed = 0;
  let executedAtAnswer = 0;
  vi.spyOn(clock, "monotonicMs").mockImplementation(() => monotonicMs() + executed * 300);
  const run = Reflect.get(Execution.prototype, "run") as Execution["run"];
  vi.spyOn(Execution.prototype, "run").mockImplementation(function (this: Execution, ...args) {
    if (++executed === 3) {
      clock.soon(() => cluster.put(leader, "key", () => (executedAtAnswer = executed)));
    }
    return run.apply(this, args);
  });
  await redis.on(leader, async (data) => {
    const send = () => data.transactions.exec(nobody, [commandOf(line)], []);
    await send();
    await Promise.all(Array.from({ length: 10 }, send));
  });
  expect([executed, executedAtAnswer]).toEqual([11, 3]);
});
