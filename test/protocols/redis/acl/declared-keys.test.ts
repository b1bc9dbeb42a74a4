// Whatever a command is given, it uses no key but those to which its caller needs permission.

import { afterAll, expect, it, vi } from "vitest";
import { equalBytes, SeededRng } from "../../../../src/base/index.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import {
  everything,
  rangeOfKey,
  rangesOf,
} from "../../../../src/protocols/redis/commands/permissions/roles.ts";
import { databasesMax, KeySpace } from "../../../../src/state/keyspace/index.ts";
import { nameOfHead } from "../../../../src/state/keyspace/records.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { CommandWorld } from "../support/command-world.ts";
import { answerHere, drawSequence } from "../compare/compare.ts";

/** Of the record of a key (keyspace/records.ts). */
const headPrefix = 1;

let checked = 0;
afterAll(() => expect(checked).toBeGreaterThan(2_000));

it.each([0, 1, 2, 3, 4])("uses only keys that are checked, part %i", (part) => {
  const seed = chosenSeed() + part;
  const rng = new SeededRng(seed);
  for (let sequence = 0; sequence < 50; sequence++) {
    const world = new CommandWorld();
    const heads: Uint8Array[] = [];
    const transact = world.store.transact.bind(world.store);
    // In a transaction even reads look at the record of each key in one way.
    vi.spyOn(world.store, "transact").mockImplementation((run) =>
      transact((inner) => {
        const presence = inner.presence.bind(inner);
        const spy = vi.spyOn(inner, "presence").mockImplementation((key) => {
          heads.push(key.slice());
          return presence(key);
        });
        try {
          return (run as (transaction: typeof inner) => unknown)(inner);
        } finally {
          spy.mockRestore();
        }
      }),
    );
    for (const line of drawSequence(rng)) {
      heads.length = 0;
      world.together(() => answerHere(world, line, 2));
      const [name = "", ...words] = line;
      const command = commands.get(name.toLowerCase());
      const args = words.map((word) => Buffer.from(word, "latin1"));
      // The calls of a script are checked one by one (users.test.ts).
      const isPlain = command !== undefined && command.group !== "scripting";
      const ranges = isPlain ? rangesOf(command, 0, args) : [everything];
      const keySpace = new KeySpace(world.store);
      for (const head of ranges.includes(everything) ? [] : heads) {
        const index = head[0] === headPrefix ? keySpace.indexOf(head) : undefined;
        if (index !== undefined && index < databasesMax) {
          const { key } = rangeOfKey(index, nameOfHead(head));
          const isChecked = ranges.some((range) => equalBytes(range.key, key));
          expect(isChecked, `seed ${seed}: ${line.join(" ")}`).toBe(true);
          checked++;
        }
      }
    }
  }
});
