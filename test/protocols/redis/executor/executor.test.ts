// Redis commands on the replicated state: several members, simulated time.

import { expect, it } from "vitest";
import { nobody, system, utf8 } from "../../../../src/base/index.ts";
import type { NodeHandle } from "../../../../src/node/handle.ts";
import {
  type Changes,
  createExecutor,
  redisTransaction,
  type WatchedKey,
} from "../../../../src/protocols/redis/index.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { RedisTransaction } from "../../../../src/wire/index.ts";
import { healthyLink } from "../../../sim/devices/network.ts";
import type { SimMember } from "../../../sim/member.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { plain, type Plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

it("shows every member the same, and lets keys expire for all at once", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower } = cluster;
  expect(await redis.run(follower, "SET a 1 PX 1000", "INCR a", "SET b 2")).toEqual([
    "OK",
    2,
    "OK",
  ]);
  expect(await redis.run(leader, "MGET a b")).toEqual([["2", "2"]]);
  await cluster.run(900);
  expect(await redis.run(follower, "GET a")).toEqual(["2"]);
  await cluster.run(150);
  expect(await redis.run(follower, "GET a", "GET b")).toEqual([null, "2"]);
  expect(await redis.run(leader, "GET a", "SET a 3 NX")).toEqual([null, "OK"]);
});

it("answers GET at once, unless it is no string or others must be asked", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  await redis.run(leader, "SET a 1", "SET b 2 PX 1000", "RPUSH list 1");
  const atOnce = (member: SimMember, key: string): Promise<Plain | undefined> =>
    redis.on(member, async (data) => {
      const reply = data.commands.replyAtOnce(commandOf(`GET ${key}`));
      return reply === undefined ? undefined : plain(reply);
    });
  expect(await atOnce(leader, "a")).toBe("1");
  expect(await atOnce(leader, "b")).toBe("2");
  expect(await atOnce(leader, "c")).toBe(null);
  expect(await atOnce(leader, "list")).toBe(undefined);
  await redis.cluster.run(1_100);
  expect(await atOnce(leader, "b")).toBe(null);
  const others = await RedisCluster.start(3);
  await others.run(others.cluster.leader, "SET a 1");
  const asked = others.on(others.cluster.follower, async (data) =>
    data.commands.replyAtOnce(commandOf("GET a")),
  );
  expect(await asked).toBe(undefined);
});

it("keeps the time when the leader changes", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const first = cluster.leader;
  await redis.run(first, "SET a 1 PX 20000");
  cluster.world.kill(first, false);
  await cluster.run(10_000);
  const next = cluster.leader;
  expect(next).not.toBe(first);
  expect(await redis.run(next, "GET a")).toEqual(["1"]);
  await cluster.run(10_500);
  expect(await redis.run(next, "GET a")).toEqual([null]);
});

it("keeps the time when a member leads that was started with a wrong wall clock", async () => {
  const redis = await RedisCluster.start(3, { redis: true });
  const { cluster } = redis;
  const { world } = cluster;
  const wrong = world.members[0] as SimMember;
  await redis.run(cluster.leader, "SET a 1 PX 60000");
  world.kill(wrong, false);
  await cluster.run(5_000);
  wrong.clockFault = { rate: 1, wallOffsetMs: 3_600_000 };
  world.start(wrong);
  await cluster.run(3_000);
  // It has seen no command since its start.
  cluster.leader.process?.run(() => {
    void cluster.leader.node?.moveLeader(wrong.id);
  });
  await cluster.run(3_000);
  expect(cluster.leader).toBe(wrong);
  expect(await redis.run(wrong, "SET b 1", "GET a")).toEqual(["OK", "1"]);
  await cluster.run(50_000);
  expect(await redis.run(wrong, "GET a")).toEqual([null]);
});

it("refuses writes while there are too few followers", async () => {
  const redis = await RedisCluster.start(3);
  const write = (followersMin: number): Promise<Plain[]> =>
    redis.on(redis.cluster.follower, async (data) => {
      data.options.followersMin = followersMin;
      return (await data.commands.run(nobody, ["SET a 1", "GET a"].map(commandOf))).map(plain);
    });
  expect(await write(2)).toEqual(["OK", "1"]);
  expect(await write(3)).toEqual(["NOREPLICAS Not enough good replicas to write.", "1"]);
});

it("lets no script write under a limit that has space for nothing", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const limit = (maxBytes: number): Promise<unknown> => {
    const settings = { evictionPolicy: "volatile-random", maxBytes } as const;
    return redis.on(leader, async () => leader.node?.dataQuota.changeSettings(system, settings));
  };
  await redis.run(leader, "SET kept a");
  for (const delayMs of [6_000, 0]) {
    await limit(1);
    const [refused] = await redis.run(leader, "EVAL redis.call('SET','a','b') 0");
    expect(refused).toMatch(/^OOM /);
    await limit(0);
    await redis.cluster.run(delayMs);
  }
});

