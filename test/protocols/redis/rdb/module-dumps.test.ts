// JSON documents and Bloom filters as Redis 8 dumps them, with RedisJSON and RedisBloom of December
// 2026.

import { expect, it } from "vitest";
import { release02Level, release03Level, SeededRng, utf8 } from "../../../../src/base/index.ts";
import { badDump } from "../../../../src/protocols/redis/commands/keys/restore.ts";
import { contentOfDump, dumpOf } from "../../../../src/protocols/redis/rdb/value.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld } from "../support/command-world.ts";

const bytesOf = (hex: string): Uint8Array => Uint8Array.fromHex(hex);

/** BF.INSERT f CAPACITY 3 ERROR 0.2 ITEMS a b c d e f g h */
const filter = bytesOf(
  "07813016e5a289bef80402080202020502020203049a9999999999b93f02040488168ac58c2b13400240" +
    "40020005082004208c1090012002030206049a9999999999a93f0205044af7d49edef018400240400200" +
    "0508319980404449290c0205000e00002898f4c59222bc",
);
/** The numbers below 3,000 that it takes for items. */
const falsePositives = [
  129, 193, 246, 342, 439, 461, 494, 495, 517, 643, 741, 799, 811, 825, 852, 891, 971, 993, 1266,
  1314, 1418, 1475, 1542, 1588, 1607, 1676, 1710, 1720, 1935, 2043, 2087, 2093, 2216, 2269, 2333,
  2337, 2501, 2657, 2680, 2700, 2711, 2741, 2751, 2765, 2767, 2875, 2926,
];

/** What JSON.GET answers there. Those of [0.1,3] are stored as FP16, BF16 and FP32. */
const documents = [
  [
    '{"name":"name","é":[1,2.0,-300,null,true,0.1,18446744073709551615],"7":{"name":[' +
      '1,-2]},"h":[0.5,2.0],"w":[70000,5000000000]}',
    "078145e25238df912c0505c3404c40560600a5646e616d6560041062c3a98701f9400039012bf6f5fb3f" +
      "b9994000029a1bffa000026137a1602616d8484201fe6168d85444003800406177d84f50701101006000" +
      "02f2052a20090000000e00486b15ab4a515826",
  ],
  ["[0.1,3.0]", "078145e25238df912c05050800d85444662e0042000e004f41463280901422"],
  ["[0.1,3.0]", "078145e25238df912c05050b00da0001000044cd3d4040000e0044ef8228488c9bc0"],
  ["[0.1,3.0]", "078145e25238df912c05050c00d85548cdcccc3d00004040000e0048423a8d0846ae6e"],
  ["[0.3333]", "078145e25238df912c05050600d854425535000e00fafddb36b8bd1377"],
] as const;

it("a restored filter gives the answers that it gave before, and dumps the same value", () => {
  const world = new CommandWorld();
  expect(world.run("RESTORE", "k", 0, filter)).toBe("OK");
  const numbers = Array.from({ length: 3_000 }, (_, at) => at);
  expect(numbers.filter((number) => world.run("BF.EXISTS", "k", number) === 1)).toEqual(
    falsePositives,
  );
  expect(world.run("BF.MEXISTS k a b c d e f g h")).toEqual(new Array(8).fill(1));
  expect(contentOfDump(world.reply("DUMP k") as Uint8Array)).toEqual(contentOfDump(filter));
});

it("a filter that is made here has the same bits", () => {
  const world = new CommandWorld();
  world.run("RESTORE", "theirs", 0, filter);
  world.run("BF.INSERT ours CAPACITY 3 ERROR 0.2 ITEMS a b c d e f g h");
  const bitsOf = (key: string) => [1, 9].map((cursor) => world.reply("BF.SCANDUMP", key, cursor));
  expect(bitsOf("ours")).toEqual(bitsOf("theirs"));
});

it.each(documents)("restores %s", (text, hex) => {
  const world = new CommandWorld();
  expect([world.run("RESTORE", "k", 0, bytesOf(hex)), world.run("JSON.GET k")]).toEqual([
    "OK",
    text,
  ]);
});

it.each([
  ["text, up to Redis 8.6", "03" + "0508" + Buffer.from('{ "a":1}').toString("hex")],
  ["CBOR, as in Redis 8.8", "04" + "0504a1616101"],
])("restores a document in %s", (_, hex) => {
  const world = new CommandWorld();
  world.run("RESTORE", "k", 0, dumpOf(bytesOf(`078145e25238df912c${hex}00`), 12));
  expect(world.run("JSON.GET k")).toBe('{"a":1}');
});

it("refuses them while members of release 0.2 execute the log", () => {
  const commands = [{ databaseIndex: 0, name: "restore", args: [utf8("k"), utf8("0"), filter] }];
  const replies = [release02Level, release03Level].flatMap(
    (level) => apply(new CommandWorld(), { commands }, level).replies,
  );
  expect(replies).toEqual([badDump, "OK"]);
});

it("refuses a damaged one, or makes a sound value of it", () => {
  const rng = new SeededRng(chosenSeed());
  const world = new CommandWorld();
  for (let round = 0; round < 3_000; round++) {
    const content = contentOfDump(
      round % 2 === 0 ? filter : bytesOf(documents[0][1]),
    ) as Uint8Array;
    const damaged = dumpOf(content.with(10 + rng.below(content.length - 10), rng.below(256)), 12);
    const reply = world.run("RESTORE", "k", 0, damaged, "REPLACE");
    expect(reply).toMatch(/^OK$|^ERR (?:Bad data format|too many elements)/);
    if (reply === "OK") {
      const read =
        round % 2 === 0
          ? world.run("BF.EXISTS k a")
          : JSON.parse(world.run("JSON.GET k $") as string).length;
      expect([0, 1]).toContain(read);
    }
  }
});
