// A follower that cannot apply entries still reaches its leader. What it forwards is executed for
// clients that get a timeout, so workers would empty a queue without doing its jobs.

import { expect, it, onTestFinished, vi } from "vitest";
import { must, nobody } from "../../../../src/base/index.ts";
import { PeerExchange } from "../../../../src/node/peers/peer-exchange.ts";
import { createExecutor } from "../../../../src/protocols/redis/index.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const jobs = 1_000;
const workers = 10;

async function start() {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower, world } = cluster;
  await redis.run(leader, `RPUSH jobs${" job".repeat(jobs)}`);
  await cluster.run(200);
  let done = 0;
  return {
    ...{ redis, cluster, leader, follower, world },
    /** Each takes one job, and asks again until it has it. They come one after the other. */
    async work(): Promise<void> {
      const process = must(follower.process);
      const data = createExecutor(must(follower.node), redis.rng, process.clock, scriptRuntime);
      const take = (): void => {
        Promise.resolve(data.commands.run(nobody, [commandOf("LPOP jobs")])).then(
          () => done++,
          take,
        );
      };
      for (let worker = 0; worker < workers; worker++) {
        process.run(take);
        await cluster.run(700);
      }
    },
    async counts() {
      const [left] = await redis.run(leader, "LLEN jobs");
      return { done, lost: jobs - Number(left) - done };
    },
    /** Returns what ends it. */
    hangDisk(): () => void {
      const device = must(follower.device);
      const write = device.write.bind(device);
      const over = Promise.withResolvers<void>();
      const spy = vi.spyOn(device, "write");
      spy.mockImplementation((...args) => over.promise.then(() => write(...args)));
      onTestFinished(() => spy.mockRestore());
      return () => follower.process?.run(() => over.resolve());
    },
    /** The follower gets heartbeats, and no entries. Returns what ends it. */
    withholdEntries(): () => void {
      const send = PeerExchange.prototype.send;
      const spy = vi.spyOn(PeerExchange.prototype, "send");
      spy.mockImplementation(function (this: PeerExchange, message) {
        if (message.to !== follower.id || message.kind !== "appendRequest") {
          send.call(this, message);
        }
      });
      onTestFinished(() => spy.mockRestore());
      return () => spy.mockRestore();
    },
  };
}

it("takes no job once its disk is known to hang", async () => {
  const { redis, cluster, leader, hangDisk, work, counts } = await start();
  const heal = hangDisk();
  await redis.run(leader, "SET other 1");
  await cluster.run(5_500);
  await work();
  await cluster.run(60_000);
  heal();
  await cluster.run(5_000);
  expect(await counts()).toEqual({ done: workers, lost: 0 });
});

it("takes no job while it catches up after a start", async () => {
  const { redis, cluster, world, leader, follower, withholdEntries, work, counts } = await start();
  world.kill(follower, false);
  const heal = withholdEntries();
  await redis.run(leader, "SET other 1");
  world.start(follower);
  await cluster.run(1_000);
  await work();
  await cluster.run(60_000);
  heal();
  await cluster.run(5_000);
  expect(await counts()).toEqual({ done: workers, lost: 0 });
});

it("takes no further job after the first timeout, however long it lags", async () => {
  const { cluster, withholdEntries, work, counts } = await start();
  const heal = withholdEntries();
  await work();
  await cluster.run(60_000);
  heal();
  await cluster.run(5_000);
  expect(await counts()).toEqual({ done: workers, lost: workers });
});

it("gives a write that was held its full time", async () => {
  const { redis, cluster, leader, follower, hangDisk, work, counts } = await start();
  const heal = hangDisk();
  await redis.run(leader, "SET other 1");
  await cluster.run(5_500);
  await work();
  must(follower.device).speed = { fromMs: 1_500, toMs: 1_500 };
  heal();
  await cluster.run(30_000);
  expect(await counts()).toEqual({ done: workers, lost: 0 });
});
