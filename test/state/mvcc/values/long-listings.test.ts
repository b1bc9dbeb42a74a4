// What a transaction lists must be in memory at once, so that is kept small.

import { expect, it, vi } from "vitest";
import { fromUtf8, noLease, utf8 } from "../../../../src/base/index.ts";
import { dataRecords } from "../../../../src/state/mvcc/index.ts";
import { MissingRecords } from "../../../../src/state/paging/index.ts";
import { ColdStore } from "../support/cold-store.ts";

const count = 200;
const range = [utf8("k"), utf8("l"), count] as const;
const keyOf = (number: number): string => `k${1_000 + number}`;
const valueOf = (number: number): string => String(number).padEnd(10_000);
const numbers = Array.from({ length: count }, (_, number) => number);

function coldStore(write: (cold: ColdStore, number: number) => void): ColdStore {
  const cold = new ColdStore({
    records: dataRecords,
    redoSizeBytesMax: 0,
    memoryBudgetBytes: 40_000,
    // Each long value has a block of its own, also while the store is small.
    blockSizeBytesTarget: 4_096,
  });
  numbers.forEach((number) => write(cold, number));
  cold.put("z", valueOf(0));
  cold.checkpoint();
  cold.reopen();
  return cold;
}

const putLong = (cold: ColdStore, number: number) => cold.put(keyOf(number), valueOf(number));

it.each([false, true])(
  "loads values beyond the read-ahead when they are used; reverse: %s",
  (isReverse) => {
    const cold = coldStore(putLong);
    const noteError = vi.fn<(error: unknown) => void>();
    const loads = cold.loadsOf(() => {
      const readAhead = { bytesLeft: 105_000, noteError };
      expect(cold.store.rows(...range, isReverse, readAhead)).toHaveLength(count);
      expect(cold.store.rows(...range, !isReverse, readAhead)).toHaveLength(count);
    });
    expect(loads.block).toBe(10);
    const { value } = cold.attempt(() =>
      cold.store.transact((transaction) => {
        const rows = transaction.rows(...range, isReverse, { bytesLeft: 105_000, noteError });
        rows.forEach(({ key }) => transaction.put(key, utf8("later"), noLease));
        return rows.map((row) => [fromUtf8(row.key), Number(fromUtf8(row.value))]);
      }),
    );
    expect(isReverse ? value.reverse() : value).toEqual(numbers.map((at) => [keyOf(at), at]));
    expect(noteError).toHaveBeenCalledWith(expect.any(MissingRecords));
  },
);

it("ends a list of keys with the first one beyond its bytes", () => {
  const cold = coldStore(putLong);
  const keys = cold.attempt(() => cold.store.keys(...range, false, 3 * keyOf(0).length));
  expect(keys.map(fromUtf8)).toEqual([0, 1, 2, 3].map(keyOf));
});

it("condenses blocks to what was read of them, however often they are loaded", () => {
  const cold = coldStore((into, number) => {
    into.put(`filler${number}`, new Uint8Array(7_000));
    into.put(keyOf(number), String(number));
    into.put(`other${number}`, String(number));
  });
  const { store } = cold;
  const read = (name: (number: number) => string) => () =>
    expect(
      numbers.map((at) => Number(fromUtf8(store.value(utf8(name(at))) as Uint8Array))),
    ).toEqual(numbers);
  const reads = [read(keyOf), read((number) => `other${number}`)];
  for (const each of reads) {
    cold.attempt(each);
    const wholeBytes = store.memoryBytes;
    store.condense();
    expect(store.memoryBytes).toBeLessThan(wholeBytes / 4);
  }
  expect(reads.map((each) => cold.loadsOf(each).block)).toEqual([0, 0]);
});
