// The lag of a consumer group, by which alerts fire and workers are scaled.

import { expect, it } from "vitest";
import { release02Level, SeededRng } from "../../../../../src/base/index.ts";
import { chosenSeed } from "../../../../support/seed.ts";
import { apply } from "../../support/apply-entry.ts";
import { CommandWorld, type Plain } from "../../support/command-world.ts";
import { commandOf } from "../../support/redis-cluster.ts";

function factOf(groups: Plain, name: string): Plain | undefined {
  const [facts = []] = groups as Plain[][];
  return facts[facts.indexOf(name) + 1];
}

it.each(["XDEL s 2", "XTRIM s MAXLEN 1"])(
  "is 0 when all is read after %s under release 0.2",
  (removal) => {
    const world = new CommandWorld();
    [1, 2, 3].forEach((id) => world.run(`XADD s ${id} a b`));
    world.run("XGROUP CREATE s g 0");
    world.run("XREADGROUP GROUP g c COUNT 1 STREAMS s >");
    world.run(removal);
    apply(world, { commands: [commandOf("XREADGROUP GROUP g c STREAMS s >")] }, release02Level);
    expect(factOf(world.run("XINFO GROUPS s"), "lag")).toBe(0);
  },
);

it("is the number of entries still to come, whenever it is told", () => {
  const rng = new SeededRng(chosenSeed());
  const world = new CommandWorld();
  world.run("XGROUP CREATE s g 0 MKSTREAM");
  let toldCount = 0;
  for (let id = 10; id < 3_000; id++) {
    const lines = [
      `XREADGROUP GROUP g c COUNT ${1 + rng.below(20)} NOACK STREAMS s >`,
      `XDEL s ${id - rng.below(10)}`,
      `XTRIM s MAXLEN ${rng.below(30) ** 2}`,
    ];
    world.run(lines[rng.below(10)] ?? `XADD s ${id} a b`);
    const groups = world.run("XINFO GROUPS s");
    const lag = factOf(groups, "lag");
    if (lag !== null) {
      toldCount++;
      const rest = world.run(`XRANGE s (${String(factOf(groups, "last-delivered-id"))} +`);
      expect(rest).toHaveLength(lag as number);
    }
  }
  expect(toldCount).toBeGreaterThan(100);
});
