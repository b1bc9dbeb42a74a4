import { expect, it } from "vitest";
import { greatestOf, SeededRng, utf8 } from "../../../../src/base/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { CommandWorld } from "../support/command-world.ts";
import { answerHere } from "../compare/compare.ts";

it("reads and writes bits", () => {
  const world = new CommandWorld();
  expect(world.run("SETBIT a 7 1")).toBe(0);
  expect([world.run("GETBIT a 7"), world.run("GETBIT a 999"), world.run("STRLEN a")]).toEqual([
    1, 0, 1,
  ]);
  expect(world.run("SETBIT a 7 2")).toBe("ERR bit is not an integer or out of range");
  expect(world.run("SETBIT a 4294967296 1")).toBe(
    "ERR bit offset is not an integer or out of range",
  );
  expect(world.run("BITFIELD b SET u8 4294967289 1")).toMatch(/^ERR bit offset/);
  expect([world.run("GETBIT b 4294967295"), world.run("EXISTS b")]).toEqual([0, 0]);
  world.run("SET b foobar");
  expect(world.run("BITCOUNT b")).toBe(26);
  expect(world.run("BITCOUNT b 1 1")).toBe(6);
  expect(world.run("BITCOUNT b 5 30 BIT")).toBe(17);
  expect(world.run("BITCOUNT b -1 -4 BIT x")).toBe("ERR syntax error");
  expect(world.run("BITPOS b 1 2")).toBe(17);
  expect(world.run("BITOP AND c a b")).toBe(6);
  expect(world.run("BITOP NOT c a b")).toBe(
    "ERR BITOP NOT must be called with a single source key.",
  );
  world.run("BITOP NOT ones none");
  expect(world.run("BITPOS ones 0")).toBe(0);
  world.run("SETBIT zero 0 0");
  world.run("BITOP NOT ones zero");
  expect([world.run("BITPOS ones 0"), world.run("BITPOS ones 0 0 -1")]).toEqual([8, -1]);
});

it("counts in fields of any width", () => {
  const world = new CommandWorld();
  expect(world.run("BITFIELD a SET u8 #1 255 GET i8 8 INCRBY u4 12 2")).toEqual([0, -1, 1]);
  expect(
    world.run("BITFIELD a OVERFLOW SAT INCRBY i5 100 20 OVERFLOW FAIL INCRBY i5 100 1"),
  ).toEqual([15, null]);
  expect(world.run("BITFIELD a SET i64 3 -9223372036854775808")).toHaveLength(1);
  expect(world.reply("BITFIELD_RO a GET i64 3")).toEqual([-(2n ** 63n)]);
  expect(world.run("BITFIELD_RO a SET u1 0 1")).toMatch(/only supports the GET subcommand$/);
  expect(world.run("BITFIELD a GET u64 0")).toMatch(/^ERR Invalid bitfield type/);
});

const bitRules: Readonly<Record<string, (first: boolean, others: number) => boolean>> = {
  DIFF: (first, others) => first && others === 0,
  DIFF1: (first, others) => !first && others > 0,
  ANDOR: (first, others) => first && others > 0,
  ONE: (first, others) => Number(first) + others === 1,
};

it.each(Object.entries(bitRules))("BITOP %s sets the bits that its rule names", (name, isSet) => {
  const rng = new SeededRng(chosenSeed());
  const world = new CommandWorld();
  for (let round = 0; round < 40; round++) {
    const sources = Array.from({ length: 2 + rng.below(3) }, () =>
      Uint8Array.from({ length: 1 + rng.below(14) }, () => rng.below(256)),
    );
    sources.forEach((bytes, at) => world.run("SET", at, bytes));
    const expected = new Uint8Array(greatestOf(sources.map(({ length }) => length)));
    for (let bit = 0; bit < 8 * expected.length; bit++) {
      const [at, mask] = [bit >> 3, 1 << (bit % 8)];
      const [first, ...others] = sources.map((bytes) => ((bytes[at] ?? 0) & mask) !== 0);
      const wanted = isSet(first === true, others.filter(Boolean).length);
      expected[at] = (expected[at] as number) | (wanted ? mask : 0);
    }
    expect(world.run("BITOP", name, 0, ...sources.keys(), "none")).toBe(expected.length);
    expect([...(world.reply("GET 0") as Uint8Array)]).toEqual([...expected]);
  }
});

it.each(["DIFF", "DIFF1", "ANDOR"])("BITOP %s wants two sources", (name) => {
  expect(new CommandWorld().run(`BITOP ${name.toLowerCase()} t a`)).toBe(
    `ERR BITOP ${name} must be called with at least two source keys.`,
  );
});

it("combines more strings than a function takes arguments", () => {
  const world = new CommandWorld();
  world.run("SET a 0");
  const sources = Array.from({ length: 130_000 }, () => utf8("a"));
  expect(world.execute(0, "bitop", [utf8("AND"), utf8("b"), ...sources])).toBe(1);
  expect(world.run("GET b")).toBe("0");
});

it("estimates how many different elements there were", () => {
  const world = new CommandWorld();
  expect(world.run("PFADD a x y z x")).toBe(1);
  expect(world.run("PFADD a x y z")).toBe(0);
  expect(world.run("PFCOUNT a none")).toBe(3);
  const many = Array.from({ length: 20_000 }, (_, index) => `element ${index}`);
  world.run("PFADD", "b", ...many);
  expect(world.run("STRLEN b")).toBe(12_304);
  // What Redis 7.0 answers.
  expect(world.run("PFCOUNT b")).toBe(19_988);
  expect(world.run("PFMERGE c a b")).toBe("OK");
  expect(world.run("PFCOUNT c")).toBe(world.run("PFCOUNT a b"));
  world.run("SET s text");
  expect(world.run("PFADD s x")).toBe("WRONGTYPE Key is not a valid HyperLogLog string value.");
});

/** A dense HyperLogLog whose first registers have one value, and all others another. */
function denseOf(firstCount: number, first: number, other: number): Uint8Array {
  const bytes = Buffer.alloc(12_304);
  bytes.write("HYLL");
  for (let group = 0; group < 4_096; group++) {
    // Four registers of six bits each.
    bytes.writeUIntLE((4 * group < firstCount ? first : other) * 0x41041, 16 + 3 * group, 3);
  }
  return bytes;
}

// The answers are those of Redis 7.0.
it.each([
  [100, 51, 20, ":12468759305"],
  [8_000, 51, 0, ":12712"],
  [16_000, 51, 40, ":550579434398095936"],
  [0, 0, 50, ":-9223372036854775808"],
  [0, 0, 51, ":-9223372036854775808"],
])("counts %i registers of %i among those of %i as an integer", (count, first, other, answer) => {
  const world = new CommandWorld();
  world.run("SET", "full", denseOf(count, first, other));
  world.run("PFMERGE merged full");
  for (const keys of [["full"], ["merged"], ["full", "none"]]) {
    expect(answerHere(world, ["PFCOUNT", ...keys], 2)).toBe(answer);
  }
});
