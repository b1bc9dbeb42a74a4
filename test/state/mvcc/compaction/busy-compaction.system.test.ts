// Compaction while clients go on writing.

import { describe, expect, it } from "vitest";
import { bytesToHex, SeededRng } from "../../../../src/base/index.ts";
import { ColdStore, everything, plainQuery } from "../support/cold-store.ts";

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

it("tells what it has marked and not swept yet", () => {
  const cold = new ColdStore();
  for (let round = 0; round < 3_000; round++) {
    cold.put("overwritten", new Uint8Array(1_000));
  }
  cold.store.compact(cold.store.revision);
  const unswept: number[] = [];
  while (cold.store.compactionPending) {
    cold.checkpoint();
    stepUntilItWaits(cold);
    unswept.push(cold.store.unsweptBytes);
  }
  expect(Math.max(...unswept)).toBeGreaterThan(3_000_000);
  expect(Math.max(...unswept)).toBeLessThan(3_200_000);
  // The last block stays.
  expect(unswept.at(-1)).toBeLessThan(10_000);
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

it("reads newer history once where it has forgotten its marks, not for each event", () => {
  const cold = new ColdStore({ memoryBudgetBytes: 2 * mebibyte, redoSizeBytesMax: 0 });
  const keys = 2_000;
  const rng = new SeededRng(1);
  const overwrite = (count: number): void => {
    for (let at = 0; at < count; at++) {
      cold.put(`key ${rng.below(keys)}`, new Uint8Array(1_000));
    }
    cold.checkpoint();
  };
  overwrite(3 * keys);
  const revision = cold.store.revision;
  overwrite(4 * keys);
  const readAll = () =>
    cold
      .attempt(() => cold.store.range({ ...plainQuery, ...everything, revision }))
      .kvs.map(({ message }) => bytesToHex(message));
  const pairs = readAll();
  cold.store.compact(revision);
  stepUntilItWaits(cold);
  cold.checkpoint();
  expect(cold.store.compactedVersions).toBe(0);
  cold.reopen();
  cold.loads.block = 0;
  while (cold.store.compactionPending) {
    stepUntilItWaits(cold);
    cold.checkpoint();
  }
  expect(cold.store.compactedVersions).toBeGreaterThan(1.7 * keys);
  // All of history has some 2,000 blocks.
  expect(cold.loads.block).toBeLessThan(2_200);
  expect(readAll()).toEqual(pairs);
});

it("loads the pages for many blocks together where it has forgotten its marks", () => {
  const cold = new ColdStore({
    memoryBudgetBytes: 2 * mebibyte,
    pageSizeBytesMax: 256,
    blockSizeBytesTarget: 256,
    redoSizeBytesMax: 0,
  });
  const keys = 2_000;
  for (let at = 0; at < 2 * keys; at++) {
    cold.put(String((at * 1_931) % keys).padEnd(40, "x"), new Uint8Array(300));
  }
  cold.checkpoint();
  cold.store.compact(cold.store.revision);
  stepUntilItWaits(cold);
  cold.checkpoint();
  expect(cold.store.compactedVersions).toBe(0);
  cold.reopen();
  cold.loads.rounds = 0;
  while (cold.store.compactionPending) {
    stepUntilItWaits(cold);
    cold.checkpoint();
  }
  expect(cold.store.compactedVersions).toBe(keys);
  // Each block has one event, and would take a round of its own.
  expect(cold.loads.rounds).toBeLessThan(keys / 3);
});

it.each([
  [mebibyte / 2, 8_000],
  [2 * mebibyte, 64_000],
])("reads no further ahead than %i bytes of memory keep", (memoryBudgetBytes, valueBytes) => {
  const cold = new ColdStore({ memoryBudgetBytes, blockSizeBytesTarget: 4_096 });
  const blocks = 600;
  for (let at = 0; at < blocks; at++) {
    cold.put(`key ${at % 10}`, new Uint8Array(valueBytes));
  }
  cold.checkpoint();
  cold.compactFully(cold.store.revision);
  expect(cold.store.compactedVersions).toBe(blocks - 10);
  // Once for the walk, and once for the sweep.
  expect(cold.loads.block).toBeLessThan(2.1 * blocks);
});

describe("behind the writes", () => {
  const compactionDebtBytesMin = 100_000;

  /** With 1,000 blocks to walk; writes until it has gone beyond what is allowed. */
  function behind(): ColdStore {
    const cold = new ColdStore({ compactionDebtBytesMin });
    write(cold, 8_000_000);
    cold.checkpoint();
    cold.store.compact(cold.store.revision);
    write(cold, 1_000_000);
    expect(cold.store.isCompactionBehind).toBe(false);
    write(cold, 300_000);
    return cold;
  }

  function write(cold: ColdStore, bytes: number): void {
    for (let at = 0; at < bytes / 1_000; at++) {
      cold.put(`key ${at % 100}`, new Uint8Array(960));
    }
  }

  it("is compaction once an eighth of the store has been written, until it has made up", () => {
    const cold = behind();
    expect(cold.store.isCompactionBehind).toBe(true);
    for (let step = 0; step < 3; step++) {
      cold.attempt(() => cold.store.compactStep());
    }
    expect(cold.store.isCompactionBehind).toBe(false);
    expect(cold.store.compactionPending).toBe(true);
    write(cold, 1_000_000);
    expect(cold.store.isCompactionBehind).toBe(true);
  });

  it("is a compaction that was left at a restart, with the first writes", () => {
    const cold = new ColdStore({ compactionDebtBytesMin });
    write(cold, 500_000);
    cold.store.compact(cold.store.revision);
    cold.checkpoint();
    cold.reopen();
    expect(cold.store.isCompactionBehind).toBe(false);
    write(cold, 10_000);
    expect(cold.store.isCompactionBehind).toBe(true);
  });

  it("is none that cannot go on, or has nothing to do", () => {
    const cold = behind();
    const pinned = cold.store.pin();
    cold.put("newer", "");
    cold.store.compact(cold.store.revision);
    expect(cold.store.isCompactionBehind).toBe(false);
    pinned.release();
    stepUntilItWaits(cold);
    write(cold, 3_000_000);
    expect([cold.store.compactionPending, cold.store.isCompactionBehind]).toEqual([true, false]);
    cold.compactFully(cold.store.revision);
    write(cold, 3_000_000);
    expect(cold.store.isCompactionBehind).toBe(false);
    cold.store.compact(cold.store.revision);
    expect(cold.store.isCompactionBehind).toBe(false);
  });
});

function stepUntilItWaits(cold: ColdStore): void {
  while (cold.attempt(() => cold.store.compactStep())) {
    cold.store.trim();
  }
}
