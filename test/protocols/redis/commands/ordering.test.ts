import { expect, it } from "vitest";
import { finish, SeededRng } from "../../../../src/base/index.ts";
import { orderOf } from "../../../../src/protocols/redis/commands/collections/merge-sort.ts";
import { chosenSeed } from "../../../support/seed.ts";

const seed = chosenSeed();

it.each([0, 1, 4_096, 4_097, 70_001])(`orders %d as a stable sort does (SEED=${seed})`, (count) => {
  const rng = new SeededRng(seed);
  for (const valueOf of [() => rng.below(50), () => rng.below(1e9), (at: number) => -at]) {
    const values = Array.from({ length: count }, (_, at) => valueOf(at));
    const compare = (a: number, b: number) => (values[a] as number) - (values[b] as number);
    const expected = values.map((_, at) => at).sort(compare);
    for (const limit of [0, 1, 10, 5_000, undefined]) {
      expect(finish(orderOf(count, compare, limit)).join()).toBe(expected.slice(0, limit).join());
    }
  }
});

it("pauses after a bounded number of comparisons, and makes few for a small limit", () => {
  const rng = new SeededRng(seed);
  const values = Array.from({ length: 300_000 }, () => rng.below(1e9));
  const comparisons = (limit?: number): number[] => {
    let count = 0;
    const compare = (a: number, b: number): number => {
      count++;
      return (values[a] as number) - (values[b] as number);
    };
    return Array.from(orderOf(values.length, compare, limit), () => {
      const made = count;
      count = 0;
      return made;
    });
  };
  expect(Math.max(...comparisons()), `SEED=${seed}`).toBeLessThan(60_000);
  const total = comparisons(10).reduce((sum, count) => sum + count);
  expect(total, `SEED=${seed}`).toBeLessThan(2 * values.length);
});
