// Clients that cache, or wait, rely on it: every change of a command has an event.

import { expect, it } from "vitest";
import { fromUtf8, SeededRng } from "../../../../src/base/index.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { CommandWorld } from "../support/command-world.ts";
import { drawSequence } from "../compare/compare.ts";
import { keyNames, readers } from "../compare/families.ts";

const sequences = 10;

/** What any client could have read of a key. What streams know of their consumers is not cached. */
function contentOf(world: CommandWorld, key: string): string {
  const reader = key.startsWith("x") ? "XRANGE KEY - +" : (readers[key.charAt(0)] as string);
  const questions = [`TYPE ${key}`, `PTTL ${key}`, reader.replace("KEY", key)];
  return JSON.stringify(questions.map((question) => world.run(question)));
}

it("has an event for every key that has changed", () => {
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  let changes = 0;
  for (let sequence = 0; sequence < sequences; sequence++) {
    const world = new CommandWorld();
    const lines = drawSequence(rng);
    const keys = keyNames.filter((key) => lines.some((line) => line.includes(key)));
    const before = new Map(keys.map((key) => [key, contentOf(world, key)]));
    for (const [name = "", ...args] of lines) {
      const arity = commands.get(name.toLowerCase())?.arity ?? 0;
      const words = args.length + 1;
      if (arity === 0 || (arity < 0 ? words < -arity : words !== arity)) {
        continue;
      }
      world.run(name, ...args.map((arg) => Buffer.from(arg, "latin1")));
      const told = world.events.map(({ key }) => fromUtf8(key));
      const isAny = world.events.some(({ eventClass }) => eventClass === "-");
      for (const [key, content] of before) {
        const now = contentOf(world, key);
        if (now !== content) {
          changes++;
          before.set(key, now);
          const line = [name, ...args].join(" ");
          expect(isAny || told.includes(key), `seed ${seed}: ${line} changed ${key}`).toBe(true);
        }
      }
    }
  }
  expect(changes).toBeGreaterThan(sequences);
});

it("has an event for a string that BITFIELD has made longer, though no field has changed", () => {
  const world = new CommandWorld();
  expect(world.run("BITFIELD k OVERFLOW FAIL SET u8 8 256")).toEqual([null]);
  expect(world.events).toMatchObject([{ event: "setbit" }]);
  expect(world.run("STRLEN k")).toBe(2);
});
