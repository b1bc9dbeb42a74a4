import { expect, it } from "vitest";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { CommandWorld } from "../support/command-world.ts";
import { each, numbers, size } from "../support/long-read-lines.ts";

it.each([
  ["SRANDMEMBER", "", "SADD", (at: number) => `m${at}`],
  ["HRANDFIELD", "WITHVALUES", "HSET", (at: number) => `f${at} v${at}`],
  ["ZRANDMEMBER", "WITHSCORES", "ZADD", (at: number) => `${at} ${at}`],
])("draws evenly in %s", (command, option, addition, elementOf) => {
  const world = new CommandWorld();
  world.run(`${addition} key ${each(elementOf)}`);
  const indexes = new Map(numbers.map((at) => [elementOf(at), at]));
  const draw = (count: number): number[] => {
    const items = world.run(`${command} key ${count} ${option}`.trim()) as string[];
    const elements = option === "" ? items : (items.join(" ").match(/\S+ \S+/g) as string[]);
    return elements.map((element) => indexes.get(element) ?? Number.NaN);
  };
  const mean = (drawn: number[]): number => drawn.reduce((sum, at) => sum + at) / drawn.length;
  const [distinct, repeated] = [draw(600), draw(-20_000)];
  expect([distinct.length, new Set(distinct).size]).toEqual([600, 600]);
  expect([repeated.length, new Set(repeated).size]).toEqual([20_000, size]);
  // Five standard deviations. The first of those with repetition are a sample, too.
  expect(Math.abs(mean(distinct) - size / 2)).toBeLessThan(38);
  expect(Math.abs(mean(repeated.slice(0, 600)) - size / 2)).toBeLessThan(60);
  expect(new Set(repeated.slice(0, 600)).size).toBeGreaterThan(400);
});

it("refuses to draw too many bytes", () => {
  const world = new CommandWorld();
  world.run(`HSET hash field ${"x".repeat(500_000)}`);
  expect(world.reply("HRANDFIELD hash -10000 WITHVALUES")).toBe(tooLarge);
});
