// Dumps that go between here and any version of Redis: the forms of 8.10 and 8.12, and what these
// and older ones refuse.

import { describe, expect, it } from "vitest";
import { RdbReader } from "../../../../src/protocols/redis/rdb/rdb-reader.ts";
import { concatBytes, utf8 } from "../../../../src/base/index.ts";
import { savedKeys } from "../../../../src/protocols/redis/rdb/saved-file.ts";
import {
  lengthBytes,
  readString,
  stringBytes,
} from "../../../../src/protocols/redis/rdb/strings.ts";
import {
  contentOfDump,
  dumpOf,
  kinds,
  rdbValueBytes,
} from "../../../../src/protocols/redis/rdb/value.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";
import { fileOfRedis812, templateHashOfRedis812 } from "./later-dumps.ts";

const badFormat = "ERR Bad data format";

function logged(world: CommandWorld, name: string, ...args: (string | Uint8Array)[]) {
  const bytes = args.map((arg) => (typeof arg === "string" ? utf8(arg) : arg));
  return apply(world, { commands: [{ databaseIndex: 0, name, args: bytes }] }).replies[0];
}

function restore(dumped: Uint8Array): Plain {
  return plain(logged(new CommandWorld(), "restore", "k", "0", dumped) ?? null);
}

// With the 5 bytes before it, the length of such a text has all its 14 or 21 bits set.
describe.each([16_378, 2_097_146])("a stream with a text of %i bytes", (sizeBytes) => {
  const text = "x".repeat(sizeBytes);
  const world = new CommandWorld();
  world.run("XADD", "k", "1-1", "a", text, "b", "c");
  const entries = world.run("XRANGE k - +");

  it("is restored from its dump", () => {
    expect(world.run("RESTORE", "copy", 0, world.reply("DUMP k") as Uint8Array)).toBe("OK");
    expect(world.run("XRANGE copy - +")).toEqual(entries);
  });

  it("is restored from a dump of Redis 8.8, which has no zero before the backward length", () => {
    const value = Buffer.from(contentOfDump(world.reply("DUMP k") as Uint8Array) as Uint8Array);
    const reader = new RdbReader(value.subarray(2));
    const firstId = readString(reader);
    const node = readString(reader);
    const zeroAt = node.lastIndexOf(0x78) + 1;
    const shorter = concatBytes([node.subarray(0, zeroAt), node.subarray(zeroAt + 1)]);
    new DataView(shorter.buffer, shorter.byteOffset).setUint32(0, shorter.length, true);
    const parts = [
      value.subarray(0, 2),
      ...stringBytes(firstId),
      ...stringBytes(shorter),
      reader.rest,
    ];
    expect(world.run("RESTORE", "unpadded", 0, dumpOf(concatBytes(parts), 10))).toBe("OK");
    expect(world.run("XRANGE unpadded - +")).toEqual(entries);
  });
});

it("dumps no group that has read more than was added", () => {
  const world = new CommandWorld();
  world.run("XADD k 1-1 a b");
  world.run("XGROUP CREATE k g $ ENTRIESREAD 9");
  world.run("RESTORE", "copy", 0, logged(world, "dump", "k") as Uint8Array);
  const [group] = world.run("XINFO GROUPS copy") as Plain[][];
  expect(group?.slice(8, 10)).toEqual(["entries-read", 1]);
});

it("dumps no stream that has more entries than were added", () => {
  const entries = [{ id: 1n, fields: [utf8("a"), utf8("b")] }];
  const state = { lastId: 1n, maxDeletedId: 0n, added: 0 };
  const stream = { type: "stream", entries, state, groups: [], hasCounters: true } as const;
  const world = new CommandWorld();
  world.run("RESTORE", "copy", 0, dumpOf(rdbValueBytes(stream), 10));
  expect((world.run("XINFO STREAM copy") as Plain[]).slice(10, 12)).toEqual(["entries-added", 1]);
});

