// What the cache keeps while a few keys change all the time and nobody compacts.

import { expect, it } from "vitest";
import { noLease, type Revision, utf8 } from "../../../../src/base/index.ts";
import { ColdStore } from "../support/cold-store.ts";

const memoryBudgetBytes = 4_000_000;
const value = new Uint8Array(1_000);

/** Three times the budget; more revisions than are counted at a time. */
function churn(cold: ColdStore, write: (turn: number) => void = () => {}): void {
  for (let turn = 1; turn <= 12_000; turn++) {
    cold.put(`busy/${turn % 20}`, value);
    write(turn);
    if (turn % 50 === 0) {
      cold.checkpoint();
    }
  }
}

function blocksLoadedFor(cold: ColdStore, keys: readonly Uint8Array[]): number {
  return cold.loadsOf(() => keys.forEach((key) => expect(cold.store.get(key)).toBeDefined())).block;
}

it("keeps recent history, and reads older versions from the disk", () => {
  const cold = new ColdStore({ memoryBudgetBytes });
  churn(cold, (turn) => turn % 3 === 0 && cold.delete(`busy/${turn % 20}`));
  expect(cold.store.memoryBytes).toBeLessThan(memoryBudgetBytes / 4);
  const { revision } = cold.store;
  const loadedSince = (count: number): number =>
    cold.loadsOf(() => {
      const from = (revision - count + 1) as Revision;
      expect(cold.store.events(from, revision, count)).toHaveLength(count);
    }).block;
  expect(loadedSince(400)).toBe(0);
  expect(loadedSince(2_000)).toBeGreaterThan(0);
});

it("keeps pairs that exist, though nobody has read them", () => {
  const cold = new ColdStore({ memoryBudgetBytes });
  const keys: Uint8Array[] = [];
  churn(cold, (turn) => {
    if (turn % 100 === 0) {
      cold.put(`quiet/${turn}`, value);
      keys.push(utf8(`quiet/${turn}`));
    }
  });
  expect(blocksLoadedFor(cold, keys)).toBe(0);
});

it.each([2, 256, 10_001])("keeps the last pair of a transaction with %i", (count) => {
  const cold = new ColdStore({ memoryBudgetBytes });
  const keys = Array.from({ length: count }, (_, i) => utf8(`${i}`));
  const putAll = (some: readonly Uint8Array[]) =>
    cold.store.transact((txn) => some.forEach((key) => txn.put(key, key, noLease)));
  putAll(keys);
  // So that the new pairs lie in other blocks.
  cold.put("busy/0", new Uint8Array(10_000));
  putAll(keys.slice(1));
  churn(cold);
  expect(blocksLoadedFor(cold, keys.slice(0, 1))).toBe(0);
});

it("drops pairs that are replaced long after they were written", () => {
  const cold = new ColdStore({ memoryBudgetBytes });
  churn(cold, (turn) =>
    turn <= 1_500 ? cold.put(`once/${turn}`, value) : cold.delete(`once/${turn - 1_500}`),
  );
  expect(cold.store.memoryBytes).toBeLessThan(memoryBudgetBytes / 3);
});
