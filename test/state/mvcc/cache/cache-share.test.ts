// Which records stay in memory when not all of them fit.

import { expect, test } from "vitest";
import { SeededRng, utf8 } from "../../../../src/base/index.ts";
import { dataRecords } from "../../../../src/state/mvcc/index.ts";
import { ColdStore } from "../support/cold-store.ts";

const keyCount = 10_000;
const name = (n: number): string => `key ${n}`;

test("blocks that nobody reads leave their memory to pages", () => {
  // All pages take some 0.8 MB.
  const cold = new ColdStore({ memoryBudgetBytes: 900_000, records: dataRecords });
  const rng = new SeededRng(7);
  const value = new Uint8Array(100);
  const put = (): void => {
    cold.put(name(rng.below(keyCount)), value);
    cold.store.trim();
    if (cold.store.pendingBytes > 100_000) {
      cold.checkpoint();
    }
  };
  for (let n = 0; n < keyCount; n++) {
    cold.put(name(n), value);
  }
  cold.checkpoint();
  cold.reopen();
  Array.from({ length: 10_000 }, put);
  const loads = cold.loadsOf(() => Array.from({ length: 3_000 }, put));
  expect(loads.page).toBeLessThan(30);
  // Whoever reads values gets his part of them.
  const read = (): void => {
    cold.attempt(() => cold.store.value(utf8(name(rng.below(200)))));
    cold.store.trim();
  };
  Array.from({ length: 10_000 }, read);
  expect(cold.loadsOf(() => Array.from({ length: 1_000 }, read)).block).toBeLessThan(30);
});
