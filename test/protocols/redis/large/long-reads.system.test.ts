// Long reads yield between chunks, and do not see concurrent writes.

import { expect, it, vi } from "vitest";
import { nobody } from "../../../../src/base/index.ts";
import type { QuorateNode } from "../../../../src/node/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import type { Executor } from "../../../../src/protocols/redis/index.ts";
import { ReplyWriter } from "../../../../src/protocols/redis/resp/reply-writer.ts";
import { ErrorReply, type Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { plain } from "../support/command-world.ts";
import { changes, filling, listings, numbers, size } from "../support/long-read-lines.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

/** Keys that take long to fill. */
const costly = ["stream", "ordered", "timed", "hash", "zset", "ids"];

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

const named = listings.map((line) => [line.slice(0, 45), line]);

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

it.each(["LPOS list e50", "LPOS list e950 RANK -1", "XINFO STREAM stream FULL"])(
  "answers %s in one chunk, since it ends soon",
  async (line) => {
    const redis = await filled(line);
    const { leader } = redis.cluster;
    const inSteps = vi.spyOn((leader.node as QuorateNode).dataReads, "readInChunks");
    expect(await redis.on(leader, (data) => ask(data, line, 100))).not.toBeInstanceOf(ErrorReply);
    expect(inSteps).not.toHaveBeenCalled();
  },
);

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
  const commands = ["LLEN list", "SMEMBERS set", "LRANGE list 0 -1", "GET key0"].map(commandOf);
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

it("counts the name of a consumer for each of its pending entries", async () => {
  const redis = await filled("stream");
  const { leader } = redis.cluster;
  const claim = "redis.call('xautoclaim','stream','group',('c'):rep(9e6),0,'-','count',500)";
  await redis.run(leader, `EVAL ${claim} 0`);
  for (const line of ["XPENDING stream group - + 500", "XINFO STREAM stream FULL COUNT 0"]) {
    const reply = await redis.on(leader, (data) => ask(data, line, 400));
    expect(reply === tooLarge, line).toBe(true);
  }
});

it("counts the key of a long read once", async () => {
  const redis = await filled("ids");
  const lookups = await redis.on(redis.cluster.leader, async (data) => {
    await ask(data, "LPOS ids none", 100);
    return data.lookups;
  });
  expect(lookups).toEqual({ hits: 1, misses: 0 });
});
