// What values of some kilobytes cost in blocks and memory.

import { expect, it } from "vitest";
import { noLease, utf8 } from "../../../../src/base/index.ts";
import { ColdStore } from "../support/cold-store.ts";

const count = 210;
const valueOf = (at: number, bytes: number): string => `${at} `.padEnd(bytes, "v");

function write(cold: ColdStore, valueBytes: number, putsPerCheckpoint = count): void {
  for (let at = 1; at <= count; at++) {
    cold.put(`key ${at}`, valueOf(at, valueBytes));
    if (at % putsPerCheckpoint === 0) {
      cold.checkpoint();
    }
  }
}

/** Returns the number of blocks that it has loaded. */
function readBack(cold: ColdStore, valueBytes: number): number {
  let blocks = 0;
  for (let at = 1; at <= count; at++) {
    blocks += cold.loadsOf(() => {
      const value = cold.store.value(utf8(`key ${at}`));
      expect(new TextDecoder().decode(value)).toBe(valueOf(at, valueBytes));
    }).block;
  }
  return blocks;
}

it.each([
  [1_000, 7],
  [4_096, 7],
  [10_000, 3],
  [20_000, 1],
])("stores values of %i bytes in blocks of %i", (valueBytes, perBlock) => {
  const cold = new ColdStore();
  write(cold, valueBytes);
  // It takes the place of the tail, which a start loads.
  cold.put("last", new Uint8Array(40_000));
  cold.checkpoint();
  cold.reopen();
  const blocks = readBack(cold, valueBytes);
  expect(blocks).toBeGreaterThanOrEqual(count / perBlock);
  expect(blocks).toBeLessThanOrEqual(count / perBlock + 1);
});

it("gives each its own block where the pairs do not fit the memory", () => {
  const cold = new ColdStore({ memoryBudgetBytes: 1_000_000 });
  write(cold, 4_096);
  write(cold, 4_096);
  cold.reopen();
  expect(readBack(cold, 4_096)).toBeGreaterThanOrEqual(count - 1);
});

it.each([1, 3, count])("keeps little empty space with a checkpoint after %i puts", (puts) => {
  const cold = new ColdStore();
  write(cold, 4_096, puts);
  expect(cold.store.memoryBytes).toBeLessThan(1.25 * count * 4_096);
  expect(readBack(cold, 4_096)).toBe(0);
});

it("finds a pair that was read before its block was shrunk, and one after a rollback", () => {
  const cold = new ColdStore();
  const read = (key: string): string => new TextDecoder().decode(cold.store.value(utf8(key)));
  cold.put("a", valueOf(1, 9_000));
  expect(() =>
    cold.store.transact((txn) => {
      txn.put(utf8("b"), new Uint8Array(40_000), noLease);
      throw new Error("taken back");
    }),
  ).toThrow("taken back");
  cold.put("b", "small");
  expect(read("a")).toBe(valueOf(1, 9_000));
  cold.checkpoint();
  expect([read("a"), read("b")]).toEqual([valueOf(1, 9_000), "small"]);
});