it("removes groups and lets fields expire at the limit, also in scripts", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const groups = ["g", "h"].map((group) => `XGROUP CREATE s ${group} 0 MKSTREAM`);
  await redis.run(leader, ...groups, "XGROUP CREATECONSUMER s g c", "HSET h a 1 b 2 c 3");
  const settings = { evictionPolicy: "noeviction", maxBytes: 1 } as const;
  await redis.on(leader, async () => leader.node?.dataQuota.changeSettings(system, settings));
  const refusal = expect.stringMatching(/^OOM /);
  const replies = {
    "XGROUP CREATE s other 0": refusal,
    "XGROUP createconsumer s g other": refusal,
    "EVAL return(redis.call('xgroup','create','s','other',0)) 0": refusal,
    "XGROUP SETID s g $": "OK",
    "XGROUP DELCONSUMER s g c": 0,
    "XGROUP DESTROY s g": 1,
    "EVAL return(redis.call('xgroup','destroy','s','h')) 0": 1,
    "HEXPIRE h 100 FIELDS 1 a": [1],
    "HPEXPIREAT h 1 FIELDS 1 b": [2],
    "EVAL return(redis.call('hpexpire','h',0,'fields',1,'c')) 0": [2],
  };
  expect(await redis.run(leader, ...Object.keys(replies))).toEqual(Object.values(replies));
});

it("watches keys although no leader answers, since clients send EXEC all the same", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower } = cluster;
  await redis.run(follower, "SET a 1", "SET b 1");
  cluster.setCut(follower, true);
  const watched = await redis.on(follower, (data) =>
    data.transactions.watch(nobody, 0, ["a", "b"].map(utf8)),
  );
  await redis.run(leader, "SET a 2");
  cluster.setCut(follower, false);
  const transact = (keys: readonly WatchedKey[]) =>
    redis.on(follower, (data) => data.transactions.exec(nobody, [commandOf("SET c 1")], keys));
  expect([await transact(watched), await transact(watched.slice(1))]).toEqual([undefined, ["OK"]]);
});

it("does nothing when a watched key has changed", async () => {
  const redis = await RedisCluster.start(1);
  const { cluster } = redis;
  const { leader } = cluster;
  await redis.run(leader, "SET a 1");
  const watch = (): Promise<readonly WatchedKey[]> =>
    redis.on(leader, (data) => data.transactions.watch(nobody, 0, [utf8("a"), utf8("missing")]));
  const transact = (watched: readonly WatchedKey[]): Promise<Plain[] | undefined> =>
    redis.on(leader, async (data) => {
      const done = await data.transactions.exec(
        nobody,
        ["INCR a", "GET a"].map(commandOf),
        watched,
      );
      return done?.map(plain);
    });
  expect(await transact(await watch())).toEqual([2, "2"]);
  const watched = await watch();
  await redis.run(leader, "SET a 2");
  expect(await transact(watched)).toBe(undefined);
  expect(await redis.run(leader, "GET a")).toEqual(["2"]);
});

it("takes a key that came and went while a transaction waited for space as changed", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const node = leader.node as unknown as NodeHandle;
  let isFull = true;
  let makeRoom: () => void = () => undefined;
  const room = new Promise<void>((resolve) => {
    makeRoom = resolve;
  });
  const handle = {
    auth: node.auth,
    features: node.features,
    operations: node.operations,
    keyUsage: node.keyUsage,
    dataReads: node.dataReads,
    dataQuota: { hasSpaceFor: () => !isFull, waitForSpace: () => room },
  };
  const outcome = await redis.on(leader, async (data) => {
    const { clock } = leader.process as SimProcess;
    const full = createExecutor(handle as never, redis.rng, clock, scriptRuntime);
    const watched = [{ databaseIndex: 0, key: utf8("missing"), revision: 0, spaceMark: 0 }];
    const done = full.transactions.exec(nobody, [commandOf("SET a 1")], watched);
    await data.commands.run(nobody, [commandOf("SET missing 1")]);
    await data.commands.run(nobody, [commandOf("DEL missing")]);
    isFull = false;
    makeRoom();
    return { replies: await done };
  });
  expect(outcome.replies).toBe(undefined);
  expect(await redis.run(leader, "GET a")).toEqual([null]);
});

it("knows in the log whether a key that was missing has existed since", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const transact = (missingUntil: number): Promise<unknown> =>
    redis.on(leader, async () => {
      const request = RedisTransaction.create({
        watched: [{ databaseIndex: 0, key: utf8("lock"), revision: 0, missingUntil, spaceMark: 0 }],
      });
      const done = await leader.node?.operations.execute(redisTransaction, request, nobody);
      return done?.kind === "operation" && done.value.replies;
    });
  const revision = (): Promise<number> =>
    redis.on(leader, () => leader.node?.dataReads.revision ?? 0);
  const before = await revision();
  await redis.run(leader, "SET lock 1", "SET other 1", "DEL other");
  expect(await transact(await revision())).toBe(undefined);
  await redis.run(leader, "DEL lock");
  expect(await transact(before)).toBe(undefined);
  expect(await transact(await revision())).toEqual([]);
});

