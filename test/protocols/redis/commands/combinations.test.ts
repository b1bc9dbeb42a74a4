// Unions, intersections and differences, by each of the ways in which they are found and written.

import { beforeAll, expect, it } from "vitest";
import { CommandWorld } from "../support/command-world.ts";

const multiples = (factor: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => factor * at);

/** "tiny" is packed, and "few" is looked up in the others rather than merged with them. */
const sets = {
  all: multiples(1, 3_000),
  even: multiples(2, 3_000),
  few: multiples(27, 140),
  tiny: multiples(3, 5),
  none: [],
};
type Name = keyof typeof sets;
const world = new CommandWorld();
const scoreOf = (name: Name, member: number): number => (member % 7) + name.length;

beforeAll(() => {
  for (const [name, members] of Object.entries(sets).filter(([, { length }]) => length > 0)) {
    world.run("SADD", `s:${name}`, ...members.map((member) => `m${member}`));
    const scored = members.flatMap((member) => [scoreOf(name as Name, member), `m${member}`]);
    world.run("ZADD", `z:${name}`, ...scored);
  }
});

function expectedOf(algebra: string, names: readonly Name[]): Map<string, number> {
  const all = names.map((name) => new Set(sets[name]));
  const method = { UNION: "union", INTER: "intersection", DIFF: "difference" } as const;
  const members = all.reduce((left, right) => left[method[algebra as "UNION"]](right));
  const sumOf = (member: number): number =>
    names.reduce((sum, name, at) => sum + (all[at]?.has(member) ? scoreOf(name, member) : 0), 0);
  return new Map(members.values().map((member) => [`m${member}`, sumOf(member)]));
}

const cases = ["UNION", "INTER", "DIFF"].flatMap((algebra) =>
  ["all", "all even", "even all few", "few all even", "tiny all", "all tiny", "all none"].map(
    (names) => [algebra, names.split(" ") as Name[]] as const,
  ),
);

it.each(cases)("finds the %s of the sets %j", (algebra, names) => {
  const expected = [...expectedOf(algebra, names).keys()].sort();
  const keys = names.map((name) => `s:${name}`);
  expect((world.run(`S${algebra}`, ...keys) as string[]).sort()).toEqual(expected);
  expect(world.run(`S${algebra}STORE`, "target", ...keys)).toBe(expected.length);
  expect((world.run("SMEMBERS target") as string[]).sort()).toEqual(expected);
  const counts = [0, 3].map((limit) =>
    world.run(`S${algebra}CARD`, keys.length, ...keys, "LIMIT", limit),
  );
  expect(counts).toEqual([expected.length, Math.min(3, expected.length)]);
});

it.each(cases)("finds the %s of the sorted sets %j", (algebra, names) => {
  const sorted = [...expectedOf(algebra, names)].sort(
    ([a, x], [b, y]) => x - y || (a < b ? -1 : 1),
  );
  const expected = sorted.flat();
  const keys = [names.length, ...names.map((name) => `z:${name}`)];
  expect(world.run(`Z${algebra}`, ...keys, "WITHSCORES")).toEqual(expected);
  expect(world.run(`Z${algebra}STORE`, "target", ...keys)).toBe(sorted.length);
  expect(world.run("ZRANGE target 0 -1 WITHSCORES")).toEqual(expected);
  expect(world.run("ZMSCORE", "target", "other", ...sorted.map(([member]) => member))).toEqual([
    null,
    ...sorted.map(([, score]) => score),
  ]);
  expect(world.run("ZINTERCARD", ...keys)).toBe(expectedOf("INTER", names).size);
});

it.each([
  [100, 1_300],
  [500, 2_400],
])("removes the ranks %i to %i of a sorted set, by name too", (first, last) => {
  const before = world.run("ZRANGE z:all 0 -1") as string[];
  world.run("COPY z:all target REPLACE");
  expect(world.run("ZREMRANGEBYRANK", "target", first, last)).toBe(last - first + 1);
  const kept = before.toSpliced(first, last - first + 1);
  expect(world.run("ZRANGE target 0 -1")).toEqual(kept);
  const scores = world.run("ZMSCORE", "target", ...before) as (number | null)[];
  expect(before.filter((_, at) => scores[at] !== null)).toEqual(kept);
});
