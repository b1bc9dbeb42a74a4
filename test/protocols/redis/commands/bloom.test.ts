// Bloom filters.

import { beforeEach, expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { CommandWorld, type Plain } from "../support/command-world.ts";

let world: CommandWorld;

beforeEach(() => {
  world = new CommandWorld();
});

const itemsOf = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`);
const countFound = (key: string, items: readonly string[]): number =>
  (world.run("BF.MEXISTS", key, ...items) as number[]).filter(Boolean).length;
const storedBytes = (): number => world.store.liveBytes;

it.each([
  ["at its capacity", 0.01, "10000 NONSCALING"],
  ["with a low rate", 0.001, "10000"],
  ["grown to seven layers", 0.01, "100"],
  ["grown by equal layers", 0.05, "1000 EXPANSION 1"],
])("misses no item, and errs no more than was asked for: %s", (_, rate, options) => {
  world.run(`BF.RESERVE k ${rate} ${options}`);
  const [items, others] = [itemsOf("in", 10_000), itemsOf("out", 50_000)];
  world.run("BF.MADD", "k", ...items);
  expect(countFound("k", items)).toBe(items.length);
  const measured = countFound("k", others) / others.length;
  expect(measured).toBeGreaterThan(rate / 4);
  expect(measured).toBeLessThan(rate * 1.15);
});

it("writes only the blocks that an item touches in a filter of 130 MB", () => {
  world.run("BF.RESERVE k 0.01 100000000");
  const before = storedBytes();
  expect([world.run("BF.ADD k a"), world.run("BF.ADD k a"), world.run("BF.CARD k")]).toEqual([
    1, 0, 1,
  ]);
  expect((world.run("BF.INFO k SIZE") as number[])[0]).toBeGreaterThan(130e6);
  expect(storedBytes() - before).toBeLessThan(8 * 320);
  expect(world.reply("DUMP k")).toBe(tooLarge);
});

it.each<[string, Plain]>([
  [
    "BF.INSERT k CAPACITY 2 NONSCALING ITEMS a a b c d",
    [1, 0, 1, "ERR non scaling filter is full"],
  ],
  ["BF.MEXISTS k a b", [0, 0]],
  ["BF.CARD k", 0],
  ["BF.INFO k", "ERR not found"],
  ["BF.INSERT k NOCREATE ITEMS a", "ERR not found"],
  [
    "BF.INSERT k NOCREATE ERROR 0.1 ITEMS a",
    "ERR NOCREATE cannot be combined with CAPACITY or ERROR",
  ],
  ["BF.INSERT k CAPACITY 1 ITEMS", "ERR wrong number of arguments for 'bf.insert' command"],
  ["BF.INSERT k SIZE 1 ITEMS a", "Unknown argument received"],
  ["BF.RESERVE k 1 10", "ERR error rate must be in the range (0.000000, 1.000000)"],
  ["BF.RESERVE k 0.1 0", "ERR capacity must be in the range [1, 1073741824]"],
  ["BF.RESERVE k 0.1 1 EXPANSION 2 NONSCALING", "Nonscaling filters cannot expand"],
  ["BF.RESERVE k 1e-300 1000000000", "ERR Insufficient memory to create filter"],
  ["BF.LOADCHUNK k 1 header", "ERR received bad data"],
])("%s on a missing key", (line, reply) => {
  expect(world.run(line)).toEqual(reply);
  expect(world.run("EXISTS k")).toBe(line.includes("NONSCALING ITEMS") ? 1 : 0);
});

it("is a type of its own, which expires", () => {
  ["SET text 1", "BF.ADD k a", "PEXPIRE k 10", "BF.ADD k b"].forEach((line) => world.run(line));
  expect(world.events.map(({ event }) => event)).toEqual(["bf.add"]);
  expect(
    ["TYPE k", "BF.RESERVE k 0.1 1", "BF.EXISTS text 1"].map((line) => world.run(line)),
  ).toEqual(["MBbloom--", "ERR item exists", 0]);
  expect(world.run("BF.ADD text 1")).toMatch(/^WRONGTYPE/);
  world.pass(11);
  expect(world.run("BF.EXISTS k a")).toBe(0);
});

it("answers scripts with integers, and in RESP3 with booleans", () => {
  const script =
    "local a = redis.call('bf.add', 'k', 1) redis.setresp(3) return {a, tostring(redis.call('bf.add', 'k', 1))}";
  expect(world.run("EVAL", script, 0)).toEqual([1, "false"]);
});

it("is copied in each way, also with the changes of the same transaction", () => {
  world.together(() => {
    world.run("BF.MADD", "k", ...itemsOf("in", 3_000));
    world.run("COPY k copied");
    world.run("RESTORE", "restored", 0, world.reply("DUMP k") as Uint8Array);
  });
  world.run("BF.ADD loaded replaced");
  for (let cursor = 0; ;) {
    const [next, chunk] = world.reply("BF.SCANDUMP", "k", cursor) as [number, Uint8Array];
    if (next === 0) {
      break;
    }
    expect(world.run("BF.LOADCHUNK", "loaded", next, chunk)).toBe("OK");
    cursor = next;
  }
  for (const key of ["copied", "restored", "loaded"]) {
    expect(countFound(key, itemsOf("in", 3_000))).toBe(3_000);
    expect(world.reply("DUMP", key)).toEqual(world.reply("DUMP k"));
  }
});

it("works or is refused with a damaged header", () => {
  const rng = new SeededRng(chosenSeed());
  world.run("BF.INSERT k CAPACITY 1 ITEMS a b");
  const [, header] = world.reply("BF.SCANDUMP k 0") as [number, Uint8Array];
  for (let round = 0; round < 1_000; round++) {
    const damaged = header.with(rng.below(header.length), rng.below(256));
    if (world.run("BF.LOADCHUNK", "other", 1, damaged) === "OK") {
      const added = world.run("BF.ADD other item");
      expect(world.run("BF.EXISTS other item")).toBe(added === 1 ? 1 : 0);
    }
  }
});
