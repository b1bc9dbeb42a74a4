import { expect, it } from "vitest";
import { emptyBytes, newestFeatureLevel, utf8 } from "../../../../src/base/index.ts";
import { redisTransactionWith } from "../../../../src/protocols/redis/commands/execution/transaction.ts";
import { scriptRuntimeWith } from "../../../../src/protocols/redis/operation.ts";
import { ErrorReply, type Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { LuaEngine } from "../../../../src/protocols/redis/scripting/engine.ts";
import type { DataTransaction, OperationParts } from "../../../../src/state/apply/operation.ts";
import { RecordingTransaction } from "../../../../src/state/apply/dry-run/recording-transaction.ts";
import { noWorkLimits, scriptDatabase, Work } from "../../../../src/state/keyspace/index.ts";
import { MissingRecords } from "../../../../src/state/paging/index.ts";
import { RedisTransaction } from "../../../../src/wire/index.ts";
import { CommandWorld, plain, type Plain } from "../support/command-world.ts";
import { RedisCluster } from "../support/redis-cluster.ts";

class ScriptWorld extends CommandWorld {
  /** EVAL without keys. */
  eval(script: string, ...args: (string | Uint8Array)[]): Plain {
    return this.run("EVAL", script, "0", ...args);
  }
}

/** On an engine of its own, where commands do nothing but `call`. */
function run(engine: LuaEngine, script: string, call: () => Reply = () => "OK"): Plain {
  const text = utf8(script);
  const work = new Work();
  // As for every command. Only then are the loops within Lua bounded.
  work.allow({ ...noWorkLimits, steps: 1e9 });
  const host = {
    random: () => 0.25,
    knows: () => true,
    permits: () => true,
    call,
    took: () => undefined,
    work,
  };
  return plain(engine.run({ sha1: engine.sha1Of(text), text }, [], [], host));
}

const parts: OperationParts = {
  first: 0,
  isLong: false,
  isVeryLong: false,
  rollBack: () => expect.unreachable(),
  begin: () => undefined,
  extend: () => true,
  leave: () => undefined,
  end: () => undefined,
};

it("translates between Redis and Lua", () => {
  const world = new ScriptWorld();
  expect(world.run("EVAL", "return {KEYS[1], ARGV[1], #ARGV}", "1", "k", "a", "b")).toEqual([
    "k",
    "a",
    2,
  ]);
  expect(world.eval("return {3.99, -3.99, true, false, 'x', {1, nil, 2}}")).toEqual([
    3,
    -3,
    1,
    null,
    "x",
    [1],
  ]);
  expect(world.eval("return {ok = 'fine'}")).toBe("fine");
  expect(world.eval("return {err = 'MY error'}")).toBe("MY error");
  expect(world.eval("return redis.error_reply('plain')")).toBe("ERR plain");
  expect(world.eval("return {double = 1.5}")).toBe(1.5);
  expect(world.eval("return type(redis.call('GET', 'none'))")).toBe("boolean");
  expect(world.eval("return redis.call('SET', 'n', 3.0).ok")).toBe("OK");
  expect(world.run("GET n")).toBe("3");
  expect(world.eval("redis.call('SET', 'n', 1e15) return redis.call('GET', 'n')")).toBe(
    "1000000000000000",
  );
  expect(world.eval("redis.call('HSET', 'h', 'a', 1) return redis.call('HGETALL', 'h')")).toEqual([
    "a",
    "1",
  ]);
  const resp3 = "redis.setresp(3) return redis.call('HGETALL', 'h').map.a";
  expect(world.eval(resp3)).toBe("1");
  const bytes = Uint8Array.of(0, 255, 13, 10);
  expect(world.reply("EVAL", "return ARGV[1] .. '\\0'", "0", bytes)).toEqual(
    Uint8Array.of(0, 255, 13, 10, 0),
  );
});

it("refuses values that are nested without end", () => {
  const world = new ScriptWorld();
  const nested = JSON.stringify(world.eval("local t = {} t[1] = t return t"));
  expect(nested).toContain("ERR reached lua stack limit");
  expect(world.eval("local t = {} t[1] = t return cjson.encode(t)")).toMatch(/excessive nesting/);
  expect(world.eval("return cjson.decode(('['):rep(1e5))")).toMatch(/too many nested data/);
  expect(world.eval("return cmsgpack.unpack(('\\145'):rep(1e5))")).toMatch(/too many nested/);
  expect(world.eval("local t = {} t[1] = t return #cmsgpack.pack(t)")).toBe(17);
});

it("is atomic, and keeps what was written before an error", () => {
  const world = new ScriptWorld();
  const failing =
    "redis.call('SET', 'a', 1) redis.call('INCRBY', 'a', 'x') redis.call('SET', 'b', 1)";
  const sha1 = world.run("SCRIPT", "LOAD", failing) as string;
  expect(world.eval(failing)).toBe(
    `ERR value is not an integer or out of range script: ${sha1}, on @user_script:1.`,
  );
  expect(world.run("MGET a b")).toEqual(["1", null]);
  expect(world.eval("return redis.pcall('INCRBY', 'a', 'x').err")).toMatch(/^ERR value is not/);
  expect(world.eval("\nerror('no')")).toMatch(/^ERR user_script:2: no script: .*user_script:2\.$/);
  expect(world.eval("return nothing")).toMatch(
    /^ERR user_script:1: Script attempted to access nonexistent global variable 'nothing' script/,
  );
  expect(world.eval("x = 1")).toMatch(/Attempt to modify a readonly table script: /);
  expect(world.eval("redis.call = 1")).toMatch(/Attempt to modify a readonly table script: /);
  expect(world.eval("return )")).toMatch(/^ERR Error compiling script \(new function\): user_/);
  expect(world.eval("redis.call('nope')")).toMatch(/^ERR Unknown Redis command called from script/);
  expect(world.eval("redis.call('GET')")).toMatch(/^ERR Wrong number of args calling Redis/);
  expect(world.eval("redis.call('EVAL', '', 0)")).toMatch(/^ERR This Redis command is not allowed/);
  expect(world.eval("redis.call({})")).toMatch(/^ERR Lua redis lib command arguments must be/);
  for (const missing of [
    "io",
    "require",
    "print",
    "dofile",
    "loadfile",
    "debug",
    "package",
    "newproxy",
  ]) {
    expect(world.eval(`return ${missing}`)).toMatch(/nonexistent global variable/);
  }
  const names = "local all = {} for name in pairs(os) do all[#all + 1] = name end return all";
  expect(world.eval(names)).toEqual(["clock"]);
});

it("shows scripts nothing by which they could escape the count of their steps", () => {
  const world = new ScriptWorld();
  for (const known of ["loadstring", "rawset", "string.gmatch", "coroutine.wrap", "pairs"]) {
    expect(world.eval(`return rawget(getfenv(${known}), 'debug') == nil`), known).toBe(1);
  }
});

it("knows scripts that were loaded or executed", () => {
  const world = new ScriptWorld();
  const sha1 = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
  expect(world.run("EVALSHA", sha1, "0")).toBe("NOSCRIPT No matching script. Please use EVAL.");
  expect(world.eval("return 1")).toBe(1);
  const unknown = "a".repeat(40);
  expect(world.run("SCRIPT", "EXISTS", sha1, unknown)).toEqual([1, 0]);
  expect(world.run("SCRIPT", "LOAD", "return 'hi'")).toMatch(/^[\da-f]{40}$/);
  const known = world.run("SCRIPT", "LOAD", "return ARGV[1]") as string;
  expect(world.run("EVALSHA", known.toUpperCase(), "0", "x")).toBe("x");
  expect(world.run("EVALSHA_RO", known, "0", "x")).toBe("x");
  world.run("FLUSHALL");
  expect(world.run("SCRIPT", "EXISTS", known)).toEqual([1]);
  expect(world.run("SCRIPT FLUSH")).toBe("OK");
  expect(world.run("SCRIPT", "EXISTS", known)).toEqual([0]);
  expect(world.run("SCRIPT KILL")).toMatch(/^NOTBUSY/);
});

it("forgets scripts that were executed once, and never those that were loaded", () => {
  const world = new ScriptWorld();
  const loaded = Array.from({ length: 20 }, (_, at) =>
    world.run("SCRIPT", "LOAD", `return -${at}`),
  );
  for (let at = 0; at < 700; at++) {
    expect(world.eval(`return ${at}`)).toBe(at);
  }
  const stored = world.execute(scriptDatabase, "dbsize", []);
  expect(stored).toBe(500);
  expect(world.run("SCRIPT", "EXISTS", ...(loaded as string[]))).toEqual(loaded.map(() => 1));
});

it("lets read-only scripts write nothing", () => {
  const world = new ScriptWorld();
  const refused = /^ERR Write commands are not allowed from read-only scripts\./;
  expect(world.run("EVAL_RO", "return redis.call('SET', 'a', 1)", "0")).toMatch(refused);
  expect(world.eval("#!lua flags=no-writes\nreturn redis.call('SET', 'a', 1)")).toMatch(refused);
  expect(world.run("EVAL_RO", "return redis.call('GET', 'a')", "0")).toBe(null);
  expect(world.eval("#!lua\nreturn redis.call('SET', 'a', 1)")).toBe("OK");
  expect(world.eval("#!lua flags=nope\nreturn 1")).toMatch(/^ERR Unexpected flag in script/);
});

it("encodes and decodes as cjson and cmsgpack do", () => {
  const world = new ScriptWorld();
  expect(world.eval("return cjson.encode({1, 'a/\"\\n', {b = 1.5}, cjson.null, true, {}})")).toBe(
    '[1,"a\\/\\"\\n",{"b":1.5},null,true,{}]',
  );
  expect(world.eval("return cjson.encode({0.1, 1e20, 2^53, 1/3})")).toBe(
    "[0.1,1e+20,9.007199254741e+15,0.33333333333333]",
  );
  // In the middle of two the even digit is taken.
  expect(world.eval("return cjson.encode({12345678901234.5, 1734771600123.75, -2^-25})")).toBe(
    "[12345678901234,1734771600123.8,-2.9802322387695e-08]",
  );
  const short =
    "cjson.encode_number_precision(3) return cjson.encode({12345, 99.96, 2.125, 0.00125})";
  expect(world.eval(short)).toBe("[1.23e+04,100,2.12,0.00125]");
  expect(
    world.eval(`return cjson.decode('{"a": [1, {"b": "\\\\u00e9\\\\ud83d\\\\ude00"}]}').a[2].b`),
  ).toBe("é😀");
  expect(world.eval("return cjson.decode('[1,')")).toMatch(
    /Expected value but found T_END at character 4/,
  );
  expect(world.eval("return cjson.encode({[1000] = 1})")).toMatch(/excessively sparse array/);
  const packed = "return cmsgpack.pack({1, -200, 70000, 1.5, 'x', true, {a = 1}})";
  expect(world.reply("EVAL", packed, "0")).toEqual(
    Uint8Array.of(
      ...[0x97, 1, 0xd1, 0xff, 0x38, 0xce, 0, 1, 0x11, 0x70, 0xca, 0x3f, 0xc0, 0, 0],
      ...[0xa1, 0x78, 0xc3, 0x81, 0xa1, 0x61, 1],
    ),
  );
  const numbers = "0, 127, 128, 65536, 4294967296, -1, -32, -33, -32769, -2147483649, 0.1, 2^60";
  expect(
    world.eval(`local given = {${numbers}}
      local back = cmsgpack.unpack(cmsgpack.pack(given))
      for i, value in ipairs(given) do assert(back[i] == value, value) end
      return #back`),
  ).toBe(12);
  const several = "return {cmsgpack.unpack(cmsgpack.pack(1, 'two', {3}))}";
  expect(world.eval(several)).toEqual([1, "two", [3]]);
  expect(world.eval("return cmsgpack.unpack('\\161')")).toMatch(/Missing bytes in input/);
});

it("has struct, bit and Lua's patterns", () => {
  const world = new ScriptWorld();
  expect(world.reply("EVAL", "return struct.pack('>I2hs', 258, -2, 'a')", "0")).toEqual(
    Uint8Array.of(1, 2, 0xff, 0xfe, 0x61, 0),
  );
  expect(
    world.eval(
      "return {struct.unpack('<i4!4bi4Bc0', struct.pack('<i4!4bi4Bc0', -5, 1, 7, 3, 'abc'))}",
    ),
  ).toEqual([-5, 1, 7, "abc", 17]);
  expect(
    world.eval("return {bit.tohex(-1), bit.band(12, 10), bit.lshift(1, 31), bit.rol(1, 33)}"),
  ).toEqual(["ffffffff", 8, -(2 ** 31), 2]);
  const cases: readonly (readonly [string, Plain])[] = [
    ["string.find('hello world', 'o w')", [5, 7]],
    ["string.match('key:123:x', '^(%w+):(%d+)')", ["key", "123"]],
    ["string.match('  trim me ', '^%s*(.-)%s*$')", ["trim me"]],
    ["string.match('f(a(b)c)d', '%b()')", ["(a(b)c)"]],
    ["string.match('THE (quick) fox', '%f[%a]%a+%f[%A]', 5)", ["quick"]],
    ["string.match('abab', '(ab)%1()')", ["ab", 5]],
    ["string.match('a]b', '[]]')", ["]"]],
    ["string.gsub('hello world', '(%w+)', '<%1>')", ["<hello> <world>", 2]],
    ["string.gsub('abc', '', '-')", ["-a-b-c-", 4]],
    ["string.gsub('$a $b', '%$(%w+)', {a = 'x'})", ["x $b", 2]],
    ["('abc'):gsub('%w', function(c) return c .. c end, 2)", ["aabbc", 2]],
    ["('a.b'):find('.', 1, true)", [2, 2]],
  ];
  for (const [expression, expected] of cases) {
    expect(world.eval(`return {${expression}}`), expression).toEqual(expected);
  }
  const each =
    "local r = {} for k, v in ('a=1, b=2'):gmatch('(%w+)=(%w+)') do r[#r+1] = k .. v end";
  expect(world.eval(`${each} return r`)).toEqual(["a1", "b2"]);
});

it("takes thousands of arguments in one call", () => {
  const world = new ScriptWorld();
  const push =
    "local t = {} for i = 1, 7990 do t[i] = i end return redis.call('RPUSH', 'l', unpack(t))";
  expect(world.eval(push)).toBe(7990);
});

it("gives commands numbers in the shortest form, and whole ones without an exponent", () => {
  const world = new ScriptWorld();
  const numbers = "0.1, -1.5, 1e9, 2^60, -0, 1e-7, math.huge";
  expect(
    world.eval(`redis.call('RPUSH', 'l', ${numbers}) return redis.call('LRANGE', 'l', 0, -1)`),
  ).toEqual(["0.1", "-1.5", "1000000000", "1152921504606846976", "0", "1e-7", "inf"]);
});

it("writes and reads numbers that JSON does not have as cjson does", () => {
  const world = new ScriptWorld();
  const encode = (setting: string) =>
    world.eval(`return {tostring(cjson.encode_invalid_numbers(${setting})), cjson.encode({1/0})}`);
  expect(encode("")).toMatch(/must not be NaN or Inf/);
  expect(encode("'on'")).toEqual(["true", "[inf]"]);
  expect(encode("'null'")).toEqual(["null", "[null]"]);
  expect(encode("'x'")).toMatch(/bad argument #1 to 'encode_invalid_numbers' \(invalid option 'x'/);
  const decode = "local n = cjson.decode('[-inf,0x10,012,+1,nan]') return {tostring(n[1]), ";
  expect(world.eval(`${decode} n[2], n[3], n[4], tostring(n[5])}`)).toEqual([
    ...["-inf", 16, 12, 1],
    expect.stringMatching(/^-?nan$/),
  ]);
  expect(world.eval("cjson.decode_invalid_numbers(false) return cjson.decode('[0x10]')")).toMatch(
    /Expected value but found invalid number at character 2/,
  );
});

it("does not leave the order of a set open in a script", () => {
  const world = new ScriptWorld();
  world.run("SADD s b 10 a 9");
  expect(world.eval("return redis.call('SORT', 's', 'BY', 'nosort')")).toEqual([
    ...["10", "9", "a", "b"],
  ]);
});

it("lets nobody change what is behind the globals", () => {
  const world = new ScriptWorld();
  expect(world.eval("getmetatable(_G).__index = {}")).toMatch(/modify a readonly table/);
  expect(world.eval("getmetatable(redis).__newindex = nil")).toMatch(/modify a readonly table/);
});

it("stops a script that does not end, at the same step each time", () => {
  const engine = new LuaEngine(1_000_000);
  const stopped = "ERR the script was stopped: it takes too many steps";
  let calls = 0;
  const countCalls = (): number => {
    calls = 0;
    expect(() => run(engine, "while true do redis.call('INCR', 'a') end", () => calls++)).toThrow(
      stopped,
    );
    return calls;
  };
  const counted = countCalls();
  for (const endless of [
    "pcall(function() while true do end end)",
    "('a'):rep(3000):find('.-.-.-b')",
    "while true do coroutine.wrap(function() for i = 1, 100 do end end)() end",
  ]) {
    expect(() => run(engine, endless), endless).toThrow(stopped);
  }
  expect(countCalls()).toBe(counted);
  expect(counted).toBeGreaterThan(1000);
  const growing = "local t = {} while true do t[#t + 1] = ('x'):rep(1e6) .. #t end";
  expect(() => run(new LuaEngine(), growing)).toThrow(
    "ERR the script was stopped: it needs too much memory",
  );
  expect(run(engine, "return 1")).toBe(1);
  const long = "for i = 1, 100000 do redis.call('INCR', 'a') end return 'done'";
  expect(run(new LuaEngine(), long, () => 0)).toBe("done");
});

it("gives the same whatever ran before, on every member", () => {
  const script = `local keys = {}
    for key in pairs({a = 1, b = 2, [{}] = 3, [print_ or redis] = 4, c = 5}) do
      keys[#keys + 1] = tostring(key)
    end
    return {table.concat(keys), tostring(math.random()), math.random(1000)}`.replace(
    "print_ or ",
    "",
  );
  const [fresh, used] = [new LuaEngine(), new LuaEngine()];
  const missing = new Error("records are not in memory");
  const unfinished = "pcall(function() redis.call('GET', 'cold') end) return ('x'):rep(1e7)";
  const failing = (): never => {
    throw missing;
  };
  for (let i = 0; i < 3; i++) {
    // Passes through Lua, also through its pcall.
    expect(() => run(used, unfinished, failing)).toThrow(missing);
  }
  expect(run(used, unfinished)).toHaveLength(1e7);
  expect(run(used, script)).toEqual(run(fresh, script));
  expect(() => run(used, "return +")).toThrow(ErrorReply);
  expect(run(used, script)).toEqual(run(fresh, script));
});

it("runs a script on every member, also on one that starts again", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower } = cluster;
  const add =
    "SCRIPT LOAD return{redis.call('INCRBY',KEYS[1],#ARGV),redis.call('PUBLISH','c','x')}";
  const sha1 = String(await redis.run(follower, add));
  expect(await redis.run(leader, `EVALSHA ${sha1} 1 n a b c`)).toEqual([[3, 0]]);
  cluster.world.kill(follower, false);
  expect(await redis.run(leader, `EVALSHA ${sha1} 1 n a`)).toEqual([[4, 0]]);
  cluster.world.start(follower);
  await cluster.run(5000);
  expect(await redis.run(follower, "GET n", `EVALSHA ${sha1} 1 n a`)).toEqual(["4", [5, 0]]);
});

