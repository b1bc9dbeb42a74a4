// A command counts what it uses, and not all that its key holds or its transaction has touched.
// Otherwise some thousands of them would be more than a script or transaction may do.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";
import { Replica } from "../replicas/replica.ts";
import { textOf } from "../support/reply-text.ts";

function run(script: string, world = new CommandWorld()): Plain {
  const commands = [{ databaseIndex: 0, name: "eval", args: [utf8(script), utf8("0")] }];
  return plain(apply(world, { commands }).replies[0] ?? null);
}

const call = "local call = redis.call";

it.each([
  [
    "PFADD",
    "local many = {} for i = 1, 7000 do many[i] = -i end call('PFADD', 'p', unpack(many))",
    "call('PFADD', 'p', i)",
  ],
  [
    "BITPOS",
    "call('SET', 'b', ('\\1'):rep(1e5))",
    "assert(call('BITPOS', 'b', 1, i) == 8 * i + 7)",
  ],
  ["DBSIZE", "", "call('SET', i, 1) assert(call('DBSIZE') == i)"],
])("counts less than 1,000 work units for each %s", (_, before, repeated) => {
  const count = 3_000;
  const replica = new Replica();
  replica.apply(["EVAL", `${call} ${before}`, "0"]);
  const script = `${call} for i = 1, ${count} do ${repeated} end return 1`;
  expect(replica.apply(["EVAL", script, "0"], { steps: count * 1_000 }).reply).toBe(textOf(1));
});

it("lists what a script has changed since it last did", () => {
  const script = `${call}
    local seen = {}
    local function look() seen[#seen + 1] = call('KEYS', '*') table.sort(seen[#seen]) end
    call('SET', 'a', 1) look()
    call('DEL', 'a') look()
    call('SADD', 'a', 1) call('RPUSH', 'b', 1) look()
    call('RPOP', 'b') look()
    call('RPUSH', 'b', 2) call('RENAME', 'a', 'c') look()
    call('MOVE', 'b', 1) look()
    call('SADD', 'c', 2)
    return seen`;
  const world = new CommandWorld();
  expect(run(script, world)).toEqual([["a"], [], ["a", "b"], ["a"], ["b", "c"], ["c"]]);
  expect(world.run("SCARD c")).toBe(2);
});

it("keeps the deadline of a counter that is amended in place", () => {
  const script = `${call}
    for i = 1, 40 do
      local many = {}
      for j = 1, 100 do many[j] = i .. ':' .. j end
      call('PFADD', 'p', unpack(many))
      call('EXPIRE', 'p', 100, 'NX')
    end
    return {redis.sha1hex(call('GET', 'p')), call('STRLEN', 'p'), call('TTL', 'p')}`;
  const stored = run(script);
  expect(stored).toEqual([expect.any(String), 12_304, 100]);
});

it("finds a bit on either side of the parts that are searched", () => {
  const world = new CommandWorld();
  for (const byte of [0, 511, 512, 2_559, 2_560, 43_519, 43_520, 100_000]) {
    world.run("DEL b");
    world.run("SETBIT", "b", 8 * byte + 3, 1);
    expect(world.run("BITPOS b 1")).toBe(8 * byte + 3);
  }
});
