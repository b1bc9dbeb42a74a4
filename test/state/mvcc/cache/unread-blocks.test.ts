// What the cache keeps of pairs that exist, if there are many and few are read.

import { expect, it } from "vitest";
import { type Revision, utf8 } from "../../../../src/base/index.ts";
import { ColdStore } from "../support/cold-store.ts";

const memoryBudgetBytes = 4_000_000;
const value = new Uint8Array(1_000);
const keyOf = (number: number): string => `key/${String(number).padStart(5, "0")}`;

function fill(cold: ColdStore, from: number, to: number): void {
  for (let number = from; number < to; number++) {
    cold.put(keyOf(number), value);
    if (number % 50 === 49) {
      cold.checkpoint();
    }
  }
}

function blocksLoadedFor(cold: ColdStore, from: number, to: number): number {
  return cold.loadsOf(() => {
    for (let number = from; number < to; number++) {
      expect(cold.store.get(utf8(keyOf(number)))).toBeDefined();
    }
  }).block;
}

it("keeps the newest of them in three eighths of the budget, and all that have been read", () => {
  const cold = new ColdStore({ memoryBudgetBytes, unreadBytesMin: 0 });
  fill(cold, 0, 500);
  expect(blocksLoadedFor(cold, 200, 300)).toBe(0);
  fill(cold, 500, 2_500);
  expect(cold.store.memoryBytes).toBeLessThan(memoryBudgetBytes / 2);
  expect(blocksLoadedFor(cold, 200, 300)).toBe(0);
  expect(blocksLoadedFor(cold, 1_400, 2_500)).toBe(0);
  expect(blocksLoadedFor(cold, 0, 1_400)).toBeGreaterThan(0);
  cold.checkpoint();
  expect(blocksLoadedFor(cold, 0, 2_500)).toBe(0);
});

it("keeps them all below the least share", () => {
  const cold = new ColdStore({ memoryBudgetBytes, unreadBytesMin: memoryBudgetBytes });
  fill(cold, 0, 2_500);
  expect(blocksLoadedFor(cold, 0, 2_500)).toBe(0);
});

it("keeps no more after history was read in order, but for a read that waits", () => {
  const cold = new ColdStore({ memoryBudgetBytes, unreadBytesMin: 0 });
  fill(cold, 0, 2_500);
  const { revision } = cold.store;
  const scan = (): number =>
    cold.loadsOf(() => {
      expect(cold.store.events(2 as Revision, revision, 2_500)).toHaveLength(2_500);
    }).block;
  expect(scan()).toBeGreaterThan(0);
  cold.store.trim(2 * memoryBudgetBytes);
  expect(scan()).toBe(0);
  cold.store.trim();
  expect(cold.store.memoryBytes).toBeLessThan(memoryBudgetBytes / 2);
});
