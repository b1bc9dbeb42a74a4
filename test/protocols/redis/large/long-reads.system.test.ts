// Long reads yield between chunks, and do not see concurrent writes.

import { expect, it, onTestFinished, vi } from "vitest";
import { finish, nobody, utf8 } from "../../../../src/base/index.ts";
import type { QuorateNode } from "../../../../src/node/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { encodeInChunks } from "../../../../src/protocols/redis/commands/long-reads.ts";
import { GroupPages } from "../../../../src/protocols/redis/commands/streams/group-pages.ts";
import type { Executor } from "../../../../src/protocols/redis/index.ts";
import { ReplyWriter } from "../../../../src/protocols/redis/resp/reply-writer.ts";
import {
  DoubleReply,
  ErrorReply,
  MapReply,
  nullArray,
  type PairsReply,
  type Reply,
} from "../../../../src/protocols/redis/resp/reply.ts";
import { StreamGroup } from "../../../../src/state/keyspace/streams/stream-groups.ts";
import { plain } from "../support/command-world.ts";
import { changes, each, filling, numbers, reads, size } from "../support/long-read-lines.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

/** Keys that take long to fill. */
const costly = ["stream", "trimmed", "crowded", "timed", "geo", "hash", "zset", "ids"];

/** Of the costly keys only with those that `lines` name. */
async function filled(...lines: readonly string[]): Promise<RedisCluster> {
  const unused = costly.filter((key) => !lines.some((line) => line.includes(key)));
  const isUsed = (line: string): boolean =>
    !line.split(" ", 8).some((word) => unused.includes(word));
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000, stepKeysMax: 2 });
  await runEach(redis, filling.filter(isUsed));
  return redis;
}

async function runEach(redis: RedisCluster, lines: readonly string[]): Promise<void> {
  await redis.on(redis.cluster.leader, (data) =>
    Promise.all(lines.map(async (line) => data.commands.run(nobody, [commandOf(line)]))),
  );
}

/** In both versions of the protocol. */
function encoded(reply: Reply): string[] {
  return ([2, 3] as const).map((version) => {
    const writer = new ReplyWriter();
    writer.version = version;
    writer.write(reply);
    return Buffer.from(writer.take()).toString("latin1");
  });
}

async function ask(data: Executor, line: string, elementsAtOnceMax: number): Promise<Reply> {
  data.options.elementsAtOnceMax = elementsAtOnceMax;
  return (await data.commands.run(nobody, [commandOf(line)]))[0] as Reply;
}

/** Calls `meanwhile` when the next long read has begun, whose steps wait for its end. */
function interrupt(redis: RedisCluster, meanwhile: () => Promise<unknown>): void {
  const { dataReads: data } = redis.cluster.leader.node as QuorateNode;
  const readInChunks = data.readInChunks.bind(data);
  vi.spyOn(data, "readInChunks").mockImplementationOnce((caller, ranges, count, begin) =>
    readInChunks(caller, ranges, count, (reader, nowMs) => {
      const stepsOf = begin(reader, nowMs);
      return function* (pinned) {
        const state = { isOver: false };
        void meanwhile().then(() => Object.assign(state, { isOver: true }));
        while (!state.isOver) {
          yield;
        }
        return yield* stepsOf(pinned);
      };
    }),
  );
}

const named = reads.map((line) => [line.slice(0, 45), line]);

it.each(named)("answers %s as at its beginning", async (_, line) => {
  const redis = await filled(line);
  const { leader } = redis.cluster;
  const atOnce = await redis.on(leader, (data) => ask(data, line, 1e9));
  const inSteps = await redis.on(leader, (data) => {
    interrupt(redis, async () => data.commands.run(nobody, changes.map(commandOf)));
    return ask(data, line, 100);
  });
  expect(encoded(inSteps)).toEqual(encoded(atOnce));
  expect(await redis.run(leader, "EXISTS set")).toEqual([0]);
});

it.each([
  ["- + 1000", 500],
  ["(20 480 300", 300],
  ["- + 1000 other", 215],
  // Through the range of ids, and through the times of delivery.
  ["IDLE 300000 - + 60", 60],
  ["IDLE 300000 - + 200", 200],
  ["IDLE 300000 9 470 1000 consumer", 116],
])("lists in chunks what is pending: %s", async (options, count) => {
  const redis = await filled("stream");
  const { leader } = redis.cluster;
  const list = async (data: Executor, atOnce: number): Promise<unknown[]> => {
    const reply = await ask(data, `XPENDING stream group ${options}`, atOnce);
    const rows = plain(reply) as [string, string, number, number][];
    // Time passes between the two.
    const firstMs = rows[0]?.[2] ?? 0;
    return rows.map(([id, owner, idleMs, deliveries]) => [id, owner, idleMs - firstMs, deliveries]);
  };
  const atOnce = await redis.on(leader, (data) => list(data, 1e9));
  const inSteps = await redis.on(leader, (data) => {
    interrupt(redis, async () => data.commands.run(nobody, changes.map(commandOf)));
    return list(data, 100);
  });
  expect(inSteps).toEqual(atOnce);
  expect(inSteps).toHaveLength(count);
  expect(await redis.run(leader, "EXISTS set")).toEqual([0]);
});

