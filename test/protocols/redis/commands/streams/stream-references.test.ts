// XDELEX, XACKDEL, and trimming with regard to consumer groups.

import { expect, it, onTestFinished, vi } from "vitest";
import { SeededRng } from "../../../../../src/base/index.ts";
import { StreamGroup } from "../../../../../src/state/keyspace/index.ts";
import { chosenSeed } from "../../../../support/seed.ts";
import { checkLines } from "../../support/command-lines.ts";
import { CommandWorld } from "../../support/command-world.ts";

/** The groups g and h have read so many of the entries from 1 to `count`. */
function filled(count: number, readByG: number, readByH: number): CommandWorld {
  const world = new CommandWorld();
  world.run("EVAL", `for id = 1, ${count} do redis.call('XADD', 's', id, 'a', 'b') end`, 0);
  for (const [group, read] of Object.entries({ g: readByG, h: readByH })) {
    world.run(`XGROUP CREATE s ${group} 0`);
    world.run(`XREADGROUP GROUP ${group} c COUNT ${read} STREAMS s >`);
  }
  return world;
}

function idsOf(world: CommandWorld, line: string): number[] {
  return (world.run(line) as string[][]).map(([id = ""]) => Number.parseInt(id, 10));
}

it("deletes an entry with the last acknowledgement", () => {
  const world = filled(4, 3, 2);
  expect(world.run("XACKDEL s g ACKED IDS 4 1 3 4 1")).toEqual([2, 2, -1, -1]);
  expect(world.events).toEqual([]);
  expect(world.run("XACKDEL s h IDS 2 1 2 ACKED")).toEqual([1, 2]);
  expect(world.events.map(({ event }) => event)).toEqual(["xdel"]);
  expect(idsOf(world, "XRANGE s - +")).toEqual([2, 3, 4]);
});

it("keeps or deletes the references to a deleted entry", () => {
  const world = filled(5, 5, 5);
  checkLines(
    world,
    `XDELEX s IDS 3 1 2 9 -> [1,1,-1]
     XDELEX s DELREF IDS 2 2 3 -> [-1,1]
     XDELEX s ACKED IDS 1 4 -> [2]
     XACKDEL s g IDS 2 1 4 -> [1,1]`,
  );
  expect(idsOf(world, "XPENDING s g - + 9")).toEqual([5]);
  expect(idsOf(world, "XPENDING s h - + 9")).toEqual([1, 4, 5]);
});

it("changes nothing for wrong arguments", () => {
  checkLines(
    filled(2, 2, 2),
    `XDELEX s IDS 2 1 x -> "ERR Invalid stream ID specified as stream command argument"
     XDELEX s IDS 0 1 -> "ERR Number of IDs must be a positive integer"
     XDELEX s IDS 2 1 -> "ERR The \`numids\` parameter must match the number of arguments"
     XDELEX s IDS 1 1 2 -> "ERR syntax error"
     XTRIM s MAXLEN 0 ACKED DELREF -> "ERR syntax error"
     XDELEX none IDS 2 1 2 -> [-1,-1]
     XACKDEL s none IDS 1 1 -> [-1]
     XLEN s -> 2`,
  );
});

it("trims pending entries too with DELREF, up to the limit", () => {
  const world = filled(600, 599, 2);
  expect(world.run("XTRIM s MAXLEN ~ 0 LIMIT 300 DELREF")).toBe(300);
  world.run("XADD s DELREF MINID 598 601 a b");
  expect(idsOf(world, "XPENDING s g - + 9")).toEqual([598, 599]);
  expect(idsOf(world, "XPENDING s h - + 9")).toEqual([]);
});

it("trims with ACKED the oldest entries that no group needs, and no others", () => {
  const rng = new SeededRng(chosenSeed());
  const world = filled(1_000, 950, 900);
  for (let round = 0; round < 150; round++) {
    const from = rng.below(1_000);
    const some = Array.from({ length: 1 + rng.below(8) ** 2 }, (_, at) => from + at);
    world.run("XACK", "s", round % 2 === 0 ? "g" : "h", ...some);
    const pending = new Set(
      ["g", "h"].flatMap((name) => idsOf(world, `XPENDING s ${name} - + 999`)),
    );
    const before = idsOf(world, "XRANGE s - +");
    const free = before.filter((id) => id <= 900 && !pending.has(id));
    const [excess, lowest, isByLength] = [rng.below(20), rng.below(1_000), rng.below(2) === 0];
    const gone = isByLength ? free.slice(0, excess) : free.filter((id) => id < lowest);
    const bound = isByLength ? `MAXLEN ${before.length - excess}` : `MINID ${lowest}`;
    expect(world.run(`XTRIM s ${bound} ACKED`)).toBe(gone.length);
    expect(idsOf(world, "XRANGE s - +")).toEqual(before.filter((id) => !gone.includes(id)));
  }
  expect(world.run("XLEN s")).toBeLessThan(900);
});

it("does not walk through a backlog of pending entries", () => {
  const world = filled(10_000, 10_000, 10_000);
  ["g", "h"].forEach((group) => world.run(`XACK s ${group} 7000`));
  const looks = vi.spyOn(StreamGroup.prototype, "pending");
  onTestFinished(() => looks.mockRestore());
  expect(world.run("XTRIM s MAXLEN 0 ACKED")).toBe(1);
  world.run("XDEL", "s", ...Array.from({ length: 100 }, (_, at) => 100 * at));
  expect(world.run("XTRIM s MAXLEN 0 ACKED")).toBe(0);
  expect(looks.mock.calls.length).toBeLessThan(300);
});