it("runs a script as it is after a dry run that missed its text", () => {
  const { store } = new CommandWorld();
  const execute = (engine: LuaEngine, on: DataTransaction, name: string, text: string) => {
    const commands = [{ databaseIndex: 0, name, args: [utf8(text), utf8("0")] }];
    const request = RedisTransaction.create({ commands });
    return redisTransactionWith(scriptRuntimeWith(engine)).execute(on, request, parts, {
      featureLevel: newestFeatureLevel,
      clockAgeMs: 0,
    }).replies;
  };
  const engine = new LuaEngine();
  store.transact((transaction) => execute(engine, transaction, "eval", "return 7"));
  const sha1 = engine.sha1Of(utf8("return 7"));

  const other = new LuaEngine();
  const cold = Object.assign(store.pin(), {
    value: () => {
      throw new MissingRecords([emptyBytes]);
    },
  });
  const trial = new RecordingTransaction(cold);
  expect(execute(other, trial, "evalsha", sha1)).toEqual([expect.any(ErrorReply)]);
  const value = store.transact((transaction) => execute(other, transaction, "evalsha", sha1));
  expect(value).toEqual([7]);
});

it("counts the work of library functions as steps", () => {
  const stopped = "ERR the script was stopped: it takes too many steps";
  const engine = new LuaEngine(1_000_000);
  const emptied =
    "local t = {} for i = 1, 4000 do t['k' .. i] = 1 end for k in pairs(t) do t[k] = nil end";
  for (const [before, call] of [
    [emptied, "next(t)"],
    [emptied, "pairs(t)(t)"],
    [emptied, "cjson.encode(t)"],
    [emptied, "table.maxn(t)"],
    ["local t = {} for i = 1, 4000 do t[i] = '' end", "table.concat(t)"],
    ["local t = {} for i = 1, 4000 do t[i] = 1 end", "unpack(t)"],
    ["local t = {} for i = 1, 4000 do t[i] = 1 end", "table.sort(t)"],
    ["local s = ('a'):rep(40000)", "s:upper()"],
    ["local s = ('a'):rep(40000)", "s:sub(1, -1)"],
    ["local s = ('a'):rep(40000)", "s:rep(2)"],
    ["local s = ('a'):rep(40000)", "s:find('b', 1, true)"],
    ["local s = ('a'):rep(40000)", "('%s'):format(s)"],
    ["local s = ('0'):rep(40000)", "tonumber(s)"],
    ["local s = ('a'):rep(40000)", "redis.sha1hex(s)"],
    ["local s = '[' .. (' '):rep(40000) .. ']'", "cjson.decode(s)"],
  ] as const) {
    let calls = 0;
    const script = `${before} while true do redis.call('X') local r = ${call} end`;
    expect(() => run(engine, script, () => calls++), call).toThrow(stopped);
    // A command counts as 400 steps, so 2500 would be possible if the call were free.
    expect(calls, call).toBeLessThan(2100);
  }
  const long =
    "local a = ('a'):rep(1e6) return (a .. a):find('a' .. ('a'):rep(5e5) .. 'b', 1, true)";
  expect(() => run(engine, long)).toThrow(stopped);
  const huge = "return ('a'):rep(200):gsub('a', ('x'):rep(1e6))";
  expect(run(new LuaEngine(), huge)).toMatch(/resulting string too large/);
  expect(run(engine, "return ('ab'):gsub('(a)(b)', '%2x%%%1%0')")).toBe("bx%aab");
});

