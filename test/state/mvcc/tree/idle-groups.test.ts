// The directory of a store that is far larger than its budget.

import { expect, test } from "vitest";
import { must, utf8 } from "../../../../src/base/index.ts";
import { decodeGroupHeader } from "../../../../src/state/mvcc/tree/directory.ts";
import { parseRecordKey } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import { ColdStore } from "../support/cold-store.ts";

const name = (n: number): string => `key/${String(n).padStart(6, "0")}`;

/** `between` is called now and then while the keys are put. */
function fill(count: number, between: (cold: ColdStore) => void = () => {}): ColdStore {
  const cold = new ColdStore({
    memoryBudgetBytes: 500_000,
    pageSizeBytesMax: 1_000,
    groupPagesMax: 8,
    redoSizeBytesMax: 0,
  });
  for (let n = 0; n < count; n++) {
    cold.put(name(n), "value");
    if (n % 100 === 99) {
      cold.checkpoint();
      between(cold);
    }
  }
  return cold;
}

const read = (cold: ColdStore, n: number) => cold.loadsOf(() => cold.store.get(utf8(name(n))));

test("references that nobody uses leave their memory to pages", () => {
  const count = 40_000;
  const cold = fill(count);
  // All references would take more than the budget.
  for (let n = count - 2_500; n < count; n += 100) {
    expect(read(cold, n).page, name(n)).toBe(0);
  }
});

test("they go long before they fill the budget", () => {
  expect(read(fill(15_000), 1_000).group).toBeGreaterThan(0);
});

test("those that are used stay", () => {
  const key = utf8(name(1_000));
  const loaded: number[] = [];
  fill(15_000, (cold) => {
    const count = () => cold.store.count(utf8(name(0)), key);
    loaded.push(cold.loadsOf(count).group);
  });
  expect(new Set(loaded)).toEqual(new Set([0]));
});

test("a header does not keep its record in memory", () => {
  const { engine } = fill(1_000);
  const rows = engine.scan(Uint8Array.of(0), Uint8Array.of(0xff));
  const [, record] = must(rows.findLast(([key]) => parseRecordKey(key).kind === "group"));
  expect(decodeGroupHeader(0, 0, record).firstKey.buffer).not.toBe(record.buffer);
});
