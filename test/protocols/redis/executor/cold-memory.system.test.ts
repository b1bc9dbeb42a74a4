// How much logged commands load from disk at a time.

import { beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { GuardedTransaction } from "../../../../src/state/apply/guarded-transaction.ts";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { RecordStore } from "../../../../src/state/records/index.ts";
import { KeySpace, noWorkLimits, TooMuchWork } from "../../../../src/state/keyspace/index.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const mebibyte = 1024 * 1024;
const sizes = {
  memoryBudgetBytes: 4 * mebibyte,
  pageSizeBytesMax: 8_192,
  blockSizeBytesTarget: 8_192,
};

async function evaluate(redis: RedisCluster, script: string): Promise<unknown> {
  const command = { databaseIndex: 0, name: "eval", args: [script, "0"].map(utf8) };
  return plain(
    await redis.on(redis.cluster.leader, (data) => data.commands.run(nobody, [command])),
  );
}

/** Returns what tells the most memory that a store had when a transaction began. */
function watchMemory(): () => number {
  const transact: RecordStore["transact"] = Reflect.get(RecordStore.prototype, "transact");
  let bytesMax = 0;
  const spy = vi.spyOn(RecordStore.prototype, "transact");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: RecordStore, body) {
    bytesMax = Math.max(bytesMax, this.memoryBytes);
    return transact.call(this, body);
  });
  return () => bytesMax;
}

it("loads ahead for a few of many commands on large values", async () => {
  const redis = await RedisCluster.start(1, sizes);
  const keys = Array.from({ length: 60 }, (_, at) => `k${at}`);
  for (const key of keys) {
    await evaluate(redis, `redis.call('hset', '${key}', 'f', ('x'):rep(1e6))`);
  }
  await redis.cluster.run(5_000);
  const bytesMax = watchMemory();
  const replies = await redis.on(redis.cluster.leader, (data) =>
    Promise.all(
      keys.map((key) =>
        data.transactions.exec(nobody, ["DEL none", `HSTRLEN ${key} f`].map(commandOf), []),
      ),
    ),
  );
  expect(replies).toEqual(keys.map(() => [0, 1e6]));
  expect(bytesMax()).toBeGreaterThan(mebibyte);
  expect(bytesMax()).toBeLessThan(30 * mebibyte);
});

describe("with small elements between large ones", () => {
  let redis: RedisCluster;

  beforeAll(async () => {
    redis = await RedisCluster.start(1, sizes);
    const push = "redis.call('rpush', 'jobs', job) redis.call('rpush', 'ids', i)";
    for (let round = 0; round < 14; round++) {
      await evaluate(redis, `local job = ('x'):rep(7000) for i = 1, 1000 do ${push} end`);
    }
    await redis.cluster.run(5_000);
  });

  it("does not keep a block for each of them", async () => {
    const bytesMax = watchMemory();
    expect(await evaluate(redis, "return #redis.call('lrange', 'ids', 0, -1)")).toEqual([14_000]);
    expect(bytesMax()).toBeLessThan(60 * mebibyte);
  });
});

it("lists no more of a collection than a command may read", () => {
  const world = new CommandWorld();
  world.run("SADD", "s", ...Array.from({ length: 500 }, (_, at) => String(at).padEnd(1_000)));
  world.store.transact((transaction) => {
    const [keys, rows] = [vi.spyOn(transaction, "keys"), vi.spyOn(transaction, "rows")];
    const guard = new GuardedTransaction(transaction, 600_000);
    const keySpace = new KeySpace(guard, guard);
    const collection = keySpace.database(0).collection(utf8("s"), "set");
    collection.rows(500);
    expect(rows.mock.lastCall?.[4]?.bytesLeft).toBeLessThan(500_000_000);
    keySpace.work.allow({ ...noWorkLimits, steps: 1_000 });
    expect(() => collection.keys(500)).toThrow(TooMuchWork);
    expect(keys.mock.results.at(-1)?.value.length).toBeLessThan(10);
  });
});