it("counts short calls that take long for their few instructions", () => {
  for (const call of [
    "pcall(error)",
    "('a'):rep(3)",
    "('ab'):find('b', 1, true)",
    "cjson.encode(1)",
  ]) {
    let calls = 0;
    const script = `while true do redis.call('X') for i = 1, 100 do local r = ${call} end end`;
    expect(() => run(new LuaEngine(1_000_000), script, () => calls++)).toThrow(/too many steps/);
    // Instructions alone would allow 700.
    expect(calls, call).toBeLessThan(100);
  }
});

it("does not charge a loop over a large table for each of its elements", () => {
  const loops = `local t, n = {}, 0 for i = 1, 20000 do t['k' .. i] = 1 end
    for k in pairs(t) do n = n + 1 end
    local k = next(t) while k do n = n + 1 k = next(t, k) end
    for k in pairs(t) do if next(t) then n = n + 1 end if n > 40100 then break end end
    return n`;
  expect(run(new LuaEngine(5_000_000), loops)).toBe(40101);
});

it("tells strings apart, however many a script passes", () => {
  const world = new ScriptWorld();
  const script = `
    local all = {}
    for round = 1, 2 do
      for i = 1, 5000 do
        redis.call(i % 2 == 0 and 'SET' or 'set', 'key' .. i, 'value' .. i * round)
      end
    end
    for i = 1, 5000 do all[i] = redis.call('GET', 'key' .. i) end
    return all`;
  expect(world.eval(script)).toEqual(Array.from({ length: 5000 }, (_, at) => `value${2 * at + 2}`));
});

it("fills tables that the collector has seen already", () => {
  const engine = new LuaEngine();
  const script = `
    local kept = {}
    for i = 1, 200 do
      local reply = redis.call('X')
      collectgarbage('step', 1)
      kept[i] = reply
    end
    for i = 1, 200 do
      for at = 1, 300 do assert(kept[i][at] == 'element' .. at) end
    end
    return #kept`;
  const reply = Array.from({ length: 300 }, (_, at) => utf8(`element${at + 1}`));
  expect(run(engine, script, () => reply)).toBe(200);
});
