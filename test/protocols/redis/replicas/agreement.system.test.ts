// Members differ in what they have in memory, and each decides by itself that a command is too much
// work. They must all decide alike, and a command must be able to end at any point: if it stopped
// a member there, it would stop all of them, and again at each start.

import { expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { loggedCommands } from "../../../../src/protocols/redis/commands/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { chosenSeed } from "../../../support/seed.ts";
import type { CommandLine } from "../compare/connection.ts";
import type { Template } from "../compare/templates.ts";
import { Replica } from "./replica.ts";
import { textOf } from "../support/reply-text.ts";
import { drawLine, fillingsOf, inScript, templates } from "./workload.ts";

const roundsEach = 3;
const templatesEachMax = 16;
const refusal = textOf(tooLarge);
const tiny = { pageSizeBytesMax: 1024, blockSizeBytesTarget: 1024, groupPagesMax: 8 };

/** One has everything in memory. The other forgets, restarts, and is first allowed too little. */
class Pair {
  readonly warm = new Replica();
  readonly cold = new Replica(tiny);
  refusalCount = 0;
  readonly #rng: SeededRng;

  constructor(rng: SeededRng) {
    this.#rng = rng;
  }

  fill(line: CommandLine): void {
    this.cold.isLoadingAtOnce = true;
    for (const filling of fillingsOf(line)) {
      expect(this.cold.apply(filling)).toEqual({ ...this.warm.apply(filling), reply: "_\r\n" });
    }
  }

  apply(line: CommandLine): void {
    const shown = line.join(" ").slice(0, 1_000);
    const expected = this.warm.apply(line);
    const bounds = (["records", "steps", "steps"] as const)
      .filter((unit) => expected[unit] > 0)
      .map((unit) => ({ [unit]: this.#rng.below(expected[unit]) }));
    for (const bound of bounds) {
      this.#disturb(line);
      const applied = this.cold.apply(line, bound);
      if (applied.reply !== refusal) {
        // Lua's own steps have another bound, and are added when it has ended.
        expect([line[0], bound]).toEqual([
          expect.stringMatching(/^EVAL|^FCALL/),
          { steps: expect.any(Number) },
        ]);
        expect(applied, shown).toEqual(expected);
        return;
      }
      this.refusalCount++;
    }
    this.#disturb(line);
    // What is refused anyway has no counts that would be just enough.
    const enough = expected.reply === refusal || expected.records === 0 ? undefined : expected;
    expect(this.cold.apply(line, enough), shown).toEqual(expected);
  }

  #disturb(line: CommandLine): void {
    const { cold } = this;
    const choice = this.#rng.below(16);
    if (choice < 2) {
      cold.disk.attempt(() => cold.disk.store.compactStep());
      cold.disk.checkpoint();
    }
    if (choice === 0) {
      cold.disk.reopen();
    } else if (choice < 6) {
      cold.disk.store.writeBack();
      cold.disk.checkpoint();
      cold.disk.store.trim(0);
    }
    if (this.#rng.below(4) === 0) {
      cold.tryOut(line);
    }
    cold.isLoadingAtOnce = this.#rng.below(4) > 0;
  }
}

it("has a template for every command", () => {
  expect(new Set(templates.map(({ name }) => name))).toEqual(new Set(loggedCommands.keys()));
});

const groupOf = ({ name }: Template): string | undefined => loggedCommands.get(name)?.group;

/** The stores grow with each command and are hashed often, so a large group takes several pairs. */
const parts = [...new Set(templates.map(groupOf))].flatMap((name) => {
  const group = templates.filter((template) => groupOf(template) === name);
  const count = Math.ceil(group.length / templatesEachMax);
  return Array.from({ length: count }, (_, part) => {
    const tried = group.filter((_template, at) => at % count === part);
    return [name, part + 1, group, tried] as const;
  });
});

it.each(parts)(
  "members agree on commands of the group %s, part %i",
  (_name, _part, group, tried) => {
    const rng = new SeededRng(chosenSeed());
    const pair = new Pair(rng);
    const any = (from: readonly Template[]): CommandLine =>
      drawLine(from[rng.below(from.length)] as Template, rng);
    for (let round = 0; round < roundsEach; round++) {
      for (const template of tried) {
        const line = drawLine(template, rng);
        if (round === 0 || rng.below(3) === 0) {
          pair.fill(line);
        }
        pair.apply(round < 2 ? line : inScript([any(group), line, any(templates), any(group)]));
        if (rng.below(4) === 0) {
          expect(pair.cold.hash).toBe(pair.warm.hash);
          [pair.warm, pair.cold].forEach((replica) => replica.pass(9_000));
        }
      }
    }
    expect(pair.cold.hash).toBe(pair.warm.hash);
    expect(pair.refusalCount).toBeGreaterThan(0);
  },
  120_000,
);
