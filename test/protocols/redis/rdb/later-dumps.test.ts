// RESTORE of what Redis 8 and Valkey 9 dump.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { contentOfDump, dumpOf } from "../../../../src/protocols/redis/rdb/value.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld } from "../support/command-world.ts";
import { hashOfValkey91, streamOfRedis86, streamOfRedis88 } from "./later-dumps.ts";

function restored(dumped: Uint8Array): CommandWorld {
  const world = new CommandWorld();
  expect(world.run("RESTORE", "k", 0, dumped)).toBe("OK");
  return world;
}

function entryOf(dumped: Uint8Array) {
  return {
    commands: [{ databaseIndex: 0, name: "restore", args: [utf8("k"), utf8("0"), dumped] }],
  };
}

/** Its delivery count is beyond the safe integers. */
function streamWithLargeCount(): Uint8Array {
  const world = new CommandWorld();
  world.run("XADD k 1 a b");
  world.run("XGROUP CREATE k g 0");
  world.run("XCLAIM k g c 0 1 RETRYCOUNT 9223372036854775807 FORCE");
  world.run("XCLAIM k g c 0 1");
  return world.reply("DUMP k") as Uint8Array;
}

it("restores a stream with idempotent producers", () => {
  const world = restored(streamOfRedis86);
  expect(world.run("XLEN k")).toBe(5);
  expect(world.run("XPENDING k g")).toEqual([3, "1-1", "3-1", [["c", "3"]]]);
  expect(world.run("XREVRANGE k + - COUNT 1")).toEqual([["9999999999999-1", ["a", "5"]]]);
});

it("keeps entries pending that XNACK has released, for anybody to claim at once", () => {
  const world = restored(streamOfRedis88);
  expect(world.run("XPENDING k g - + 9")).toEqual([
    ["1-1", "", world.nowMs, 1],
    ["2-1", "", world.nowMs, Number.MAX_SAFE_INTEGER],
    ["3-1", "c", 0, 1],
  ]);
  expect(world.run("XAUTOCLAIM k g d 60000 0 JUSTID")).toEqual(["0-0", ["1-1", "2-1"], []]);
});

it("restores Valkey's hash with the deadlines of its fields", () => {
  const world = restored(hashOfValkey91);
  expect(world.run("HMGET k a b")).toEqual(["1", "2"]);
  expect(world.run("HPEXPIRETIME k FIELDS 2 a b")).toEqual([9_999_999_999_999, -1]);
});

it.each([
  [hashOfValkey91, 12],
  [streamOfRedis88, 80],
])("does not take a kind of the one server for that of the other (%#)", (dumped, version) => {
  const other = dumpOf(contentOfDump(dumped) as Uint8Array, version);
  expect(new CommandWorld().run("RESTORE", "k", 0, other)).toBe("ERR Bad data format");
});

it("restores its own dump of a very large delivery count", () => {
  expect(restored(streamWithLargeCount()).run("XPENDING k g - + 1")).toEqual([
    ["1-0", "c", 0, Number.MAX_SAFE_INTEGER],
  ]);
});

it("finds what was delivered by a clock that is ahead", () => {
  const ahead = restored(streamOfRedis86);
  ahead.pass(60_000);
  ahead.run("XCLAIM k g c 0 3-1");
  const world = new CommandWorld();
  world.pass(0);
  apply(world, entryOf(ahead.reply("DUMP k") as Uint8Array));
  expect(world.run("XCLAIM k g d 0 3-1 JUSTID")).toEqual(["3-1"]);
});