describe("a file of Redis 8.12", () => {
  let at = 0;
  const keys = savedKeys((into) => {
    const copiedBytes = fileOfRedis812.copy(into, 0, at);
    at += copiedBytes;
    return copiedBytes;
  });
  const dumps = new Map(
    Array.from(keys, ({ key, value, version }) => [
      String(Buffer.from(key)),
      dumpOf(value as Uint8Array, version),
    ]),
  );
  const world = new CommandWorld();
  const refused = [...dumps].filter(
    ([key, dumped]) => world.run("RESTORE", key, 0, dumped) !== "OK",
  );

  it("has hashes with templates", () => {
    expect(world.run("HGETALL packed")).toEqual(["age", "33", "name", "Ada"]);
    expect(world.run("HGETALL plain")).toEqual(["age", "34", "name", "n".repeat(300)]);
    expect(world.run("HMGET", "long", "f".repeat(300), "g")).toEqual(["1", "2"]);
    world.run("RESTORE", "dumped", 0, templateHashOfRedis812);
    expect(world.run("HGETALL dumped")).toEqual(world.run("HGETALL packed"));
  });

  it("has bitmaps with positions, whole containers and runs", () => {
    const even = Array.from({ length: 4_500 }, (_, at) => 65_536 + 2 * at);
    for (const bit of [1, 65_535, ...even, 300_000]) {
      world.run("SETBIT", "expected", bit, 1);
    }
    world.run("BITFIELD expected SET i64 200003 -1 SET u1 400000 0");
    const bytesOf = (key: string) => Buffer.from(world.reply("GET", key) as Uint8Array);
    expect(bytesOf("bits").equals(bytesOf("expected"))).toBe(true);
    expect(bytesOf("few").toString("hex")).toBe("0040");
    expect(bytesOf("runs").toString("hex")).toBe(`1f${"ff".repeat(20)}e0`);
  });

  it("has sets, which are refused if members would lose their deadlines", () => {
    expect(refused.map(([key]) => key).toSorted()).toEqual(["expiring", "large"]);
    expect(world.run("SMISMEMBER lasting a b 0")).toEqual([1, 1, 0]);
  });
});

/** One container with runs, each a first bit and a count. */
function bitmapOf(sizeBytes: number, runs: readonly [number, number][], high = 0): Uint8Array {
  const words = (...values: number[]) => new Uint8Array(Uint16Array.from(values).buffer);
  const packed = concatBytes([
    words(1, 0, 0, 0, high, 0, 12_347, 0),
    Uint8Array.of(1),
    words(0, 0, runs.length, ...runs.flatMap(([first, count]) => [first, count - 1])),
  ]);
  const value = [Uint8Array.of(kinds.bitmap), lengthBytes(sizeBytes), ...stringBytes(packed)];
  return dumpOf(concatBytes(value), 17);
}

it.each([
  ["fits", bitmapOf(2, [[0, 16]]), "OK"],
  ["has bits beyond its end", bitmapOf(2, [[0, 17]]), badFormat],
  ["has bits beyond 2^32", bitmapOf(2, [[0, 16]], 1), badFormat],
  [
    "has runs that overlap",
    bitmapOf(2, [
      [0, 9],
      [8, 1],
    ]),
    badFormat,
  ],
  ["is longer than any string", bitmapOf(2 ** 29 + 1, []), badFormat],
])("a bitmap that %s", (_, dumped, reply) => {
  expect(restore(dumped)).toBe(reply);
});

it("counts the bytes of a bitmap before it makes them", () => {
  const dumped = bitmapOf(60_000_000, []);
  const script = "for _ = 1, 1000 do redis.call('RESTORE', 'k', 0, ARGV[1], 'REPLACE') end";
  expect(plain(logged(new CommandWorld(), "eval", script, "0", dumped) ?? null)).toMatch(
    /^ERR too (?:many|much)/,
  );
});

it.each([
  [["0", "IDLETIME", "1", "FREQ", "1"], "ERR syntax error"],
  [["0", "FREQ", "1", "IDLETIME", "1"], "ERR syntax error"],
  [["0", "FREQ", "1", "FREQ", "2"], "OK"],
  [["9223372036854775807"], "ERR invalid expire time in 'restore' command"],
  [["9223372036854775807", "ABSTTL"], "OK"],
])("RESTORE with %j answers as Redis", ([time = "", ...options], reply) => {
  const world = new CommandWorld();
  world.pass(0);
  const dumped = dumpOf(Uint8Array.of(kinds.string, 0), 9);
  expect(plain(logged(world, "restore", "k", time, dumped, ...options) ?? null)).toBe(reply);
});
