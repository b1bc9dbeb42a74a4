// The globals that Redis has changed in Lua, or that it protects. Expected are its answers.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";

function evalOf(script: string): Plain {
  const commands = [{ databaseIndex: 0, name: "eval", args: [utf8(script), utf8("0")] }];
  return plain(apply(new CommandWorld(), { commands }).replies[0] ?? null);
}

const draws = "return { math.random(1000), math.random(1000) }";

it.each<[string, Plain]>([
  [
    "return 'failed: ' .. select(2, pcall(redis.call, 'RENAME', 'a', 'b'))",
    "failed: ERR no such key",
  ],
  ["return select(2, pcall(error, { code = 4 })).code", 4],
  ["return select(2, pcall(redis.pcall, 'RENAME', 'a', 'b')).err", "ERR no such key"],
  ["return (select(2, xpcall(function() redis.call('GET') end, type)))", "table"],
  ["return select('#', pcall(function() return nil, nil end))", 3],
  ["return { pcall(function() error('a', 2) end) }", [null, "a"]],
  ["local count = 0 for _ in pairs(string) do count = count + 1 end return count", 15],
  ["return { type(rawget(_G, 'KEYS')), type(rawget(_G, 'other')) }", ["table", "nil"]],
  ["return type(rawget(setmetatable({}, { __index = { a = 1 } }), 'a'))", "nil"],
  [
    "return (select(2, pcall(function() pairs(nil) end)))",
    "user_script:1: bad argument #1 to 'pairs' (table expected, got nil)",
  ],
  [`math.randomseed(5) ${draws}`, [525, 273]],
  [`math.randomseed(-7.9) ${draws}`, [76, 818]],
  [`math.randomseed(1798700000123) ${draws}`, [74, 496]],
])("%s", (script, expected) => {
  expect(evalOf(script)).toEqual(expected);
});

it("runs a library that is written for Valkey", () => {
  const world = new CommandWorld();
  const code = "server.register_function('f', function() return server.call('PING') end)";
  expect(world.run("FUNCTION", "LOAD", `#!lua name=valkey\n${code}`)).toBe("valkey");
  expect(world.run("FCALL f 0")).toBe("PONG");
});

it("ends a loop by os.clock at the same turn, whether the script is compiled or not", () => {
  const script =
    "while os.clock() < 0.01 do redis.call('INCR', 'a') end return redis.call('INCR', 'a')";
  const turns = evalOf(script);
  expect(turns).toBeGreaterThan(100);
  expect(evalOf(script)).toBe(turns);
});
