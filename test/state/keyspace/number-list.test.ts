import { expect, it } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import { NumberList } from "../../../src/state/keyspace/index.ts";
import { chosenSeed } from "../../support/seed.ts";

it("has the numbers of an array, across its pieces and after it was cut", () => {
  const rng = new SeededRng(chosenSeed());
  const list = new NumberList();
  const twin: number[] = [];
  const draw = (): number => [rng.below(100), rng.below(100) / 3, -0][rng.below(3)] as number;
  for (const length of [30_000, 8_192, 8_193, 0, 20_000]) {
    twin.length = Math.min(twin.length, length);
    list.truncate(twin.length);
    while (twin.length < length) {
      twin.push(draw());
      list.push(twin.at(-1) as number);
      const index = rng.below(twin.length);
      twin[index] = draw();
      list.set(index, twin[index]);
    }
    expect(Array.from({ length: list.length }, (_, index) => list.get(index))).toEqual(twin);
  }
});
