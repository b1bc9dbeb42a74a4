// Long reads of keys that were written together in another order, whose pairs therefore lie in all
// blocks at once: some of these in memory, some partly, some not.

import { expect, it } from "vitest";
import { noLease, SeededRng, utf8 } from "../../../../src/base/index.ts";
import { dataRecords } from "../../../../src/state/mvcc/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore } from "../support/cold-store.ts";

const seed = chosenSeed();
const [start, end] = [utf8("key"), utf8("kez")];

const nameOf = (number: number): string => `key${String(number).padStart(5, "0")}`;
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

function write(cold: ColdStore, values: Map<string, string>, rng: SeededRng, count: number): void {
  const numbers = Array.from({ length: count }, () => rng.below(4_000));
  cold.attempt(() =>
    cold.store.transact((txn) => {
      for (const number of numbers) {
        const value = `${cold.store.revision} ${rng.below(1_000_000)}`;
        txn.put(utf8(nameOf(number)), utf8(value), noLease);
        values.set(nameOf(number), value);
      }
    }),
  );
}

it(`finds each pair, whatever of history is in memory (SEED=${seed})`, () => {
  const rng = new SeededRng(seed);
  const cold = new ColdStore({
    memoryBudgetBytes: 500_000,
    blockSizeBytesTarget: 2_000,
    records: dataRecords,
  });
  const values = new Map<string, string>();
  for (let turn = 0; turn < 60; turn++) {
    write(cold, values, rng, rng.below(2) === 0 ? 1 + rng.below(5) : 500);
    if (turn % 3 === 0) {
      cold.checkpoint();
    }
    if (turn % 20 === 19) {
      cold.compactFully(cold.store.revision - rng.below(5));
    }
    for (let read = rng.below(30); read > 0; read--) {
      const name = nameOf(rng.below(4_000));
      const value = cold.attempt(() => cold.store.value(utf8(name)));
      expect(value && text(value)).toBe(values.get(name));
    }
    const isReverse = rng.below(2) === 0;
    const expected = [...values].toSorted(([a], [b]) => (a < b !== isReverse ? -1 : 1));
    const rows = cold.attempt(() => cold.store.rows(start, end, 10_000, isReverse));
    expect(rows.map(({ key, value }) => [text(key), text(value)])).toEqual(expected);
    const shown = cold.attempt(() => {
      const list: string[][] = [];
      cold.store.visit?.(start, end, 10_000, isReverse, true, (key, ks, ke, value, vs, ve) =>
        list.push([text(key.subarray(ks, ke)), text(value.subarray(vs, ve))]),
      );
      return list;
    });
    expect(shown).toEqual(expected);
  }
});