it("lists consumers in chunks", async () => {
  const redis = await filled("crowded");
  const { leader } = redis.cluster;
  const list = async (data: Executor, atOnce: number): Promise<string[]> =>
    encoded(await ask(data, "XINFO CONSUMERS crowded group", atOnce)).map((text) =>
      // Time passes between the two.
      text.replace(/(idle|inactive)\r\n:\d+/g, "$1"),
    );
  const atOnce = await redis.on(leader, (data) => list(data, 1e9));
  const inSteps = await redis.on(leader, (data) => {
    interrupt(redis, async () => data.commands.run(nobody, changes.map(commandOf)));
    return list(data, 100);
  });
  expect(inSteps).toEqual(atOnce);
  expect(inSteps[1]).toMatch(/^\*300\r\n%4\r\n/);
  expect(await redis.run(leader, "EXISTS set")).toEqual([0]);
});

it("shows many consumers in few chunks, and in little memory", async () => {
  const redis = await filled("stream");
  const { leader } = redis.cluster;
  const claims = numbers.slice(0, 500).map((at) => `XCLAIM stream group c${at} 0 ${at + 1} JUSTID`);
  await runEach(redis, claims);
  const line = "XINFO STREAM stream FULL";
  const atOnce = await redis.on(leader, (data) => ask(data, line, 1e9));
  const [steps, lists] = [
    vi.spyOn(StreamGroup.prototype, "consumers"),
    vi.spyOn(GroupPages.prototype, "byId"),
  ];
  onTestFinished(() => [steps, lists].forEach((spy) => spy.mockRestore()));
  expect(encoded(await redis.on(leader, (data) => ask(data, line, 100)))).toEqual(encoded(atOnce));
  // A step is taken again after each load from the disk.
  expect(new Set(steps.mock.calls.map(([, after]) => after?.number)).size).toBe(6);
  // Only that of the group takes steps of its own.
  expect(lists).toHaveBeenCalledOnce();
});

it("writes doubles, nulls and maps for both versions across the chunks of a reply", () => {
  const items = Array.from({ length: 30_000 }, (_, at): Reply => {
    const double = new DoubleReply(at / 7);
    const map = new MapReply(Array.from({ length: 2 * (at % 7) }, () => double));
    return [double, null, [double, nullArray, -at], utf8(`$-1\r\n${at}`), map][at % 5] as Reply;
  });
  expect(encoded(finish(encodeInChunks(items)))).toEqual(encoded(items));
});

it.each([1e9, 100])("combines sets (at most %d members at once)", async (atOnce) => {
  const redis = await filled();
  const members = (line: string): Promise<number[]> =>
    redis.on(redis.cluster.leader, async (data) => {
      const names = plain(await ask(data, line, atOnce)) as string[];
      return names.map((name) => Number(name.slice(1))).sort((a, b) => a - b);
    });
  const few = numbers.slice(0, 140).map((at) => 9 * at);
  const shared = few.filter((at) => at < size && at % 2 === 0);
  expect(await members("SINTER set even few")).toEqual(shared);
  expect(await members("SINTER set few even even")).toEqual(shared);
  expect(await members("SINTER set")).toEqual(numbers);
  expect(await members("SINTER set missing")).toEqual([]);
  expect(await members("SDIFF few set even even")).toEqual(
    few.filter((at) => at >= size && at % 2 === 1),
  );
  expect(await members("SDIFF set even few")).toEqual(
    numbers.filter((at) => at % 2 === 1 && at % 9 > 0),
  );
  expect(await members("SUNION few set")).toEqual([...numbers, ...few.filter((at) => at >= size)]);
});

