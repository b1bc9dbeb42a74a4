// Cursors survive the 14 digits that Lua writes of a number, and an upgrade from release 0.2.

import { expect, it } from "vitest";
import { release03Level, utf8 } from "../../../../src/base/index.ts";
import { Execution } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { KeySpace } from "../../../../src/state/keyspace/index.ts";
import { CommandWorld, plain } from "../support/command-world.ts";

const names = Array.from({ length: 2_000 }, (_, at) => `k${at}`).sort();
const world = new CommandWorld();
for (const name of names) {
  world.run("SET", name, 1);
}

const script = `
  local found, cursor = {}, '0'
  repeat
    local reply = KEYS[1] and redis.call(ARGV[1], KEYS[1], cursor) or redis.call('scan', cursor)
    cursor = tostring(tonumber(reply[1]))
    assert(cursor == reply[1])
    for at = 1, #reply[2], ARGV[2] do found[#found + 1] = reply[2][at] end
  until cursor == '0'
  return found`;

it.each(["EVAL", "EVAL_RO"])("gives %s each key once", (name) => {
  expect((world.run(name, script, 0, "scan", 1) as string[]).sort()).toEqual(names);
});

it.each([
  ["hscan", "HSET", names.flatMap((name) => [name, 1]), 2],
  ["sscan", "SADD", names, 1],
  ["zscan", "ZADD", names.flatMap((name) => [1, name]), 2],
] as const)("gives a script each element once by %s", (scan, add, elements, stride) => {
  const own = new CommandWorld();
  own.run(add, "key", ...elements);
  expect((own.run("EVAL", script, 1, "key", scan, stride) as string[]).sort()).toEqual(names);
});

it.each([1, 100, 190])("goes on where the upgrade ends behind page %i", (pageCount) => {
  const found: string[] = [];
  let cursor = "0";
  for (let page = 0; page === 0 || cursor !== "0"; page++) {
    const limits = { clusterLevel: page < pageCount ? release03Level - 1 : release03Level };
    const keySpace = new KeySpace(world.store);
    const execution = new Execution(keySpace, world.nowMs, 1, scriptRuntime, undefined, limits);
    const [next, keys] = plain(execution.run(0, "scan", [utf8(cursor)])) as [string, string[]];
    // Members of release 0.2 take a cursor for a whole hash.
    expect(Number(next) >= 2 ** 31).toBe(page < pageCount);
    found.push(...keys);
    cursor = next;
  }
  expect(found.sort()).toEqual(names);
});
