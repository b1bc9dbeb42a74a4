// Offsets within a page have 24 bits, which is space for one of the longest keys and not for two.

import { beforeAll, describe, expect, it } from "vitest";
import { noLease, SeededRng, storedKeyBytesMax } from "../../../../src/base/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore } from "../support/cold-store.ts";

/** Long and short ones in turns. The data types add some bytes to what they are given. */
const keysOf = (longBytes: number): Uint8Array[] =>
  [0, 1, 2, 3, 4].map((at) => new Uint8Array(at % 2 === 0 ? longBytes : 3).fill(1 + at));

function put(cold: ColdStore, key: Uint8Array): void {
  cold.attempt(() => cold.store.transact((txn) => txn.put(key, Uint8Array.of(1), noLease)));
}

function versionsOf(cold: ColdStore, keys: readonly Uint8Array[]): number[] {
  return keys.map((key) => cold.attempt(() => cold.store.meta(key))?.version ?? 0);
}

it("keeps a key beside one of 9 MB whose entry has grown", () => {
  const cold = new ColdStore();
  const [long, short] = keysOf(9_000_000) as [Uint8Array, Uint8Array];
  for (let count = 0; count < 18; count++) {
    put(cold, long);
  }
  put(cold, short);
  expect(versionsOf(cold, [long, short])).toEqual([18, 1]);
});

it("loads few more long keys than a listing has space for", () => {
  const cold = new ColdStore();
  const keys = Array.from({ length: 50 }, (_, at) => new Uint8Array(20_000).fill(1 + at));
  keys.forEach((key) => put(cold, key));
  cold.store.writeBack();
  cold.checkpoint();
  cold.reopen();
  const list = () => cold.store.keys(Uint8Array.of(0), Uint8Array.of(99), 50, false, 90_000);
  expect(cold.loadsOf(list).page).toBeLessThan(8);
  expect(list().map(([first]) => first)).toEqual([1, 2, 3, 4, 5]);
});

describe("the longest keys last through writes, rollbacks, compactions and restarts", () => {
  const rng = new SeededRng(chosenSeed());
  let cold: ColdStore;
  let keys: Uint8Array[];
  let versions: number[];

  beforeAll(() => {
    cold = new ColdStore();
    keys = keysOf(storedKeyBytesMax + 64);
    versions = keys.map(() => 0);
  });

  function step(): void {
    const at = rng.below(keys.length);
    const key = keys[at] as Uint8Array;
    if (rng.below(4) === 0) {
      const failing = () =>
        cold.store.transact((txn) => {
          txn.put(key, Uint8Array.of(1), noLease);
          throw new Error("taken back");
        });
      expect(() => cold.attempt(failing)).toThrow("taken back");
    } else if (versions[at] !== 0 && rng.below(2) === 0) {
      cold.attempt(() => cold.store.transact((txn) => txn.delete(key, false)));
      cold.compactFully(cold.store.revision);
      versions[at] = 0;
    } else {
      put(cold, key);
      (versions[at] as number)++;
    }
  }

  it.each([1, 2, 3, 4])("round %i", () => {
    for (let count = 0; count < 4; count++) {
      step();
    }
    cold.checkpoint();
    cold.reopen();
    expect(versionsOf(cold, keys)).toEqual(versions);
  });
});