it.each([
  "LPOS list e50",
  "LPOS list e950 RANK -1",
  "SINTERCARD 2 set even LIMIT 5",
  "SUNIONCARD 2 set even LIMIT 1000",
  "SUNIONCARD 2 set none",
  "SDIFFCARD 2 set even LIMIT 5",
  "SDIFFCARD 2 set few LIMIT 800",
  "GEOSEARCH geo FROMLONLAT 2 1 BYRADIUS 150 km COUNT 2 ANY",
  "SORT list BY none LIMIT 500 10",
  "XPENDING stream group IDLE 300000 - + 10",
  "XINFO STREAM stream FULL",
])("answers %s in one chunk, since it ends soon", async (line) => {
  const redis = await filled(line);
  const { leader } = redis.cluster;
  const inSteps = vi.spyOn((leader.node as QuorateNode).dataReads, "readInChunks");
  expect(await redis.on(leader, (data) => ask(data, line, 100))).not.toBeInstanceOf(ErrorReply);
  expect(inSteps).not.toHaveBeenCalled();
});

it.each([
  ["SRANDMEMBER set", "", (at: number) => `m${at}`],
  ["HRANDFIELD hash", "WITHVALUES", (at: number) => `f${at} v${at}`],
  ["ZRANDMEMBER ranked", "WITHSCORES", (at: number) => `m${at} ${at}`],
])("draws evenly in %s", async (command, option, elementOf) => {
  const redis = await filled(command);
  const { leader } = redis.cluster;
  await redis.run(leader, `ZADD ranked ${each((at) => `${at} m${at}`)}`);
  const indexes = new Map(numbers.map((at) => [elementOf(at), at]));
  const draw = async (count: number): Promise<number[]> => {
    const line = `${command} ${count} ${option}`.trim();
    const items = plain(await redis.on(leader, (data) => ask(data, line, 100))) as string[];
    const elements = option === "" ? items : (items.join(" ").match(/\S+ \S+/g) as string[]);
    return elements.map((element) => indexes.get(element) ?? Number.NaN);
  };
  const mean = (drawn: number[]): number => drawn.reduce((sum, at) => sum + at) / drawn.length;
  const [distinct, repeated] = [await draw(600), await draw(-20_000)];
  expect([distinct.length, new Set(distinct).size]).toEqual([600, 600]);
  expect([repeated.length, new Set(repeated).size]).toEqual([20_000, size]);
  // Five standard deviations. The first of those with repetition are a sample, too.
  expect(Math.abs(mean(distinct) - size / 2)).toBeLessThan(38);
  expect(Math.abs(mean(repeated.slice(0, 600)) - size / 2)).toBeLessThan(60);
  expect(new Set(repeated.slice(0, 600)).size).toBeGreaterThan(400);
});

it("repeats the elements of a small collection in chunks", async () => {
  const redis = await filled();
  const { leader } = redis.cluster;
  await redis.run(leader, "HSET small a 1 b 2", "ZADD ranked 1 a 2 b");
  const drawn = async (line: string): Promise<string[]> => {
    const items = plain(await redis.on(leader, (data) => ask(data, line, 100))) as string[];
    expect(items).toHaveLength(400);
    return [...new Set(items.join(" ").match(/\S+( \d)?/g))].sort();
  };
  expect(await drawn("SRANDMEMBER tiny -400")).toEqual(["m18", "m4", "other"]);
  expect(await drawn("HRANDFIELD small -200 WITHVALUES")).toEqual(["a 1", "b 2"]);
  expect(await drawn("ZRANDMEMBER ranked -200 WITHSCORES")).toEqual(["a 1", "b 2"]);
});

it("merges sets that take several chunks", async () => {
  const redis = await RedisCluster.start(1, {
    memoryBudgetBytes: 1 << 28,
    pageSizeBytesMax: 8_192,
  });
  const { leader } = redis.cluster;
  const multiples = (factor: number): number[] =>
    Array.from({ length: 12_000 }, (_, at) => factor * at);
  await redis.run(leader, `SADD a ${multiples(2).join(" ")}`, `SADD b ${multiples(3).join(" ")}`);
  const [union] = (await redis.run(leader, "SUNION a b")) as [string[]];
  const expected = [...new Set([...multiples(2), ...multiples(3)])];
  expect(union.toSorted().join()).toBe(expected.map(String).toSorted().join());
});

it("writes scores as doubles in pairs for version 3", async () => {
  const redis = await filled("zset");
  const reply = await redis.on(redis.cluster.leader, (data) =>
    ask(data, "ZRANGE zset 0 -1 WITHSCORES", 100),
  );
  const pairs = [...numbers.map((at) => [`m${at}`, at / 4] as const), ["last", "inf"] as const];
  const text = pairs.map(([name, score]) => `*2\r\n$${name.length}\r\n${name}\r\n,${score}\r\n`);
  expect(encoded(reply)[1]).toBe(`*${pairs.length}\r\n${text.join("")}`);
});