it("writes nothing for a transaction that only reads", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  await redis.run(leader, "SET a 1");
  const watched = await redis.on(leader, (data) => data.transactions.watch(nobody, 0, [utf8("a")]));
  const read = (): Promise<readonly unknown[] | undefined> =>
    redis.on(leader, (data) =>
      data.transactions.exec(nobody, ["GET a", "GET b"].map(commandOf), watched),
    );
  const revision = leader.node?.dataReads.revision;
  expect((await read())?.map((reply) => plain(reply as never))).toEqual(["1", null]);
  expect(leader.node?.dataReads.revision).toBe(revision);
  await redis.run(leader, "SET a 2");
  expect(await read()).toBe(undefined);
});

it("counts deadlines from when a command came, on whichever member, and is on time", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower, world } = cluster;
  const { scheduler } = world;
  for (const [round, member] of [leader, follower, leader, follower].entries()) {
    // The clock in the log is of any age then.
    await cluster.run(17 * round);
    const beganMs = scheduler.nowMs;
    await redis.run(member, "SET a 1 PX 100");
    const setMs = scheduler.nowMs;
    while ((await redis.run(leader, "GET a"))[0] === "1") {}
    expect(scheduler.nowMs).toBeGreaterThan(beganMs + 100);
    expect(scheduler.nowMs).toBeLessThan(setMs + 115);
  }
});

it("never reads at an earlier time than that of a write before it, on a follower either", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower } = cluster;
  const delayBy = (delayMs: number): void =>
    cluster.world.network.setFault(leader.id, follower.id, { ...healthyLink, delayMs });
  await redis.run(follower, "XGROUP CREATE jobs workers $ MKSTREAM");
  for (let round = 1; round <= 20; round++) {
    // The time comes to the follower as late as the entry that tells it.
    await cluster.run(110);
    delayBy(30);
    await redis.run(follower, `XADD jobs ${round}-0 a b`);
    delayBy(0);
    await redis.run(follower, "SET a 1 PX 5000", "XREADGROUP GROUP workers me STREAMS jobs >");
    const [leftMs, pending] = await redis.run(follower, "PTTL a", "XPENDING jobs workers - + 99");
    expect(leftMs).toBeLessThanOrEqual(5_000);
    expect(pending).toHaveLength(round);
  }
});

it("counts keys that were looked up, and those that have expired", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  await redis.run(leader, "SET a 1", "SET b 1 PX 50");
  const lookups = await redis.on(leader, async (data) => {
    await data.commands.run(nobody, ["MGET a missing", "GET a", "HGET none f"].map(commandOf));
    return data.lookups;
  });
  expect(lookups).toEqual({ hits: 2, misses: 2 });
  await redis.cluster.run(200);
  expect(leader.node?.keyUsage.expiredKeys[0]).toBe(1);
});

it("notifies every member of changes, messages and expired keys, in one order", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const heard: string[][] = [];
  for (const member of cluster.world.members) {
    const list: string[] = [];
    heard.push(list);
    await redis.on(member, (data) => {
      data.changes.subscribe(({ events, messages }: Changes) => {
        list.push(...events.map(({ event }) => event));
        list.push(...messages.map(({ text }) => new TextDecoder().decode(text)));
      });
    });
  }
  await redis.run(cluster.follower, "SET a 1 PX 50");
  await redis.run(cluster.follower, "PUBLISH c hello");
  await cluster.run(500);
  const all = ["new", "set", "expire", "hello", "expired"];
  expect(heard).toEqual([all, all, all]);
});

it("sends messages that are published at the same time in one entry, in their order", async () => {
  const redis = await RedisCluster.start(3);
  const { follower, leader } = redis.cluster;
  const entries: string[][] = [];
  await redis.on(leader, (data) => {
    data.changes.subscribe(({ messages }) => {
      entries.push(messages.map(({ text }) => new TextDecoder().decode(text)));
    });
  });
  const texts = Array.from({ length: 100 }, (_, at) => `text${at}`);
  await redis.on(follower, (data) =>
    Promise.all(
      texts.map((text) =>
        Promise.resolve(data.commands.run(nobody, [commandOf(`PUBLISH c ${text}`)])),
      ),
    ),
  );
  expect(entries).toEqual([texts]);
});

