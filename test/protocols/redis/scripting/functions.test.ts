import { expect, it } from "vitest";
import { concatBytes, utf8 } from "../../../../src/base/index.ts";
import { isWrite } from "../../../../src/protocols/redis/commands/command.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { LuaEngine } from "../../../../src/protocols/redis/scripting/engine.ts";
import { CommandWorld, type Plain } from "../support/command-world.ts";
import { RedisCluster } from "../support/redis-cluster.ts";

class FunctionWorld extends CommandWorld {
  /** FUNCTION LOAD of a library with the name. */
  load(name: string, body: string, ...options: string[]): Plain {
    return this.run("FUNCTION", "LOAD", ...options, `#!lua name=${name}\n${body}`);
  }
}

const hello = "redis.register_function('hello', function() return 'hello' end)";
const named = `
  local function next(a) return a + 1 end
  redis.register_function{
    function_name = 'Count', description = 'counts on',
    callback = function(keys, args) return {keys[1], next(args[1]), #keys, #args} end,
    flags = {'no-writes', 'allow-stale'},
  }`;

it("calls functions that share what their library has", () => {
  const world = new FunctionWorld();
  expect(world.load("first", named + hello)).toBe("first");
  expect(world.run("FCALL count 1 k 7")).toEqual(["k", 8, 1, 1]);
  expect(world.run("FCALL_RO COUNT 2 k l 1 2")).toEqual(["k", 2, 2, 2]);
  expect(world.run("FCALL_RO hello 0")).toBe(
    "ERR Can not execute a script with write flag using *_ro command.",
  );
  expect(world.run("FUNCTION LIST")).toEqual([
    [
      ...["library_name", "first", "engine", "LUA", "functions"],
      [
        ["name", "Count", "description", "counts on", "flags", ["no-writes", "allow-stale"]],
        ["name", "hello", "description", null, "flags", []],
      ],
    ],
  ]);
  expect(world.run("FUNCTION STATS")).toEqual([
    ...["running_script", null, "engines"],
    ["LUA", ["libraries_count", 1, "functions_count", 2]],
  ]);
  expect(world.run("FLUSHALL")).toBe("OK");
  expect(world.run("SCRIPT FLUSH")).toBe("OK");
  expect(world.run("FCALL hello 0")).toBe("hello");
  expect(world.run("FUNCTION DELETE first")).toBe("OK");
  expect(world.run("FCALL hello 0")).toBe("ERR Function not found");
  expect(world.run("FUNCTION STATS")).toEqual([
    ...["running_script", null, "engines"],
    ["LUA", ["libraries_count", 0, "functions_count", 0]],
  ]);
});

it("begins each call anew", () => {
  const world = new FunctionWorld();
  const counter = `
    local calls = 0
    redis.register_function('next', function() calls = calls + 1 return calls end)
    redis.register_function('write', function(keys)
      redis.call('SET', keys[1], 'a') redis.call('INCR', keys[1])
    end)`;
  world.load("counter", counter);
  expect([world.run("FCALL next 0"), world.run("FCALL next 0")]).toEqual([1, 1]);
  expect(world.run("FCALL write 1 k")).toBe(
    "ERR value is not an integer or out of range script: write, on @user_function:6.",
  );
  expect(world.run("GET k")).toBe("a");
});

it("shows a library nothing but redis while it is loaded", () => {
  const world = new FunctionWorld();
  const failures: readonly (readonly [body: string, message: string])[] = [
    ["math.random()", "nonexistent global variable 'math'"],
    ["redis.call('PING')", "nonexistent global variable 'call'"],
    ["a = 1", "Attempt to modify a readonly table"],
    ["redis.register_function('a')", "only applicable to Lua table"],
    ["redis.register_function('a b', function() end)", "Library names can only contain letters"],
    [`${hello} ${hello.replace("hello", "HELLO")}`, "Function already exists in the library"],
    ["return 1", "No functions registered"],
    ["x y", "Error compiling function"],
    ["while 1 do local a = 1 end", "FUNCTION LOAD timeout"],
    ["local a = ('x'):rep(9e6)", "needs too much memory"],
  ];
  for (const [body, message] of failures) {
    expect(world.load("a", body), body).toContain(message);
  }
  expect(world.load("a", hello)).toBe("a");
  expect(world.load("b", hello)).toBe("ERR Function hello already exists");
  expect(world.load("a", "x y", "REPLACE")).toContain("Error compiling function");
  expect(world.run("FCALL hello 0")).toBe("hello");
  const late = `local library = redis
    redis.register_function('late', function() library.register_function('x', print) end)`;
  world.load("late", late.replace("print", "type"));
  expect(world.run("FCALL late 0")).toContain("can only be called on FUNCTION LOAD command");
});

