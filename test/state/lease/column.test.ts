import { expect, it } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import { Column } from "../../../src/state/lease/column.ts";
import { chosenSeed } from "../../support/seed.ts";

const wideNumbers = [256, 2 ** 16 - 1, 2 ** 16, 2 ** 32 - 1, 2 ** 32, 9e9, 0.5, -1];

it("holds what an array holds, whichever numbers make its pieces wider", () => {
  const rng = new SeededRng(chosenSeed());
  const column = new Column(5_000);
  const expected = new Array<number>(5_000).fill(0);
  for (let step = 0; step < 40_000; step++) {
    const isWide = rng.below(1_000) === 0;
    const value = isWide ? (wideNumbers[rng.below(wideNumbers.length)] as number) : rng.below(256);
    const row = rng.below(expected.length);
    const action = rng.below(4);
    if (action === 0) {
      column.remove(row);
      expected[row] = expected.at(-1) as number;
      expected.pop();
    } else if (action === 1) {
      column.set(row, value);
      expected[row] = value;
    } else {
      column.push(value);
      expected.push(value);
    }
  }
  expect(Array.from({ length: column.length }, (_, row) => column.get(row))).toEqual(expected);
});
