// Members differ in what they have in memory, and each decides by itself that a command is too much
// work. They must all decide alike, and a command must be able to end at any point: if it stopped
// a member there, it would stop all of them, and again at each start.

import { expect, it } from "vitest";
import { release02Level, release03Level, SeededRng } from "../../../../src/base/index.ts";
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
const tiny = { pageBytesMax: 512 };

/**
 * One has everything in memory. Another forgets, restarts, and is first allowed too little. The
 * third has the store of release 0.2, and migrates it bit by bit.
 */
class Members {
  readonly warm = new Replica();
  readonly cold = new Replica(tiny);
  readonly migrating = new Replica({}, release02Level);
  refusalCount = 0;
  readonly #rng: SeededRng;

  constructor(rng: SeededRng) {
    this.#rng = rng;
    this.migrating.disk.level.value = release03Level;
    this.migrating.isLoadingAtOnce = true;
  }

  fill(line: CommandLine): void {
    this.cold.isLoadingAtOnce = true;
    for (const filling of fillingsOf(line)) {
      this.migrating.apply(filling);
      expect(this.cold.apply(filling)).toEqual({ ...this.warm.apply(filling), reply: "_\r\n" });
    }
  }

  apply(line: CommandLine): void {
    const shown = line.join(" ").slice(0, 1_000);
    const expected = this.warm.apply(line);
    expect(this.migrating.apply(line), shown).toEqual(expected);
    if (this.#rng.below(8) === 0) {
      this.copyStep();
    }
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

  copyStep(): boolean {
    const { disk } = this.migrating;
    if (this.#rng.below(8) === 0) {
      disk.checkpoint();
      disk.reopen();
    }
    return disk.attempt(() => disk.store.copyStep());
  }

  #disturb(line: CommandLine): void {
    const { cold } = this;
    const choice = this.#rng.below(16);
    if (choice < 2) {
      cold.disk.attempt(() => cold.disk.stores.compactStep());
    }
    if (choice < 6) {
      cold.disk.checkpoint();
      cold.disk.forget();
    }
    if (choice === 0) {
      cold.disk.reopen();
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

/** The stores grow with each command and are hashed often, so a large group takes several parts. */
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
    const members = new Members(rng);
    const any = (from: readonly Template[]): CommandLine =>
      drawLine(from[rng.below(from.length)] as Template, rng);
    for (let round = 0; round < roundsEach; round++) {
      for (const template of tried) {
        const line = drawLine(template, rng);
        if (round === 0 || rng.below(3) === 0) {
          members.fill(line);
        }
        members.apply(round < 2 ? line : inScript([any(group), line, any(templates), any(group)]));
        if (rng.below(4) === 0) {
          expect(members.cold.hash).toBe(members.warm.hash);
          [members.warm, members.cold, members.migrating].forEach((replica) => replica.pass(9_000));
        }
      }
    }
    expect(members.cold.hash).toBe(members.warm.hash);
    while (members.copyStep());
    expect(members.migrating.hash).toBe(members.warm.hash);
    expect(members.refusalCount).toBeGreaterThan(0);
  },
  120_000,
);
