// XNACK, and CLAIM of XREADGROUP. Clients that wait for it are in blocking/blocking.test.ts.

import { expect, it } from "vitest";
import { checkLines } from "../../support/command-lines.ts";
import { CommandWorld, type Plain } from "../../support/command-world.ts";

const fatal = 2n ** 63n - 1n;

/** The consumer c has had all but the last for a second. */
function delivered(count: number): CommandWorld {
  const world = new CommandWorld();
  world.run("EVAL", `for id = 1, ${count} do redis.call('XADD', 's', id, 'a', 'b') end`, 0);
  world.run("XGROUP CREATE s g 0");
  world.run(`XREADGROUP GROUP g c COUNT ${count - 1} STREAMS s >`);
  world.pass(1_000);
  return world;
}

/** The id, the idle time and the earlier deliveries of each. */
function claim(world: CommandWorld, options: string): Plain[][] {
  const reply = world.run(`XREADGROUP GROUP g d ${options} STREAMS s >`) as Plain[][][] | null;
  return (reply?.[1] ?? []).map((row) => row.toSpliced(1, 1));
}

it("delivers released entries in the order of their release, then idle ones, then new ones", () => {
  const world = delivered(5);
  expect(world.run("XNACK s g FAIL IDS 3 4 2 5")).toBe(2);
  expect(claim(world, "CLAIM 1000 COUNT 3")).toEqual([
    ["4-0", world.nowMs, 1],
    ["2-0", world.nowMs, 1],
    ["1-0", 1_000, 1],
  ]);
  expect(claim(world, "CLAIM 1000")).toEqual([
    ["3-0", 1_000, 1],
    ["5-0", 0, 0],
  ]);
  world.pass(999);
  expect(claim(world, "CLAIM 1000")).toEqual([]);
  expect(world.run("XPENDING s g")).toEqual([5, "1-0", "5-0", [["d", "5"]]]);
});

it("claims each entry once, however many there are", () => {
  expect(claim(delivered(700), "CLAIM 0").map(([id]) => id)).toEqual(
    Array.from({ length: 700 }, (_, at) => `${at + 1}-0`),
  );
});

it("forgets pending entries that were deleted, a thousand at a time", () => {
  const world = delivered(1_500);
  world.run("XTRIM s MAXLEN 2");
  expect(claim(world, "CLAIM 500 COUNT 1")).toEqual([["1500-0", 0, 0]]);
  expect(claim(world, "CLAIM 500 COUNT 1")).toEqual([["1499-0", 1_000, 1]]);
  expect(world.run("XPENDING s g - + 9")).toHaveLength(2);
});

it("counts deliveries by the mode, and keeps released entries without their consumer", () => {
  const world = delivered(5);
  checkLines(
    world,
    `XNACK s g SILENT IDS 2 1 1 -> 2
     XNACK s g FAIL IDS 1 2 -> 1
     XNACK s g FATAL IDS 1 3 -> 1
     XNACK s g FAIL IDS 2 5 6 FORCE RETRYCOUNT 7 -> 1
     XNACK s g LATER IDS 1 4 -> "ERR mode must be SILENT, FAIL, or FATAL"
     XNACK s g FAIL IDS 2 4 x -> "ERR Invalid stream ID specified as stream command argument"
     XGROUP DELCONSUMER s g c -> 1`,
  );
  expect(world.run("XPENDING s g IDLE 60000 - + 9")).toEqual([
    ["1-0", "", -1, 0],
    ["2-0", "", -1, 1],
    ["3-0", "", -1, fatal],
    ["5-0", "", -1, 7],
  ]);
  expect(world.run("XCLAIM s g e 60000 3")).toHaveLength(1);
  expect(world.run("XPENDING s g - + 9 e")).toEqual([["3-0", "e", 0, fatal]]);
});

it.each(["other", ""])("dumps released entries beside the consumer %j", (name) => {
  const world = delivered(3);
  world.run("XCLAIM", "s", "g", name, 0, 1);
  world.run("XNACK s g FATAL IDS 1 2");
  expect(world.run("RESTORE", "s", 0, world.reply("DUMP s") as Uint8Array, "REPLACE")).toBe("OK");
  expect(claim(world, "CLAIM 60000")).toEqual([
    ["2-0", world.nowMs, Number.MAX_SAFE_INTEGER],
    ["3-0", 0, 0],
  ]);
});
