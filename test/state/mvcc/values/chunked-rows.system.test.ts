// Ranges of a pinned revision that are far larger than the caches.

import { expect, it } from "vitest";
import { fromUtf8, noLease, totalLength, utf8 } from "../../../../src/base/index.ts";
import { dataRecords } from "../../../../src/state/mvcc/index.ts";
import { ColdStore } from "../support/cold-store.ts";

/** Keys are written in another order than theirs. */
function coldStore(keyCount: number, valueBytes: number): ColdStore {
  const cold = new ColdStore({ records: dataRecords });
  for (let first = 0; first < keyCount; first += 100) {
    cold.attempt(() =>
      cold.store.transact((txn) => {
        for (let at = first; at < first + 100; at++) {
          const key = keyOf((at * 7919) % keyCount);
          txn.put(utf8(key), utf8(key.padEnd(valueBytes, ".")), noLease);
        }
      }),
    );
    cold.checkpoint();
  }
  return reopened(cold, 300_000);
}

function reopened(cold: ColdStore, memoryBudgetBytes: number): ColdStore {
  do {
    cold.store.writeBack();
    cold.checkpoint();
  } while (!cold.store.isWrittenBack);
  return new ColdStore({ ...cold.config, memoryBudgetBytes }, cold.engine);
}

function keyOf(number: number): string {
  return `key${String(number).padStart(6, "0")}`;
}

/** The beginnings of the values, and how many of them the longest step has shown. */
function visitAll(
  cold: ColdStore,
  isReverse: boolean,
  onSource?: (bytes: Uint8Array) => void,
): { shown: string[]; atOnce: number } {
  const pinned = cold.store.pin();
  const [start, end] = [utf8("a"), utf8("z")];
  const query = { start, end, limit: Number.MAX_SAFE_INTEGER, isReverse, wantsValues: true };
  const shown: string[] = [];
  let atOnce = 0;
  const steps = pinned.visitInSteps(query, (_key, _start, _end, value, from) => {
    shown.push(fromUtf8(value.subarray(from, from + 9)));
    onSource?.(value);
  });
  for (const step of steps) {
    const { length } = shown;
    cold.attempt(() => step?.(pinned));
    cold.store.trim();
    atOnce = Math.max(atOnce, shown.length - length);
  }
  return { shown, atOnce };
}

it("reads each block of history about once, though the keys come in another order", () => {
  const cold = coldStore(20_000, 100);
  const blockCount = (20_000 * 150) / cold.config.blockSizeBytesTarget;
  const before = cold.loads.block;
  const { shown, atOnce } = visitAll(cold, false);
  expect(shown).toEqual(Array.from({ length: 20_000 }, (_, at) => keyOf(at)));
  expect(cold.loads.block - before).toBeGreaterThan(blockCount / 2);
  expect(cold.loads.block - before).toBeLessThan(blockCount * 1.2);
  expect(atOnce).toBeLessThanOrEqual(4_096);
});

it.each([false, true])("takes large values in several batches (backwards: %s)", (isReverse) => {
  const { shown, atOnce } = visitAll(coldStore(300, 300_000), isReverse);
  const keys = Array.from({ length: 300 }, (_, at) => keyOf(at));
  expect(shown).toEqual(isReverse ? keys.toReversed() : keys);
  expect(atOnce).toBeLessThan(10);
});

it("copies pairs where their blocks would take too much memory", () => {
  const cold = new ColdStore({ records: dataRecords, blockSizeBytesTarget: 1_000_000 });
  const filling = new Uint8Array(900_000);
  for (let at = 0; at < 100; at++) {
    cold.put(keyOf(99 - at), keyOf(99 - at));
    cold.put("~outside", filling);
  }
  const blocks = new Set<Uint8Array>();
  const { shown } = visitAll(reopened(cold, 1 << 28), false, (bytes) => blocks.add(bytes));
  expect(shown).toEqual(Array.from({ length: 100 }, (_, at) => keyOf(at)));
  expect(totalLength([...blocks])).toBeLessThan(70_000_000);
});
