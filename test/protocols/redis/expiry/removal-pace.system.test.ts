// Removal of expired and deleted data keeps up with the clients.

import { expect, onTestFinished, test, vi } from "vitest";
import { must, nobody, utf8 } from "../../../../src/base/index.ts";
import { OperationWindow } from "../../../../src/node/proposals/operation-window.ts";
import type { DataCommand } from "../../../../src/protocols/redis/index.ts";
import { TooMuchWork } from "../../../../src/state/keyspace/index.ts";
import { KeyEntry } from "../../../../src/state/keyspace/key-entry.ts";
import type { SimMember } from "../../../sim/member.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const sizes = {
  memoryBudgetBytes: 200_000_000,
  pageSizeBytesMax: 8_192,
  blockSizeBytesTarget: 8_192,
};

/** Calls a command `count` times, with `i` from 1. */
function times(count: number, call: string): DataCommand {
  const script = `for i = 1, ${count} do redis.call(${call}) end`;
  return { databaseIndex: 0, name: "eval", args: [script, "0"].map(utf8) };
}

function run(redis: RedisCluster, member: SimMember, command: DataCommand) {
  return redis.on(member, (data) => data.commands.run(nobody, [command]));
}

/** The largest size of the data while a follower's client sends one command after the other. */
async function peakBytes(redis: RedisCluster, rounds: number, next: (at: number) => DataCommand) {
  const { follower } = redis.cluster;
  let bytesMax = 0;
  await redis.on(follower, async (data) => {
    for (let round = 0; round < rounds; round++) {
      expect((await data.commands.run(nobody, [next(round)]))[0]).not.toBeInstanceOf(Error);
      bytesMax = Math.max(bytesMax, must(follower.node).dataQuota.sizeInUseBytes);
    }
  });
  return bytesMax;
}

test("a large collection that is overwritten again and again does not pile up", async () => {
  const redis = await RedisCluster.start(2, sizes);
  const { leader } = redis.cluster;
  await run(redis, leader, times(12_000, "'sadd', 'source', 'member' .. i"));
  const oneBytes = must(leader.node).dataQuota.sizeInUseBytes;
  const bytesMax = await peakBytes(redis, 10, () => commandOf("COPY source target REPLACE"));
  expect(bytesMax / oneBytes).toBeLessThan(5.5);
}, 90_000);

test("keys that expire do not pile up, and a moderate stream of them never waits", async () => {
  const redis = await RedisCluster.start(2, sizes);
  const pause = vi.spyOn(OperationWindow.prototype, "pause");
  onTestFinished(() => pause.mockRestore());
  const write = (round: number) => times(300, `'set', '${round}:' .. i, 'v', 'px', 1`);
  const oneBytes = await peakBytes(redis, 1, write);
  expect((await peakBytes(redis, 40, write)) / oneBytes).toBeLessThan(12);
  expect(pause).not.toHaveBeenCalled();
});

test("sweeps 40 collections of a few records in one step", async () => {
  const redis = await RedisCluster.start(1, sizes);
  const { leader } = redis.cluster;
  await run(redis, leader, times(40, "'hset', i, 'f', ('x'):rep(20000)"));
  let steps = 0;
  must(leader.node).dataChanges.subscribe((result) => {
    steps += Number(result.kind === "dataMaintenance" && result.swept > 0);
  });
  await run(redis, leader, times(40, "'del', i"));
  await redis.cluster.run(2_000);
  expect(steps).toBe(1);
  expect(must(leader.node).dataQuota.sizeInUseBytes).toBeLessThan(20_000);
});

async function startFull(evictionPolicy: "noeviction" | "volatile-lru") {
  const redis = await RedisCluster.start(1, sizes);
  const { leader } = redis.cluster;
  const { dataQuota } = must(leader.node);
  await run(redis, leader, times(5_000, "'sadd', 'large', 'member' .. i"));
  await run(redis, leader, times(1_000, "'sadd', 'small', 'member' .. i"));
  const maxBytes = Math.floor(dataQuota.sizeInUseBytes / 2);
  await redis.on(leader, () => dataQuota.changeSettings(nobody, { maxBytes, evictionPolicy }));
  expect(JSON.stringify(await redis.run(leader, "SET k v"))).toContain("OOM");
  return { redis, leader };
}

test.each([
  ["FLUSHALL", "noeviction"],
  ["DEL large", "noeviction"],
  ["DEL large", "volatile-lru"],
] as const)("a full store takes a write right after %s, with %s", async (line, policy) => {
  const { redis, leader } = await startFull(policy);
  await redis.run(leader, line);
  expect(await redis.run(leader, "SET k v")).toEqual(["OK"]);
});

test("a write is refused as soon as all is removed, if that was too little", async () => {
  const { redis, leader } = await startFull("noeviction");
  const { scheduler } = redis.cluster.world;
  const sinceMs = scheduler.nowMs;
  await redis.run(leader, "DEL small");
  expect(JSON.stringify(await redis.run(leader, "SET k v"))).toContain("OOM");
  expect(scheduler.nowMs - sinceMs).toBeLessThan(500);
});

test("a write does not wait for a sweep that fails", async () => {
  const { redis, leader } = await startFull("noeviction");
  const remove = vi.spyOn(KeyEntry.prototype, "remove").mockImplementation(() => {
    throw new TooMuchWork("planted");
  });
  onTestFinished(() => remove.mockRestore());
  await redis.run(leader, "FLUSHALL");
  expect(JSON.stringify(await redis.run(leader, "SET k v"))).toContain("OOM");
});
