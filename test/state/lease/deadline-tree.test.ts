import { expect, it } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import { DeadlineTree } from "../../../src/state/lease/deadline-tree.ts";
import { chosenSeed } from "../../support/seed.ts";

// Around the numbers of rows at which a level gets another entry.
it.each([0, 16, 256, 4_096, 65_536])("gives the deadlines of some %d rows in order", (rows) => {
  const rng = new SeededRng(chosenSeed());
  const tree = new DeadlineTree(rows);
  const expected = new Array<number>(rows).fill(0);
  for (let step = 0; step < 5_000; step++) {
    const nearEnd = Math.max(0, expected.length - 1 - rng.below(40));
    const row = rng.below(2) === 0 ? nearEnd : rng.below(expected.length + 1);
    const action = rng.below(8);
    if (row >= expected.length || (action < 2 && expected.length < rows + 20)) {
      tree.addRow();
      expected.push(0);
    } else if (action < 4 && expected.length > rows - 20) {
      tree.removeRow(row);
      expected[row] = expected.at(-1) as number;
      expected.pop();
    } else if (action === 4) {
      tree.clear(row);
      expected[row] = 0;
    } else {
      expected[row] = 1 + rng.below(100_000) * 2 ** rng.below(20);
      tree.set(row, expected[row]);
    }
  }
  expect(expected.map((_, row) => tree.dueMs(row))).toEqual(expected);
  for (const dueMs of expected.filter((value) => value > 0).sort((a, b) => a - b)) {
    expect(tree.due(dueMs - 1)).toBe(-1);
    const row = tree.due(dueMs);
    expect(expected[row]).toBe(dueMs);
    tree.clear(row);
    expected[row] = 0;
  }
  expect(tree.due(Number.POSITIVE_INFINITY)).toBe(-1);
});

it("never rounds a deadline down", () => {
  const tree = new DeadlineTree(1);
  tree.set(0, 1_000.25);
  expect([tree.due(1_000.2), tree.due(1_001)]).toEqual([-1, 0]);
});