it("reads all commands of a transaction at one moment, and counts each key once", async () => {
  const redis = await filled();
  const { leader } = redis.cluster;
  const commands = ["LLEN list", "SMEMBERS set", reads[1] as string, "GET key0"].map(commandOf);
  const transact = async (data: Executor): Promise<unknown> => {
    const replies = await data.transactions.exec(nobody, commands, []);
    return { replies: replies?.map(plain), lookups: data.lookups };
  };
  const atOnce = await redis.on(leader, transact);
  const inSteps = await redis.on(leader, (data) => {
    data.options.elementsAtOnceMax = 100;
    interrupt(redis, async () => data.commands.run(nobody, changes.map(commandOf)));
    return transact(data);
  });
  expect(inSteps).toEqual(atOnce);
  expect(await redis.run(leader, "EXISTS set")).toEqual([0]);
});

it("leaves the rest of a pipeline for later, so that one long reply is made at a time", async () => {
  const redis = await filled();
  const replies = await redis.on(redis.cluster.leader, (data) => {
    data.options.elementsAtOnceMax = 100;
    const commands = ["GET key1", "KEYS key99?", "SMEMBERS set"].map(commandOf);
    return data.commands.run(nobody, commands, undefined, 10);
  });
  const [value, found, ...rest] = replies.map(plain);
  const keys = numbers.slice(990).map((at) => `key${at}`);
  expect([value, (found as string[]).toSorted(), rest]).toEqual(["v1", keys, []]);
});

it("searches in chunks for the random key that has not expired with all others", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const script = "for\ti=1,20000\tdo\tredis.call('set',i,1,'px',1000)\tend";
  await redis.run(leader, `EVAL ${script} 0`, "SET lasting 1");
  for (let waitedMs = 0; (await redis.run(leader, "GET 1"))[0] !== null; waitedMs++) {
    expect(waitedMs).toBeLessThan(2_000);
  }
  const key = await redis.on(leader, (data) => {
    interrupt(redis, async () => data.commands.run(nobody, [commandOf("DEL lasting")]));
    return ask(data, "RANDOMKEY", 100);
  });
  expect([plain(key), ...(await redis.run(leader, "EXISTS lasting"))]).toEqual(["lasting", 0]);
});

it("gives a script its elements at once", async () => {
  const redis = await filled("stream");
  const line =
    "EVAL_RO return\t#redis.call('keys','key*')+#redis.call('xrange','stream','-','+') 0";
  expect(await redis.on(redis.cluster.leader, (data) => ask(data, line, 100))).toBe(2 * size);
});

it("refuses a reply beyond the bound of one command", async () => {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 1 << 28 });
  const { leader } = redis.cluster;
  await redis.run(leader, `SET large ${"x".repeat(500_000)}`);
  const line = `MGET${" large".repeat(9_000)}`;
  expect(await redis.on(leader, (data) => ask(data, line, 1_000))).toBe(tooLarge);
});

it("counts the name of a consumer for each of its pending entries", async () => {
  const redis = await filled("stream");
  const { leader } = redis.cluster;
  const claim = "redis.call('xautoclaim','stream','group',('c'):rep(9e6),0,'-','count',500)";
  await redis.run(leader, `EVAL ${claim} 0`);
  for (const line of ["XPENDING stream group - + 500", "XINFO STREAM stream FULL COUNT 0"]) {
    for (const atOnceMax of [400, 10_000]) {
      const reply = await redis.on(leader, (data) => ask(data, line, atOnceMax));
      expect(reply === tooLarge, `${line}, ${atOnceMax}`).toBe(true);
    }
  }
});

it("keeps an element once that it draws again and again, and refuses too many bytes", async () => {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 1 << 28 });
  const { leader } = redis.cluster;
  await redis.run(leader, `HSET hash field ${"x".repeat(500_000)}`);
  const draw = (count: number): Promise<Reply> =>
    redis.on(leader, (data) => ask(data, `HRANDFIELD hash -${count} WITHVALUES`, 100));
  expect(new Set(((await draw(200)) as PairsReply).items).size).toBe(2);
  expect(await draw(10_000)).toBe(tooLarge);
});

it.each([
  ["SINTERCARD 2 set even", 2],
  [`GEOHASH geo ${each((at) => `p${at}`)}`, 1],
])("counts each key of a read once (%#)", async (line, hits) => {
  const redis = await filled("geo");
  const lookups = await redis.on(redis.cluster.leader, async (data) => {
    await ask(data, line, 100);
    return data.lookups;
  });
  expect(lookups).toEqual({ hits, misses: 0 });
});
