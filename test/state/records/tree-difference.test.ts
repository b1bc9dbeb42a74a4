// The keys in which two pins differ.

import { expect, it } from "vitest";
import { compareBytes, fromUtf8, SeededRng, utf8 } from "../../../src/base/index.ts";
import type { PinnedReader } from "../../../src/state/records/contract.ts";
import { RecordStore } from "../../../src/state/records/index.ts";
import { chosenSeed } from "../../support/seed.ts";

const keyOf = (number: number): string => `k${String(number).padStart(6, "0")}`;

function compare(newer: PinnedReader, older: PinnedReader, start = "a", end = "z") {
  const keys: string[] = [];
  let stepCount = 0;
  for (let from = utf8(start); compareBytes(from, utf8(end)) < 0; stepCount++) {
    const found = newer.firstDifference?.(older, from, utf8(end));
    keys.push(...(found?.keys ?? []).map((key) => fromUtf8(key)));
    from = found?.end as Uint8Array;
  }
  return { keys: keys.sort(), stepCount };
}

it("finds each key that was written or deleted, while the tree grows and shrinks", () => {
  const rng = new SeededRng(chosenSeed());
  const store = new RecordStore({ pageBytesMax: 256 });
  let [older, had] = [store.pin(), new Set<string>()];
  for (let round = 0; round < 300; round++) {
    const [has, touched] = [new Set(had), new Set<string>()];
    for (let runs = rng.below(4); runs > 0; runs--) {
      const [first, isPut] = [rng.below(2_000), rng.below(2) === 0];
      const count = [1, 10, 300, 2_000][rng.below(4)] as number;
      const keys = Array.from({ length: count }, (_, at) => keyOf((first + at) % 2_000));
      store.transact((transaction) => {
        for (const key of keys) {
          touched.add(key);
          has[isPut ? "add" : "delete"](key);
          if (isPut) {
            transaction.put(utf8(key), utf8("value"));
          } else {
            transaction.delete(utf8(key));
          }
        }
      });
    }
    const newer = store.pin();
    const expected = [...touched.intersection(has.union(had))].sort();
    expect(compare(newer, older).keys).toEqual(expected);
    const [start, end] = [keyOf(500), keyOf(1_234)];
    const within = expected.filter((key) => key >= start && key < end);
    expect(compare(newer, older, start, end).keys).toEqual(within);
    older.release();
    [older, had] = [newer, has];
  }
});

it("skips what both have, and compares with no pin of another store", () => {
  const store = new RecordStore();
  store.transact((transaction) => {
    for (let number = 0; number < 200_000; number++) {
      transaction.put(utf8(keyOf(number)), new Uint8Array(100));
    }
  });
  const older = store.pin();
  store.transact((transaction) => transaction.delete(utf8(keyOf(77_777))));
  const { keys, stepCount } = compare(store.pin(), older);
  expect(keys).toEqual([keyOf(77_777)]);
  expect(stepCount).toBeLessThan(300);
  expect(older.firstDifference?.(new RecordStore().pin(), utf8("a"), utf8("z"))).toBeUndefined();
});
