// MAXCOUNT and MAXSIZE of XREAD and XREADGROUP.

import { expect, it, vi } from "vitest";
import { StreamEntries } from "../../../../../src/state/keyspace/index.ts";
import { CommandWorld } from "../../support/command-world.ts";
import { BlockingCluster } from "../../blocking/blocking-cluster.ts";

/** In a reply an entry takes 31 bytes, and the name of its stream 11. */
function filled(): CommandWorld {
  const world = new CommandWorld();
  for (const [key, ms] of Object.entries({ a: 1, b: 2 })) {
    [1, 2, 3].forEach((number) => world.run(`XADD ${key} ${ms}-${number} f v`));
    world.run(`XGROUP CREATE ${key} g 0`);
  }
  return world;
}

const idsIn = (reply: unknown): string => (JSON.stringify(reply).match(/\d+-\d+/g) ?? []).join(" ");

const bounds = [
  ["MAXCOUNT 2", "1-1 1-2"],
  ["MAXCOUNT 4", "1-1 1-2 1-3 2-1"],
  ["COUNT 2 MAXCOUNT 3", "1-1 1-2 2-1"],
  ["MAXSIZE 1", "1-1"],
  ["MAXSIZE 42", "1-1"],
  ["MAXSIZE 43", "1-1 1-2"],
  ["MAXSIZE 108", "1-1 1-2 1-3"],
  ["MAXSIZE 109", "1-1 1-2 1-3 2-1"],
  ["COUNT 1 MAXSIZE 1000", "1-1 2-1"],
  ["MAXCOUNT 5 MAXSIZE 1000", "1-1 1-2 1-3 2-1 2-2"],
] as const;

it.each(bounds)("XREAD %s bounds all streams together", (options, ids) => {
  expect(idsIn(filled().run(`XREAD ${options} STREAMS a b 0 0`))).toBe(ids);
});

it.each(bounds)("XREADGROUP %s delivers only what it answers", (options, ids) => {
  const world = filled();
  const pending = (): string =>
    idsIn(["a", "b"].map((key) => world.run(`XPENDING ${key} g - + 9`)));
  expect(idsIn(world.run(`XREADGROUP GROUP g c ${options} STREAMS a b > >`))).toBe(ids);
  expect(pending()).toBe(ids);
  const rest = idsIn(world.run("XREADGROUP GROUP g c STREAMS a b > >"));
  expect(`${ids} ${rest}`.split(" ").sort().join(" ")).toBe("1-1 1-2 1-3 2-1 2-2 2-3");
  expect(idsIn(world.run(`XREADGROUP GROUP g c ${options} STREAMS a b 0 0`))).toBe(ids);
});

it.each([
  ["MAXCOUNT 1", "1-1"],
  ["MAXCOUNT 3", "1-1 1-2 1-3"],
  ["MAXSIZE 50", "1-1"],
  ["MAXSIZE 51", "1-1 1-2"],
  ["MAXSIZE 90", "1-1 1-2 1-3"],
])("counts what CLAIM takes for %s", (options, ids) => {
  const world = filled();
  world.run("XREADGROUP GROUP g other COUNT 2 STREAMS a >");
  expect(idsIn(world.run(`XREADGROUP GROUP g c CLAIM 0 ${options} STREAMS a b > >`))).toBe(ids);
  expect(idsIn(world.run("XPENDING a g - + 9 c"))).toBe(ids);
});

it.each([
  ["MAXCOUNT 0", "ERR MAXCOUNT must be a positive integer"],
  ["MAXSIZE -1", "ERR MAXSIZE must be a positive integer"],
  ["MAXSIZE x", "ERR value is not an integer or out of range"],
  ["MAXCOUNT 1 COUNT 2", "ERR MAXCOUNT must be greater than or equal to COUNT"],
])("refuses %s", (options, error) => {
  expect(filled().run(`XREAD ${options} STREAMS a 0`)).toBe(error);
});

it("reads at most twice what fits", () => {
  const world = new CommandWorld();
  world.run("EVAL", "for i = 1, 3000 do redis.call('xadd', 'a', i, 'f', 'v') end", 0);
  using lists = vi.spyOn(StreamEntries.prototype, "list");
  const { length } = idsIn(world.run("XREAD MAXSIZE 1000 STREAMS a 0")).split(" ");
  const readCount = lists.mock.results.reduce((sum, { value }) => sum + value.length, 0);
  expect(length).toBe(32);
  expect(readCount).toBeLessThanOrEqual(2 * length);
});

it("holds for clients that have waited", async () => {
  const world = await BlockingCluster.start(3);
  const { leader, follower } = world.redis.cluster;
  await world.run(leader, "XGROUP CREATE a g 0 MKSTREAM");
  await world.wait(follower, "x", "XREAD MAXSIZE 1 BLOCK 0 STREAMS a $");
  await world.wait(follower, "y", "XREADGROUP GROUP g y MAXSIZE 1 BLOCK 0 STREAMS a >");
  await world.wait(follower, "z", "XREADGROUP GROUP g z MAXCOUNT 2 BLOCK 0 STREAMS a >");
  await world.run(leader, ...[1, 2, 3, 4].map((number) => `XADD a 1-${number} f v`));
  expect(world.served.toSorted().map(idsIn)).toEqual(["1-1", "1-1", "1-2 1-3"]);
});
