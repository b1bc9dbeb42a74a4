import { expect, it } from "vitest";
import { compareBytes, SeededRng } from "../../../../src/base/index.ts";
import { FirstKeys } from "../../../../src/state/mvcc/tree/first-keys.ts";
import { chosenSeed } from "../../../support/seed.ts";

// Zeros are what the heads of short keys are padded with.
it.each([2, 8, 40])("finds where a key belongs where one byte in %i is not zero", (period) => {
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const randomByte = (): number => (rng.below(period) === 0 ? 1 + 127 * rng.below(3) : 0);
  for (let round = 0; round < 300; round++) {
    const lengthMin = rng.below(12);
    const randomKey = (): Uint8Array => new Uint8Array(lengthMin + rng.below(24)).map(randomByte);
    const keys = Array.from({ length: 1 + rng.below(60) }, randomKey)
      .sort(compareBytes)
      .filter((key, at, all) => at === 0 || compareBytes(all[at - 1] as Uint8Array, key) < 0);
    const firstKeys = new FirstKeys(keys.map((firstKey) => ({ firstKey })));
    const searched = keys.flatMap((key) => [
      key,
      key.subarray(0, rng.below(key.length + 1)),
      Uint8Array.of(...key, randomByte()),
      randomKey(),
    ]);
    const expected = searched.map((key) =>
      keys.findLastIndex((firstKey, at) => at === 0 || compareBytes(firstKey, key) <= 0),
    );
    const found = searched.map((key) => firstKeys.find(key));
    expect(found, `seed ${seed}`).toEqual(expected);
  }
});