it("ends reads that take longer than they may, and no writes", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const counts = await redis.on(leader, async () => {
    let nowMs = 0;
    const { clock } = leader.process as SimProcess;
    const slow = { ...clock, monotonicMs: () => nowMs++ };
    const data = createExecutor(leader.node as never, redis.rng, slow, scriptRuntime);
    const countOf = async (line: string, msMax?: number): Promise<number> => {
      const commands = Array.from({ length: 50 }, () => commandOf(line));
      return (await data.commands.run(nobody, commands, undefined, msMax)).length;
    };
    return [
      await countOf("GET a"),
      await countOf("GET a", 20),
      await countOf("GET a", 0),
      await countOf("INCR a", 0),
    ];
  });
  expect(counts).toEqual([50, 21, 1, 50]);
});

it("lets others in between commands that take many elements each", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const ids = Array.from({ length: 200 }, (_, at) => `XADD s ${at + 1} a b`);
  await redis.run(leader, ...ids, "XGROUP CREATE s g 0");
  const entriesOf = async (...lines: string[]): Promise<number> => {
    let entries = 0;
    await redis.on(leader, async (data) => {
      const stop = data.changes.subscribe(() => entries++);
      await data.commands.run(nobody, lines.map(commandOf));
      stop();
    });
    return entries;
  };
  const readers = Array.from({ length: 100 }, (_, at) => `c${at}`);
  const reads = (count: number): string[] =>
    readers.map((name) => `XREADGROUP GROUP g ${name} COUNT ${count} STREAMS s >`);
  expect(await entriesOf(...reads(1))).toBe(1);
  expect(await entriesOf(...reads(1_000))).toBeGreaterThan(10);
  expect(await entriesOf("RPUSH l a b c", "LPOP l 2", "LPOP l", "LPOP l x")).toBe(1);
});

it("answers the first commands of a pipeline while scripts behind them still run", async () => {
  const redis = await RedisCluster.start(3);
  const { leader, follower } = redis.cluster;
  const slow = "for\tat=1,250000\tdo\tend\treturn\tredis.call('incr',KEYS[1])";
  const lines = ["SET b 1", `EVAL ${slow} 1 a`, `EVAL ${slow} 1 a`, `EVAL ${slow} 1 a`, "INCR b"];
  const heard: Plain[] = [];
  const replies = await redis.on(follower, (data) =>
    data.commands.run(nobody, lines.map(commandOf), undefined, undefined, (at, some) =>
      heard.push([at, some.map(plain)]),
    ),
  );
  expect(replies.map(plain)).toEqual(["OK", 1, 2, 3, 2]);
  expect(heard).toEqual([
    [0, ["OK", 1]],
    [0, ["OK", 1, 2]],
    [0, ["OK", 1, 2, 3]],
  ]);
  expect(await redis.run(leader, "MGET a b")).toEqual([["3", "2"]]);
});

it("lets others in between scripts that take very long, and none of the pipeline itself", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const slow = "EVAL for\tat=1,3000000\tdo\tend\treturn\tredis.call('incr',KEYS[1]) 1 a";
  const heard: Plain[] = [];
  const replies = await redis.on(leader, (data) => {
    const pipeline = [slow, slow, "INCR a", slow, "INCR a"].map(commandOf);
    const first = data.commands.run(nobody, pipeline, undefined, undefined, (at, some) =>
      heard.push([at, some.map(plain)]),
    );
    const second = data.commands.run(nobody, [commandOf("INCR a")]);
    // Another caller has an entry of its own.
    const other = data.commands.run({ user: "other", authRevision: 1 }, [
      commandOf("INCRBY a 100"),
    ]);
    return Promise.all([first, second, other]);
  });
  expect(replies.map((each) => each.map(plain))).toEqual([[1, 103, 104, 105, 106], [102], [101]]);
  expect(heard[0]).toEqual([0, [1]]);
});

it("keeps the order of a pipeline that takes several entries, however long its scripts take", async () => {
  const redis = await RedisCluster.start(3);
  const { leader, follower } = redis.cluster;
  const slow = "EVAL for\tat=1,3000000\tdo\tend\treturn\tredis.call('incr',KEYS[1]) 1 a";
  const pipeline = [slow, slow, "LPOP l 1500", "LPOP l 1500", slow, "INCR a"];
  expect(await redis.run(leader, ...pipeline)).toEqual([1, 2, null, null, 3, 4]);
  expect(await redis.run(follower, ...pipeline)).toEqual([5, 6, null, null, 7, 8]);
});

it("ends reads whose time is over only between transactions", async () => {
  const redis = await RedisCluster.start(1);
  const places = ["first", "further", "further", "first", "further"] as const;
  const commands = places.map((inTransaction) => ({ ...commandOf("GET a"), inTransaction }));
  const replies = await redis.on(redis.cluster.leader, (data) =>
    data.commands.run(nobody, commands, undefined, -1),
  );
  expect(replies).toHaveLength(3);
});
