// No command sees a key whose time is up, on any member, and none misses a key early: simulated
// members, whose leader's timer for expiry is always late by the time of a commit.

import { describe, expect, it } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { Item } from "../../../../src/protocols/memcached/commands/result.ts";
import { MemcachedExecutor } from "../../../../src/protocols/memcached/executor.ts";
import { MemcachedCommand, MemcachedCommandAction } from "../../../../src/wire/index.ts";
import type { SimMember } from "../../../sim/member.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { type Plain, plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const lifeMs = 300;

describe.each([
  [1, "leader"],
  [3, "leader"],
  [3, "follower"],
] as const)("of %i members, the %s", (count, role) => {
  async function start() {
    const redis = await RedisCluster.start(count, { redis: true });
    const { cluster } = redis;
    await cluster.run(1_500);
    const { scheduler } = cluster.world;
    /** Runs `set` on the leader, and ends `laterMs` after its deadline. */
    const passing = async (set: () => Promise<unknown>, forMs: number, laterMs: number) => {
      const setMs = scheduler.nowMs;
      await set();
      await cluster.run(setMs + forMs + laterMs - scheduler.nowMs);
    };
    return { redis, cluster, member: cluster[role], passing };
  }

  it("hides keys and fields from every command", async () => {
    const { redis, cluster, member, passing } = await start();
    const cases = [
      ["GET k", null],
      ["MGET k", [null]],
      ["EXISTS k", 0],
      ["PTTL k", -2],
      ["KEYS k", []],
      ["SCAN 0 MATCH k", ["0", []]],
      ["DBSIZE", 1],
      ["HGETALL h", ["kept", "1"]],
      ["HLEN h", 1],
      ["EVAL_RO return(redis.pcall('GET','k')) 0", null],
      ["EVAL return(redis.call('HGET','h','f')) 0", null],
      ["SETNX k new", 1],
    ] as const;
    await redis.run(cluster.leader, "HSET h kept 1");
    for (const forMs of [lifeMs, 1]) {
      const set = () =>
        redis.run(cluster.leader, `SET k v PX ${forMs}`, `HSETEX h PX ${forMs} FIELDS 1 f v`);
      for (const [line, reply] of cases) {
        await passing(set, forMs, 1.5);
        expect(await redis.run(member, line), line).toEqual([reply]);
      }
    }
  });

  it("hides them from reads that go in steps", async () => {
    const { redis, cluster, member, passing } = await start();
    await redis.run(cluster.leader, "MSET a 1 b 2");
    const many = Array.from({ length: 2_000 }, () => "a").join(" ");
    await passing(() => redis.run(cluster.leader, `SET k v PX ${lifeMs}`), lifeMs, 1.5);
    const replies = await redis.on(member, (data) => {
      data.options.elementsAtOnceMax = 1;
      return data.commands.run(nobody, [commandOf(`MGET ${many} k`)]);
    });
    expect((plain(replies) as Plain[][])[0]?.slice(-2)).toEqual(["1", null]);
  });

  it("answers GET at once only before the deadline", async () => {
    const { redis, cluster, member, passing } = await start();
    await passing(() => redis.run(cluster.leader, `SET k v PX ${lifeMs}`), lifeMs, 1.5);
    const reply = await redis.on(member, (data) => [data.commands.replyAtOnce(commandOf("GET k"))]);
    expect(reply[0] ?? null).toBeNull();
  });

  it("aborts a transaction whose watched key has expired", async () => {
    const { redis, cluster, member, passing } = await start();
    for (const line of ["GET other", "INCR n"]) {
      const watch = () =>
        redis.on(member, (data) => data.transactions.watch(nobody, 0, [utf8("k")]));
      let watched: Awaited<ReturnType<typeof watch>> = [];
      const set = async () => {
        await redis.run(cluster.leader, `SET k v PX ${lifeMs}`);
        watched = await watch();
      };
      await passing(set, lifeMs, 1.5);
      const replies = redis.on(member, (data) =>
        data.transactions.exec(nobody, [commandOf(line)], watched),
      );
      expect(await replies).toBeUndefined();
    }
  });

  it("hides items of Memcached, also after a flush for later", async () => {
    const { redis, cluster, member, passing } = await start();
    const { GET, SET, FLUSH } = MemcachedCommandAction;
    const run = async (on: SimMember, command: Partial<MemcachedCommand>) => {
      const data = new MemcachedExecutor(on.node as never, (on.process as SimProcess).clock);
      const sent = MemcachedCommand.create({ key: utf8("k"), ...command });
      return (await redis.on(on, () => data.run(nobody, [sent])))[0];
    };
    for (const action of [SET, FLUSH]) {
      await run(cluster.leader, { action: SET });
      expect(await run(member, { action: GET })).toBeInstanceOf(Item);
      await passing(() => run(cluster.leader, { action, expirySeconds: 1 }), 1_000, 1.5);
      expect(await run(member, { action: GET })).toBe("notFound");
    }
  });

  it("reads a key that has time left without an entry of the log", async () => {
    const { redis, cluster, member, passing } = await start();
    await passing(() => redis.run(cluster.leader, `SET k v PX ${lifeMs}`), lifeMs, -100);
    const appliedBefore = member.status()?.applied;
    expect(await redis.run(member, "GET k", "KEYS *", "DBSIZE")).toEqual(["v", ["k"], 1]);
    expect(member.status()?.applied).toBe(appliedBefore);
  });
});
