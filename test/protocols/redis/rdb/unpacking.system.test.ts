// Commands whose small input expands to very large data. One that took more memory than there is
// would end all members, and again at each start.

import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { concatBytes, utf8 } from "../../../../src/base/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { libraryOpcode } from "../../../../src/protocols/redis/rdb/libraries.ts";
import { lengthBytes } from "../../../../src/protocols/redis/rdb/strings.ts";
import { dumpOf, kinds, rdbValueBytes } from "../../../../src/protocols/redis/rdb/value.ts";
import { luaEngine } from "../../../../src/protocols/redis/scripting/engine.ts";
import { streamId, Work } from "../../../../src/state/keyspace/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld } from "../support/command-world.ts";
import { limitSteps } from "../support/lowered-work.ts";

limitSteps(50_000_000);

type Word = string | number | Uint8Array;

/** What one reference back of LZF repeats at most. */
const runBytes = 264;

function entryOf(name: string, ...words: readonly Word[]) {
  const args = words.map((word) => (word instanceof Uint8Array ? word : utf8(String(word))));
  return { commands: [{ databaseIndex: 0, name, args }] };
}

/** A compressed listpack of 1 + 132 * `runs` sevens. */
function sevens(runs: number): Uint8Array {
  const head = Uint8Array.of(7, 0, 0, 0, 0, 0xff, 0xff, 7, 1);
  const packed = concatBytes([
    head,
    Buffer.alloc(3 * runs, "e0ff01", "hex"),
    Uint8Array.of(0, 0xff),
  ]);
  const lengths = [packed.length, 9 + runs * runBytes].map(lengthBytes);
  return concatBytes([Uint8Array.of(0xc3), ...lengths, packed]);
}

function listOf(runs: number): Uint8Array {
  return dumpOf(concatBytes([Uint8Array.of(kinds.listOfListpacks, 1, 2), sevens(runs)]), 10);
}

it("reads five million elements with 64 MB of memory", () => {
  const source = new URL("../../../../src/protocols/redis/rdb/saved-file.ts", import.meta.url);
  const program = `
    import { readFileSync } from "node:fs";
    import { RdbReader, readRdbValue } from ${JSON.stringify(source)};
    console.log(String(readRdbValue(new RdbReader(readFileSync(0)), 10).elements.length));`;
  const flags = ["--max-old-space-size=64", "--input-type=module"];
  const printed = execFileSync(process.execPath, [...flags, "-e", program], {
    input: listOf(40_000),
  });
  expect(Number(printed)).toBe(5_280_001);
});

it("restores a long list, and leaves it for one that is too long", () => {
  const world = new CommandWorld();
  const restore = (runs: number) =>
    apply(world, entryOf("restore", "k", 0, listOf(runs), "REPLACE")).replies;
  expect(restore(100)).toEqual(["OK"]);
  expect(restore(20_000)).toEqual([tooLarge]);
  expect([world.run("LLEN k"), world.run("LINDEX k -1")]).toEqual([13_201, "7"]);
});

it("counts what RESTORE unpacks and does not store", () => {
  const script = "for i = 1, 20 do redis.call('restore', 'k', 1, ARGV[1], 'absttl') end";
  const entry = entryOf("eval", script, 0, listOf(1_000));
  const world = new CommandWorld();
  world.pass(1);
  expect(apply(world, entry).replies).toEqual([tooLarge]);
});

it("refuses to uncompress a library of 500 MB", () => {
  const dumped = dumpOf(concatBytes([Uint8Array.of(libraryOpcode), sevens(2_000_000)]), 10);
  expect(apply(new CommandWorld(), entryOf("function", "restore", dumped)).replies).toEqual([
    tooLarge,
  ]);
});

it("takes a length that no compressed string can reach for damage", () => {
  const text = concatBytes([Uint8Array.of(0xc3, 2), lengthBytes(2 ** 31), Uint8Array.of(0, 7)]);
  const dumped = (kind: number) => dumpOf(concatBytes([Uint8Array.of(kind), text]), 10);
  const replies = [
    entryOf("restore", "k", 0, dumped(kinds.string)),
    entryOf("function", "restore", dumped(libraryOpcode)),
  ].flatMap((entry) => apply(new CommandWorld(), entry).replies);
  expect(replies).toMatchObject([
    { message: "ERR Bad data format" },
    { message: "ERR a compressed string cannot become so long" },
  ]);
});

it.each([
  ["xread", "STREAMS", ...new Array(130).fill("s"), ...new Array(130).fill(0)],
  ["xclaim", "s", "g", "c", 0, ...new Array(130).fill("1-1"), "FORCE"],
])("counts the fields of entries for %s", (name, ...words) => {
  const world = new CommandWorld();
  world.run("XADD", "s", "1-1", ...new Array(20_000).fill(""));
  world.run("XGROUP CREATE s g 0");
  expect(apply(world, entryOf(name, ...words)).replies[0]).toBe(tooLarge);
});

// As keys of a Map, such ids would take minutes.
it("restores 140,000 pending entries whose ids all end in -0", () => {
  const ids = Array.from({ length: 140_000 }, (_, at) => streamId(BigInt(at + 1), 0n));
  const lastId = ids.at(-1) as bigint;
  const pending = ids.map((id) => ({ id, deliveredMs: 1, deliveries: 1 }));
  const consumers = [{ name: utf8("c"), seenMs: 1, activeMs: 1, pending: ids }];
  const value = rdbValueBytes({
    type: "stream",
    entries: [],
    state: { lastId, maxDeletedId: 0n, added: ids.length },
    groups: [{ name: utf8("g"), lastId, read: ids.length, pending, consumers }],
    hasCounters: true,
  });
  const world = new CommandWorld();
  expect(world.run("RESTORE", "k", 0, dumpOf(value, 10))).toBe("OK");
  expect(world.run("XPENDING k g")).toEqual([140_000, "1-0", "140000-0", [["c", "140000"]]]);
});

it("does not copy a long string for each time that a script passes it", () => {
  const text = utf8(`local a, b, t = ('a'):rep(1e6), ('b'):rep(1e6), {}
    for i = 1, 100, 2 do t[i], t[i + 1] = a, b end
    redis.call('x', unpack(t))`);
  let passed: readonly Uint8Array[] = [];
  luaEngine.run({ sha1: luaEngine.sha1Of(text), text }, [], [], {
    random: () => 0,
    knows: () => true,
    permits: () => true,
    call: (_name, args) => (passed = args).length,
    took: () => undefined,
    work: new Work(),
  });
  expect(String.fromCharCode(...passed.map(([first]) => first as number))).toBe("ab".repeat(50));
  expect(new Set(passed).size).toBeLessThan(4);
});
