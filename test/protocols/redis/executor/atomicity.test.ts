// A refusal that Redis would not have made takes back the whole transaction or script.

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { release03Level, utf8 } from "../../../../src/base/index.ts";
import { abortOf } from "../../../../src/protocols/redis/errors.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";
import { limitRecords } from "../support/lowered-records.ts";

type Line = string | readonly string[];

const refused = "SRANDMEMBER s -2000000";
const aborted = expect.stringMatching(/EXECABORT Transaction discarded because of: /);
const evalOf = (text: string): string[] => ["EVAL", text, "0"];

function run(world: CommandWorld, lines: readonly Line[], request = {}, level?: number) {
  const commands = lines.map((line) =>
    typeof line === "string"
      ? commandOf(line)
      : { ...commandOf(line[0] as string), args: line.slice(1).map(utf8) },
  );
  return apply(world, { commands, ...request }, level);
}

describe("a script", () => {
  const nested = "local t = {} for i = 1, 1500 do t = {t} end";
  const limits = {
    steps: "while true do end",
    memory: "local t = {} for i = 1, 300 do t[i] = string.rep('x', 1e6) .. i end",
    "too many elements": "redis.pcall('SETRANGE', 'b', 1e8, 'x') redis.pcall('GET', 'b')",
    "string too large": "string.rep('x', 1e8)",
    "too complex": "string.find(string.rep('a', 300), string.rep('a?', 300))",
    "excessive nesting": `cjson.encode_max_depth(2000) ${nested} cjson.encode(t)`,
    "out of range": "redis.pcall('SRANDMEMBER', 's', -2e6)",
    "not supported": "redis.pcall('COMMAND', 'COUNT')",
    "INFO and PUBSUB": "redis.pcall('PUBSUB', 'NUMSUB', string.rep('c', 5000))",
    "too large INFO": "local count = redis.pcall('PUBLISH', string.rep('c', 5000), 'm')",
  };

  it.each(Object.entries(limits))("is taken back at: %s", (text, body) => {
    const world = new CommandWorld();
    const script = `redis.call('SET', 'a', 1) pcall(function() ${body} end) redis.call('SET', 'z', 1)`;
    expect(plain(run(world, [evalOf(script)]).replies)).toEqual([expect.stringContaining(text)]);
    expect(world.run("DBSIZE")).toBe(0);
  });

  it.each([
    "xpcall(f, function() return 1 end)",
    "coroutine.resume(coroutine.create(f))",
    "pcall(string.gsub, 'a', 'a', f)",
  ])("cannot go on by %s, also where it only reads", (catching) => {
    const world = new CommandWorld();
    const rest = `local function f() ${limits["out of range"]} end ${catching} return 1`;
    const refusal = expect.stringContaining("out of range");
    const { replies } = run(world, [evalOf(`redis.call('SET', 'a', 1) ${rest}`)]);
    expect([plain(replies), world.run("DBSIZE")]).toEqual([[refusal], 0]);
    expect(world.run("EVAL_RO", rest, 0)).toEqual(refusal);
  });

  it("keeps its writes after an error that Redis makes too", () => {
    const world = new CommandWorld();
    const script = "redis.call('SET', 'a', 1) redis.pcall('LPOP', 'a') redis.call('CONFIG', 'x')";
    run(world, [evalOf(script)]);
    expect(world.run("GET a")).toBe("1");
  });

  it("keeps them in the log of release 0.2, where no client is told otherwise", () => {
    const world = new CommandWorld();
    const script = `pcall(string.rep, 'x', 1e8) redis.call('SET', 'a', 1) ${limits.steps}`;
    const lines = [evalOf(script), "SET b 1"];
    const { replies } = run(world, lines, {}, release03Level - 1);
    expect([abortOf(replies), world.run("MGET a b")]).toEqual([undefined, ["1", null]]);
  });
});

