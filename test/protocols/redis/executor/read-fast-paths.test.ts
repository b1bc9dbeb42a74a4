// The fast paths of reads give the same replies as commands of the log.

import { expect, it } from "vitest";
import { CommandWorld } from "../support/command-world.ts";

const words = (count: number, word: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => word(at)).join(" ");
/** Some are longer than the buffer in which keys are shown. */
const nameOf = (at: number): string => `m${at}${"x".repeat(at % 97 === 0 ? at : 0)}`;

function filled(): CommandWorld {
  const world = new CommandWorld();
  world.run(`MSET ${words(1_500, (at) => `${nameOf(at)} v`)}`);
  world.run(`SADD set ${words(1_500, nameOf)}`);
  world.run(`SADD even ${words(1_000, (at) => nameOf(2 * at))}`);
  world.run(`ZADD zset ${words(1_500, (at) => `${at % 7} ${nameOf(at)}`)}`);
  world.run(`GEOADD geo ${words(900, (at) => `${(at % 30) / 10} ${at / 300} ${nameOf(at)}`)}`);
  return world;
}

function expectSame(world: CommandWorld, line: string): void {
  const reply = world.run(line);
  expect(JSON.stringify(reply), line).toMatch(/"m\d|^750$/);
  expect(reply, line).toEqual(world.together(() => world.run(line)));
}

it.each([0, 10, 1_200])(
  "lists the same keys while %i have expired and are still stored",
  (count) => {
    const world = filled();
    for (let at = 0; at < count; at++) {
      world.run(`PEXPIRE ${nameOf(at)} 10`);
    }
    world.pass(100);
    const lines = [
      "SCAN 0 COUNT 700",
      "SCAN 0 COUNT 1504",
      "SCAN 0 COUNT 1505 MATCH *x TYPE string",
    ];
    [...lines, "KEYS m1*", "KEYS m*[13]"].forEach((line) => expectSame(world, line));
    expect(world.run("KEYS m*")).toHaveLength(1_500 - count);
  },
);

it("finds the same members", () => {
  const world = filled();
  const lines = [
    "SINTERCARD 3 set even set",
    "ZRANGE zset 100 300 WITHSCORES",
    "ZRANGE zset 5 (1 BYSCORE REV LIMIT 30 200",
    "GEOSEARCH geo FROMLONLAT 1 1 BYRADIUS 60 km WITHDIST",
    "GEOSEARCH geo FROMLONLAT 1 1 BYBOX 90 50 km COUNT 7 ANY",
  ];
  lines.forEach((line) => expectSame(world, line));
});

it("counts a HyperLogLog anew after each change, and after one that was rolled back", () => {
  const world = new CommandWorld();
  const add = (prefix: string, count: number): void => {
    world.run(`PFADD visitors ${words(count, (at) => `${prefix}-${at}`)}`);
    // The key is written, and read from its block.
    ["SWAPDB 0 1", "SWAPDB 0 1", "PFCOUNT visitors"].forEach((line) => world.run(line));
  };
  for (let round = 0; round < 20; round++) {
    const abandoned = (): never => {
      add("abandoned", 400);
      throw new Error("rolled back");
    };
    expect(() => world.together(abandoned)).toThrow("rolled back");
    world.together(() => add(String(round), 150));
    const count = world.run("PFCOUNT visitors missing");
    expect([world.run("PFCOUNT visitors"), world.run("PFCOUNT visitors")]).toEqual([count, count]);
  }
});
