// Compaction while clients go on writing.

import { expect, it } from "vitest";
import { ColdStore } from "./cold-store.ts";

const mebibyte = 1024 * 1024;

it("frees space although each compaction comes before the one before it is done", () => {
  const cold = new ColdStore();
  const value = new Uint8Array(1_000);
  for (let round = 0; round < 50; round++) {
    for (let key = 0; key < 100; key++) {
      cold.put(`key ${key}`, value);
    }
    cold.store.compact(cold.store.revision);
    stepUntilItWaits(cold);
    cold.checkpoint();
  }
  expect(cold.store.compactedVersions).toBeGreaterThan(4_000);
  cold.put("last", "");
  cold.compactFully(cold.store.revision);
  expect(cold.store.compactedVersions).toBeGreaterThan(4_890);
});

it("writes the pages that it waits for in step with the writes, and at once when these end", () => {
  const cold = new ColdStore({ memoryBudgetBytes: 256 * mebibyte });
  // Pages that were split are written at once, those that were only changed are not.
  for (let round = 0; round < 2; round++) {
    for (let key = 0; key < 30_000; key++) {
      cold.put(String(key).padEnd(400, "x"), "");
    }
    cold.checkpoint();
  }
  cold.store.compact(cold.store.revision);
  const checkpointBytes = (writtenBytes: number): number => {
    stepUntilItWaits(cold);
    cold.put("large", new Uint8Array(writtenBytes));
    const { sizeBytes } = cold.store.checkpoint();
    cold.store.checkpointDone();
    return sizeBytes - writtenBytes;
  };
  // The walk waits for its last block first.
  checkpointBytes(mebibyte);
  const busyBytes = checkpointBytes(mebibyte);
  expect(busyBytes).toBeGreaterThan(mebibyte);
  expect(busyBytes).toBeLessThan(4 * mebibyte);
  expect(checkpointBytes(0)).toBeGreaterThan(8 * mebibyte);
});

it("counts what it has swept towards the next checkpoint, so that none grows large", () => {
  const cold = new ColdStore();
  for (let key = 0; key < 9_000; key++) {
    cold.put(key % 3 === 0 ? `key ${key}` : "overwritten", new Uint8Array(1_000));
  }
  cold.store.compact(cold.store.revision);
  while (cold.store.compactionPending) {
    cold.checkpoint();
    stepUntilItWaits(cold);
  }
  const { pendingBytes } = cold.store;
  const { sizeBytes } = cold.store.checkpoint();
  expect(sizeBytes).toBeGreaterThan(2 * mebibyte);
  expect(pendingBytes).toBeGreaterThanOrEqual(sizeBytes);
});

it("leaves blocks with forgotten marks to the compaction that waits", () => {
  const cold = new ColdStore();
  const overwrite = (): void => {
    for (let at = 0; at < 1_000; at++) {
      cold.put(`key ${at % 100}`, new Uint8Array(1_000));
    }
    cold.store.compact(cold.store.revision);
  };
  overwrite();
  for (let wait = 0; wait < 3; wait++) {
    stepUntilItWaits(cold);
    if (cold.store.compactedVersions === 0) {
      cold.checkpoint();
    }
  }
  cold.reopen();
  overwrite();
  stepUntilItWaits(cold);
  expect(cold.store.compactedVersions).toBe(0);
  cold.put("last", "");
  cold.compactFully(cold.store.revision);
  expect(cold.store.compactedVersions).toBeGreaterThan(1_890);
});

function stepUntilItWaits(cold: ColdStore): void {
  while (cold.attempt(() => cold.store.compactStep())) {
    cold.store.trim();
  }
}