describe("an entry of the log", () => {
  it("keeps the source of a union that is too large, and of a script that moves too many", () => {
    const world = new CommandWorld();
    world.run("ZADD", "today", ...Array.from({ length: 8_000 }, (_, at) => at >> 1));
    using _ = limitRecords(15_000);
    const union = run(world, ["ZUNIONSTORE total 2 total today", "DEL today"]);
    const moving =
      "for _, job in ipairs(redis.call('ZRANGE', 'today', 0, -1)) do " +
      "redis.call('LPUSH', 'queue', job) end redis.call('UNLINK', 'today')";
    const script = run(world, [evalOf(moving)]);
    expect([abortOf(union.replies)?.message, plain(script.replies)]).toEqual([
      aborted,
      [expect.stringContaining("too many elements")],
    ]);
    expect([world.run("KEYS *"), world.run("ZCARD today")]).toEqual([["today"], 4_000]);
  });

  it("is taken back when its first commands have used up its time", () => {
    const world = new CommandWorld();
    const slow = evalOf("redis.call('INCR', 'n') for i = 1, 7e5 do redis.call('PING') end");
    const { replies } = run(world, [slow, slow, "SET b 1"]);
    expect(abortOf(replies)?.message).toContain("too much work for one transaction");
    expect(world.run("DBSIZE")).toBe(0);
  });

  it("is taken back for a library that finds no space", () => {
    const world = new CommandWorld();
    world.run("SET a 1");
    const { replies } = run(world, ["DEL a", "SCRIPT LOAD return(1)"], { isFull: true });
    expect([abortOf(replies)?.message, world.run("GET a")]).toEqual([aborted, "1"]);
  });

  it("yields to others after a transaction that was taken back", () => {
    const world = new CommandWorld();
    const lines = ["INCR before", "INCR within", refused, "INCR after"];
    const { next } = run(world, lines, { isPipeline: true, joined: [2] });
    expect([next, world.run("MGET before within")]).toEqual([3, ["1", null]]);
  });
});

describe("clients", () => {
  let cluster: TestCluster;

  beforeAll(async () => {
    cluster = await startTestCluster(3);
  });

  afterAll(() => cluster[Symbol.asyncDispose]());

  async function connect(index = 0, onPush?: (message: readonly Value[]) => void) {
    const { clientUrl } = cluster.members[index] as TestMember;
    const client = await Resp3Client.connect(Number(new URL(clientUrl).port), onPush);
    onTestFinished(() => client.close());
    await client.send("FLUSHALL");
    return client;
  }

  function sendTogether(client: Resp3Client, lines: readonly Line[]): Promise<Value[]> {
    const replies: Promise<Value>[] = [];
    client.cork(() => replies.push(...lines.map((line) => client.send(line))));
    return Promise.all(replies);
  }

  it.each([
    ["alone", [], [refused]],
    ["in a pipeline", [], ["INCR n", "PUBLISH c within", "RPUSH l within", refused, "INCR n"]],
    ["with WATCH", ["WATCH w"], ["INCR n", "PUBLISH c within", "RPUSH l within", refused]],
    ["with other commands", [], ["CLIENT SETNAME x", "SELECT 1", "INCR n", refused]],
    ["with a script", [], ["RPUSH l within", evalOf("pcall(redis.call, 'LOLWUT')")]],
    ["that only reads", ["WATCH w"], ["GET n", "CLIENT SETNAME x", refused]],
  ])("see nothing of an aborted transaction %s", async (_, before, queued) => {
    const heard: Value[] = [];
    const [client, worker] = [await connect(1), await connect(1)];
    const listener = await connect(2, (message) => heard.push(message.slice(-2)));
    listener.ask("PSUBSCRIBE c __keyspace@*:n", () => undefined);
    await expect.poll(() => heard.length).toBe(2);
    const waiting = worker.send("BLPOP l 0");
    const replies = await sendTogether(client, [
      ...before,
      ...["MULTI", "INCR m", "EXEC"],
      ...["MULTI", ...queued, "EXEC"],
      ...["INCR m", "MGET n m", "CLIENT GETNAME"],
    ]);
    expect(replies.slice(-4)).toEqual([aborted, 2, [null, "2"], null]);
    await sendTogether(client, ["RPUSH l after", "PUBLISH c after"]);
    expect(await waiting).toEqual(["l", "after"]);
    await expect.poll(() => heard.slice(2)).toEqual([["c", "after"]]);
  });

  it("get the errors that Redis makes among the other replies", async () => {
    const lines = ["MULTI", "INCR n", "LPOP n", "INCR n", "EXEC"];
    const replies = await sendTogether(await connect(), lines);
    expect(replies.at(-1)).toEqual([1, expect.stringContaining("WRONGTYPE"), 2]);
  });
});
