// Every member executes a command of the log, and again at each start. So one that took hours, or
// more memory than there is, would end the cluster for good.

import { describe, expect, it } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { Execution } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { exhausted, tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { postponed } from "../../../../src/protocols/redis/commands/execution/run-commands.ts";
import { scriptRuntime, scriptRuntimeWith } from "../../../../src/protocols/redis/operation.ts";
import { LuaEngine } from "../../../../src/protocols/redis/scripting/engine.ts";
import { KeySpace, Work } from "../../../../src/state/keyspace/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";
import { limitSteps } from "../support/lowered-work.ts";

const stopped = "ERR the script was stopped: it takes too many steps";

function evalOf(script: string, name = "eval") {
  return { databaseIndex: 0, name, args: [utf8(script), utf8("0")] };
}

describe("transactions within a pipeline", () => {
  const slow = evalOf("for at = 1, 3e5 do end");
  const verySlow = evalOf("for at = 1, 3e6 do end");
  const increment = commandOf("INCR n");

  it("let others have their turn only between them", () => {
    const commands = [slow, increment, increment, increment];
    const { replies, next } = apply(new CommandWorld(), {
      commands,
      joined: [1, 2],
      isPipeline: true,
    });
    expect([replies, next].flat().map((each) => plain(each ?? null))).toEqual([null, 1, 2, 3]);
  });

  it("are sent again as a whole", () => {
    const commands = [verySlow, increment, increment, increment];
    const request = { commands, joined: [1, 3], isPipeline: true, mayEndEarly: true };
    const { replies } = apply(new CommandWorld(), request);
    expect(replies.slice(0, 2).map(plain)).toEqual([null, 1]);
    expect(replies.slice(2).map((reply) => reply === postponed)).toEqual([true, true]);
  });

  it("are not sent again once they have begun", () => {
    const endless = evalOf("while true do end");
    const request = { commands: [endless, increment], joined: [1], isPipeline: true };
    const { replies } = apply(new CommandWorld(), { ...request, mayEndEarly: true });
    expect(replies.map(plain)).toEqual([stopped, stopped]);
    expect(replies[1]).not.toBe(postponed);
  });
});

describe("what Lua does within one instruction", () => {
  /** The reply, and what was counted. Lua's own count of steps stays far below the limit. */
  function run(engine: LuaEngine, script: string): [unknown, number] {
    const work = new Work();
    const host = {
      random: () => 0,
      knows: () => true,
      permits: () => true,
      call: () => 0,
      took: () => undefined,
      work,
    };
    const text = utf8(script);
    try {
      return [plain(engine.run({ sha1: engine.sha1Of(text), text }, [], [], host)), work.steps];
    } catch (error) {
      return [(error as Error).message, work.steps];
    }
  }

  const long = "local a = ('x'):rep(1e5) local b, n = a .. 'y', ('0'):rep(1e5) .. '1'";
  const repeated = (what: string): string => `${long} for i = 1, 2000 do ${what} end return 1`;
  const comparing = repeated("local c = a < b");
  const alike = "local t, p = {}, ('x'):rep(200) for i = 1e4, 2e4 do t[p .. i .. 'y'] = 1 end";

  it.each([
    ["comparing strings", comparing],
    ["joining strings to one that exists", repeated("local c = a .. 'y'")],
    ["reading a number", repeated("local c = n + 1")],
    ["reading a number for a function", repeated("math.floor(n)")],
    ["making a message", repeated("pcall(assert, false, a)")],
    ["the same in a coroutine", `coroutine.wrap(function() ${comparing} end)()`],
    ["the same in a protected call", `pcall(function() ${comparing} end) return 1`],
    ["finding strings whose hashes are alike", alike],
  ])("is counted: %s", (_, script) => {
    const engine = new LuaEngine(1_000_000);
    expect(run(engine, script)[0]).toBe(stopped);
    expect(run(engine, "return 1 + 1")[0]).toBe(2);
  });

  it.each([
    ["a long set", "string.match(('x'):rep(500), '[' .. ('a'):rep(1e5) .. ']')"],
    ["a long set that is repeated", "string.match(('x'):rep(500), '[^' .. ('a'):rep(1e5) .. ']*')"],
    [
      "a long set that matches at once",
      "string.gsub(('a'):rep(500), '[' .. ('a'):rep(1e5) .. ']', '')",
    ],
    ["empty captures in a replacement", "string.gsub(('x'):rep(20), '', ('%0'):rep(1e4))"],
    ["a long text to find", "string.find('', ('x'):rep(3e6))"],
    ["JSON that fails in the end", "pcall(cjson.encode, {('/'):rep(1e6), type})"],
  ])("is counted: %s", (_, call) => {
    expect(run(new LuaEngine(1_000_000), `${call} return 1`)[0]).toBe(stopped);
  });

  const numbers = (value: string, count = 100): string =>
    `local t = {} for i = 1, ${count} do t[i] = ${value} end`;

  it.each([
    ["fractions as JSON", `${numbers("i + 0.5")} for i = 1, 400 do cjson.encode(t) end`],
    ["fractions as strings", "for i = 1, 3e4 do tostring(i + 0.1234567) end"],
    ["numbers from JSON", "cjson.decode('[' .. ('1,'):rep(5e4) .. '1]')"],
    ["strings as numbers", "local s, n = '12' for i = 1, 2e5 do n = s + s end"],
    ["numbers in other bases", "for i = 1, 3000 do tonumber(('z'):rep(64), 36) end"],
    [
      "long integers",
      `${numbers("1e15")} for i = 1, 150 do (('%d'):rep(100)):format(unpack(t)) end`,
    ],
    ["formats of struct", "struct.size(('l'):rep(5e4))"],
    [
      "numbers as arguments",
      `${numbers("i + 0.5", 1000)} for i = 1, 250 do redis.call('x', unpack(t)) end`,
    ],
    ["searching a text", "local s = ('a'):rep(1e5) for i = 1, 50 do s:find('aab', 1, true) end"],
  ])("counts what it takes, unlike release 0.2: %s", (_, work) => {
    const engines = [new LuaEngine(1_000_000, false), new LuaEngine(1_000_000)];
    expect(engines.map((engine) => run(engine, `${work} return 1`)[0])).toEqual([1, stopped]);
  });

  it("counts the same whatever ran before", () => {
    const script = `local t = {} for i = 1, 500 do t['k' .. i] = {i / 7, redis.call('x', i)} end
      return cjson.decode(cjson.encode(t)).k9[2] .. loadstring('return 5')()`;
    const first = run(new LuaEngine(), script);
    const used = new LuaEngine(1_000_000);
    run(used, comparing);
    expect([run(used, script), run(used, script)]).toEqual([first, first]);
    expect(first[0]).toBe("05");
    expect(first[1]).toBeGreaterThan(1_000);
  });

  it("is bounded while a library is loaded", () => {
    const text = utf8("local a = 'x' for i = 1, 20 do a = a .. a end while a < a .. 'y' do end");
    expect(() => new LuaEngine().load({ sha1: "", readText: () => text })).toThrow(/LOAD timeout/);
  });

  it("is little for a message with very many line breaks", () => {
    const script = "return #redis.error_reply(('\\n'):rep(1e6) .. 'x\\r\\n').err";
    expect(run(new LuaEngine(), script)[0]).toBe(1_000_005);
  });
});

describe("the work of commands", () => {
  limitSteps(50_000_000);
  const big = "redis.call('set', 'b', ('x'):rep(1e6))";
  const sparse = "redis.call('setbit', 'b', 5e8, 1)";
  const small = (words: string): string => `for i = 1, 120 do redis.call(${words}) end`;
  const fat = (words: string): string =>
    `local v = ('x'):rep(5e5) for i = 1, 20 do redis.call(${words}) end`;
  const often = (words: string): string => `for i = 1, 1e5 do redis.pcall(${words}) end`;
  const many = (word: string): string => `local t = {} for i = 1, 5000 do t[i] = ${word} end `;
  const huge = "local v = ('x'):rep(1e7) ";

  it.each([
    ["copies of a string", big, often("'copy', 'b', 'k' .. i")],
    ["copies of large elements", fat("'hset', 'h', i, v"), often("'copy', 'h', 'k' .. i")],
    ["values", "", huge + often("'set', 'k' .. i, v")],
    ["long keys", "", `local k = ('k'):rep(1e5) ${often("'exists', i .. k")}`],
    ["messages", "", huge + often("'publish', 'c', v")],
    ["strings of zeros", "", often("'setrange', 'k' .. i, 8000, 'x'")],
    ["one string many times in a reply", "", `${huge}${many("v")}return t`],
    ["one string many times in a call", sparse, `${many("'b'")}redis.call('mget', unpack(t))`],
    ["reading a string", big, often("'bitcount', 'b'")],
    ["searching large elements", fat("'rpush', 'l', v"), often("'lpos', 'l', 'y'")],
    ["small collections", small("'rpush', 'l', i"), often("'sort', 'l', 'limit', 0, 1")],
    ["random elements", small("'sadd', 's', i"), often("'srandmember', 's', -1e6")],
    ["arguments", "", many("'k'") + often("'exists', unpack(t)")],
    ["patterns", "", `local p = ('*a'):rep(5e5) ${often("'keys', p")}`],
    ["registers", "", `${many("'h'")}${often("'pfcount', unpack(t)")}`],
    ["subsequences", "redis.call('set', 'a', ('ab'):rep(5e3))", often("'lcs', 'a', 'a', 'len'")],
  ])("is bounded in a script, which is taken back: %s", (_, before, script) => {
    const world = new CommandWorld();
    apply(world, { commands: [evalOf(before)] });
    const commands = [evalOf(`redis.call('set', 'mine', 1) ${script}`), commandOf("SET other 1")];
    expect(apply(world, { commands }).replies).toEqual([tooLarge, tooLarge]);
    expect(world.run("MGET mine other")).toEqual([null, null]);
  });

  it("is bounded for values that are only loaded, or written again", () => {
    const world = new CommandWorld();
    const value = new Uint8Array(30_000_000);
    for (let number = 1; number <= 14; number++) {
      world.run("SET", number, value);
    }
    for (const call of ["'strlen', i", "'expire', i, 100", "'rename', i, -i"]) {
      const commands = [evalOf(`for i = 1, 14 do redis.call(${call}) end`)];
      expect(apply(world, { commands }).replies).toEqual([tooLarge]);
    }
  });

  it.each(["'zadd', 'z', i", "'sadd', 'z'"])("is bounded in a union of long members: %s", (add) => {
    const world = new CommandWorld();
    world.run("EVAL", `for i = 1, 200 do redis.call(${add}, ('x'):rep(2e4) .. i) end`, 0);
    const commands = [`ZUNIONSTORE u 120${" z".repeat(120)}`, "EXISTS u"].map((line) =>
      commandOf(line),
    );
    expect(apply(world, { commands }).replies).toEqual([tooLarge, tooLarge]);
  });

  it("is bounded in a read", () => {
    const world = new CommandWorld();
    world.run("SETBIT b 500000000 1");
    const script = "while true do redis.call('bitpos', 'b', 1) end";
    expect(world.reply("EVAL_RO", script, 0)).toBe(tooLarge);
    expect(world.reply("MGET", ...new Array<string>(5_000).fill("b"))).toBe(tooLarge);
    expect(world.run("BITPOS b 1")).toBe(500_000_000);
  });

  it("leaves capacity for the longest strings, and for 100,000 small calls", () => {
    const world = new CommandWorld();
    const lines = ["SETBIT a 511999999 1", "COPY a b", "BITOP AND c a b"];
    const replies = lines.flatMap((line) => apply(world, { commands: [commandOf(line)] }).replies);
    expect(replies).toEqual([0, 1, 64_000_000]);
    for (const call of ["'set', i, i", "'setbit', 'bits', i % 60000, 1", "'strlen', 'c'"]) {
      expect(apply(world, { commands: [evalOf(often(call))] }).replies).toEqual([null]);
    }
  });

  const copies = Array.from({ length: 400 }, (_, number) => commandOf(`COPY b k${number}`));

  it("ends a transaction, and lets others in between the commands of a pipeline", () => {
    const world = new CommandWorld();
    apply(world, { commands: [evalOf(big)] });
    expect(apply(world, { commands: copies, isPipeline: true })).toEqual({ replies: [1], next: 1 });
    const lastOf = (count: number) =>
      apply(world, { commands: copies.slice(0, count) }).replies.at(-1);
    expect([lastOf(201), lastOf(101)]).toEqual([exhausted, 1]);
  });

  it("ends a transaction for which its scripts have left no time", () => {
    const line = evalOf("for i = 1, 75000 do redis.call('ping') end return 1");
    const commands = [line, line, line, commandOf("DBSIZE")];
    expect(apply(new CommandWorld(), { commands }).replies).toEqual(commands.map(() => exhausted));
  });

  it("is the same for a function on a member that has to load its library", () => {
    const world = new CommandWorld();
    const code = "#!lua name=l\nredis.register_function('f', function() return 1 end)";
    world.run("FUNCTION", "LOAD", code);
    const engine = new LuaEngine();
    const count = (): number => {
      const keySpace = new KeySpace(world.store);
      const execution = new Execution(keySpace, world.nowMs, 1, scriptRuntimeWith(engine));
      expect(execution.run(0, "fcall", [utf8("f"), utf8("0")])).toBe(1);
      return keySpace.work.steps;
    };
    expect(count()).toBe(count());
  });

  it("is the same whether or not a key comes as the array that it was before", () => {
    const { store, nowMs } = new CommandWorld();
    const key = utf8("a key that is long enough to count");
    const count = (second: Uint8Array): number => {
      const keySpace = new KeySpace(store);
      const execution = new Execution(keySpace, nowMs, 1, scriptRuntime);
      [key, second].forEach((each) => execution.run(0, "llen", [each]));
      return keySpace.work.steps;
    };
    expect(count(key.slice())).toBe(count(key));
  });

  it("leaves a cluster serving, also after a restart", async () => {
    const redis = await RedisCluster.start(3);
    const { leader, follower, world } = redis.cluster;
    const script = evalOf(`${big} ${often("'copy', 'b', 'k' .. i")}`);
    expect(await redis.on(follower, (data) => data.commands.run(nobody, [script]))).toEqual([
      tooLarge,
    ]);
    world.kill(follower, false);
    world.start(follower);
    await redis.cluster.run(3_000);
    expect(await redis.run(leader, "INCR n")).toEqual([1]);
    expect(await redis.run(follower, "DBSIZE")).toEqual([1]);
  });
});
