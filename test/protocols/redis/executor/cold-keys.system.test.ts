// Commands on more keys than the caches hold come to an end, whatever else goes on.

import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { nobody, SeededRng } from "../../../../src/base/index.ts";
import type { Executor } from "../../../../src/protocols/redis/index.ts";
import { VirtualEngine } from "../../../sim/devices/virtual-engine.ts";
import { plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const keyCount = 12_000;
const value = "x".repeat(200);
const keys = Array.from({ length: keyCount }, (_, at) => `key${at}`);

async function startFilled(): Promise<RedisCluster> {
  const sizes = { memoryBudgetBytes: 100_000, pageSizeBytesMax: 512, blockSizeBytesTarget: 256 };
  const redis = await RedisCluster.start(1, sizes);
  for (let at = 0; at < keyCount; at += 500) {
    const pairs = keys.slice(at, at + 500).map((key) => `${key} ${value}`);
    await redis.run(redis.cluster.leader, `MSET ${pairs.join(" ")}`);
  }
  await redis.cluster.run(5_000);
  return redis;
}

async function send(data: Executor, line: string): Promise<unknown> {
  return (await data.commands.run(nobody, [commandOf(line)])).map(plain)[0];
}

/** Returns what tells how many records were on their way at the same time, at most. */
function watchLoads(): () => number {
  const getMany: VirtualEngine["getMany"] = Reflect.get(VirtualEngine.prototype, "getMany");
  let loading = 0;
  let loadingMax = 0;
  const spy = vi.spyOn(VirtualEngine.prototype, "getMany");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (this: VirtualEngine, wanted) {
    loading += wanted.length;
    loadingMax = Math.max(loadingMax, loading);
    return getMany.call(this, wanted).finally(() => {
      loading -= wanted.length;
    });
  });
  return () => loadingMax;
}

describe("with small caches", () => {
  let redis: RedisCluster;

  beforeEach(async () => {
    redis = await startFilled();
  });

  it("ends a read of all keys while others read and write", async () => {
    const rng = new SeededRng(1);
    const values = await redis.on(redis.cluster.leader, async (data) => {
      let isDone = false;
      const others = ["GET", "STRLEN", "GET", "PERSIST"].map(async (name) => {
        for (let left = 2_000; !isDone; left--) {
          expect(left).toBeGreaterThan(0);
          await send(data, `${name} key${rng.below(keyCount)}`);
        }
      });
      const reading = send(data, `MGET ${keys.join(" ")}`).finally(() => {
        isDone = true;
      });
      return (await Promise.all([reading, ...others]))[0];
    });
    expect(values).toEqual(keys.map(() => value));
  });

  it("loads for a few of many wide reads at a time", async () => {
    const { leader } = redis.cluster;
    const loadingMax = watchLoads();
    const parts = Array.from({ length: 60 }, (_, at) => keys.slice(at * 200, at * 200 + 200));
    const values = await redis.on(leader, (data) =>
      Promise.all(parts.map((part) => send(data, `MGET ${part.join(" ")}`))),
    );
    expect(values.flat()).toEqual(keys.map(() => value));
    expect(loadingMax()).toBeGreaterThan(200);
    expect(loadingMax()).toBeLessThan(2_000);
  });
});

it("loads a few of many large values at a time", async () => {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000 });
  const { leader } = redis.cluster;
  const large = "x".repeat(600_000);
  const names = keys.slice(0, 30);
  for (const name of names) {
    await redis.run(leader, `SET ${name} ${large}`);
  }
  await redis.cluster.run(5_000);
  const loadingMax = watchLoads();
  const values = await redis.on(leader, (data) =>
    Promise.all(names.map((name) => send(data, `GET ${name}`))),
  );
  expect(values.every((each) => each === large)).toBe(true);
  expect(loadingMax()).toBeGreaterThan(1);
  expect(loadingMax()).toBeLessThan(15);
});
