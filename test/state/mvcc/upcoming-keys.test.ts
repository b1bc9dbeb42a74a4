// Keys are searched for ahead of their puts, and pages split, merge, go or are evicted in between.

import { expect, it } from "vitest";
import { fromUtf8, noLease, SeededRng, utf8 } from "../../../src/base/index.ts";
import { chosenSeed } from "../../support/seed.ts";
import { checkDirectory } from "./support/check-records.ts";
import { ColdStore } from "./support/cold-store.ts";

const seed = chosenSeed();

it.each([4_000, 1_000_000])(`puts each key in its place, %i bytes (SEED=${seed})`, (budget) => {
  const rng = new SeededRng(seed);
  const cold = new ColdStore({
    memoryBudgetBytes: budget,
    pageSizeBytesMax: 600,
    groupPagesMax: 4,
  });
  const versions = new Map<string, number>();
  // Some are prefixes of others, and many differ only behind the bytes that a slot has.
  const draw = (): string =>
    `k${rng.below(40)}/a-long-part/${rng.below(12)}`.slice(0, 2 + rng.below(60));
  const disturb = (): void => {
    const prefix = `k${rng.below(10)}`;
    for (const name of [...versions.keys()].filter((each) => each.startsWith(prefix))) {
      cold.delete(name);
      versions.delete(name);
    }
    cold.compactFully(cold.put("other", "").revision);
  };
  for (let turn = 0; turn < 300; turn++) {
    const keys = Array.from({ length: 32 }, () => utf8(draw()));
    cold.store.expectPuts(keys);
    for (const key of keys.filter(() => rng.below(8) > 0)) {
      if (rng.below(40) === 0) {
        disturb();
      }
      const before = versions.get(fromUtf8(key));
      const { value } = cold.attempt(() =>
        cold.store.transact((txn) => txn.put(key, key, noLease)),
      );
      expect(value?.version).toBe(before);
      versions.set(fromUtf8(key), (before ?? 0) + 1);
    }
  }
  cold.checkpoint();
  checkDirectory(cold.engine, cold.config.records);
  cold.reopen();
  const stored = cold.attempt(() => cold.store.keys(utf8("k"), utf8("l"), 10_000, false));
  expect(stored.map(fromUtf8)).toEqual([...versions.keys()].sort());
});