it("dumps libraries and restores them", () => {
  const world = new FunctionWorld();
  world.load("a", hello);
  world.load("b", named);
  const dumped = world.reply("FUNCTION DUMP") as Uint8Array;
  const restore = (...policy: string[]) => world.run("FUNCTION", "RESTORE", dumped, ...policy);
  expect(restore()).toBe("ERR Library a already exists");
  world.load("a", hello.replace("'hello' end", "'other' end"), "REPLACE");
  expect(restore("REPLACE")).toBe("OK");
  expect(world.run("FCALL hello 0")).toBe("hello");
  expect(world.run("FUNCTION Flush SYNC x")).toBe(
    "ERR unknown subcommand or wrong number of arguments for 'Flush'. Try FUNCTION HELP.",
  );
  world.run("FUNCTION FLUSH");
  world.load("c", hello);
  expect(restore()).toBe("ERR Function hello already exists");
  expect(restore("REPLACE")).toBe("ERR Function hello already exists");
  expect(restore("FLUSH")).toBe("OK");
  expect(world.run("FUNCTION LIST LIBRARYNAME C")).toEqual([]);
  expect(world.run("FUNCTION LIST LIBRARYNAME A WITHCODE")).toEqual([
    expect.arrayContaining(["library_code", `#!lua name=a\n${hello}`]),
  ]);
  const damaged = concatBytes([dumped.subarray(0, -1), utf8("x")]);
  expect(world.run("FUNCTION", "RESTORE", damaged, "FLUSH")).toBe(
    "ERR DUMP payload version or checksum are wrong",
  );
  expect(world.run("FCALL hello 0")).toBe("hello");
});

it("needs as many steps for a library that was loaded before", () => {
  const library = { sha1: "a", readText: () => utf8(`\n${named}`) };
  const engine = new LuaEngine();
  const { steps, functions } = engine.load(library);
  expect(functions.get("count")?.name).toBe("Count");
  expect(engine.load(library).steps).toBe(steps);
  engine.check({ sha1: "b", text: utf8("return 1") });
  expect(new LuaEngine().load(library).steps).toBe(steps);
});

it("executes as reads what changes nothing", () => {
  const writes = (name: string, ...args: string[]) =>
    isWrite(commands.get(name) as never, args.map(utf8));
  expect(["LIST", "DUMP", "STATS", "HELP"].some((name) => writes("function", name))).toBe(false);
  expect(["LOAD", "DELETE", "FLUSH", "RESTORE"].every((name) => writes("function", name))).toBe(
    true,
  );
  expect(writes("fcall_ro", "f", "0")).toBe(false);
});

it("lets scripts read and delete when the quota is reached", () => {
  const world = new FunctionWorld();
  world.run("SET k 1");
  world.load(
    "a",
    "redis.register_function('set', function() return redis.call('SET', 'a', 1) end)",
  );
  world.load(
    "b",
    "redis.register_function{function_name='force', flags={'allow-oom'}, callback=function() " +
      "return redis.call('SET', 'a', 1) end}",
  );
  world.isFull = true;
  const evaluate = (script: string) => world.run("EVAL", script, "0");
  expect(evaluate("return redis.call('GET', 'k')")).toBe("1");
  expect(evaluate("return redis.call('SET', 'l', 1)")).toMatch(/^OOM command not allowed/);
  expect(evaluate("return redis.pcall('SET', 'l', 1).err")).toMatch(/^OOM command not allowed/);
  expect(evaluate("return redis.call('DEL', 'k')")).toBe(1);
  // A script that has written is not stopped half-way.
  expect(evaluate("redis.call('DEL', 'k') return redis.call('SET', 'l', 1)")).toBe("OK");
  expect(evaluate("#!lua\nreturn 1")).toMatch(/^OOM allow-oom flag is not set/);
  expect(evaluate("#!lua flags=allow-oom\nreturn redis.call('SET', 'm', 1)")).toBe("OK");
  expect(world.run("FCALL set 0")).toMatch(/^OOM allow-oom flag is not set/);
  expect(world.run("FCALL force 0")).toBe("OK");
  expect(world.run("SCRIPT", "LOAD", "return 1")).toMatch(/^OOM/);
  expect(world.load("c", hello)).toMatch(/^OOM/);
  expect(world.run("FUNCTION", "RESTORE", "x")).toMatch(/^OOM/);
  expect(world.run("FUNCTION DELETE a")).toBe("OK");
});

it("lets scripts only read while there are too few followers", () => {
  const world = new FunctionWorld();
  world.load("a", hello);
  world.lacksFollowers = true;
  const refusal = /^NOREPLICAS Not enough good replicas to write\./;
  const evaluate = (script: string) => world.run("EVAL", script, "0");
  expect(evaluate("return redis.call('EXISTS', 'k')")).toBe(0);
  expect(evaluate("return redis.call('SET', 'k', 1)")).toMatch(refusal);
  expect(evaluate("#!lua flags=no-writes\nreturn 1")).toBe(1);
  expect(evaluate("#!lua\nreturn 1")).toMatch(refusal);
  expect(world.run("FCALL hello 0")).toMatch(refusal);
});

it("has the same functions on every member, also on one that starts again", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower } = cluster;
  const add = "function(k,a)return(redis.call('INCRBY',k[1],#a))end";
  const load = `FUNCTION LOAD #!lua\tname=a\nredis.register_function('add',${add})`;
  expect(await redis.run(follower, load)).toEqual(["a"]);
  expect(await redis.run(leader, "FCALL add 1 n a b c")).toEqual([3]);
  cluster.world.kill(follower, false);
  expect(await redis.run(leader, "FCALL add 1 n a")).toEqual([4]);
  cluster.world.start(follower);
  await cluster.run(5000);
  expect(await redis.run(follower, "GET n", "FCALL add 1 n a")).toEqual(["4", 5]);
});
