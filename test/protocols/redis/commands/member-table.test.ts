import { expect, it } from "vitest";
import { fromUtf8, SeededRng, utf8 } from "../../../../src/base/index.ts";
import { MemberTable } from "../../../../src/protocols/redis/commands/sorted-sets/member-table.ts";
import { chosenSeed } from "../../../support/seed.ts";

it("finds each member once, also while its table grows", () => {
  const rng = new SeededRng(chosenSeed());
  const found = new MemberTable();
  const counts = new Map<string, number>();
  for (let turn = 1; turn < 20_000; turn++) {
    const name = `m${rng.below(turn)}`;
    const bytes = utf8(name);
    expect(found.indexOf(bytes, 0, bytes.length) >= 0).toBe(counts.has(name));
    found.add(bytes, 0, bytes.length, 1, (sum, score) => sum + score);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const { names, scores } = found.members;
  expect(scores.map((score, at) => [fromUtf8(names.at(at)), score])).toEqual([...counts]);
});
