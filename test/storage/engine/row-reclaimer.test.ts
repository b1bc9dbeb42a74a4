// Merging all tables of LevelDB while values are written.

import { expect, it } from "vitest";
import { RowReclaimer } from "../../../src/storage/engine/level-reclaim.ts";

const mebibyte = 1024 * 1024;
const tablesBytes = 256 * mebibyte;

/** Slices that each of two passes merges, where the value log grows by so much during one. */
async function slicesMerged(
  growthBytes: number,
  rowBytes = tablesBytes / 2,
  heldPasses = 0,
  writtenBytes = 0,
): Promise<readonly number[]> {
  let slices = 0;
  let pass = 1;
  const shareOf = (key: Uint8Array): number => (key.length === 7 ? (key[0] as number) / 256 : 1);
  const reclaimer = new RowReclaimer({
    database: {
      approximateSize: async (from: Uint8Array, to: Uint8Array) =>
        (shareOf(to) - shareOf(from)) * tablesBytes,
      compactRange: async () => undefined,
    },
    touch: async () => {
      slices++;
    },
    merging: (merge) => merge(),
    isHeld: () => pass <= heldPasses,
    isStopped: () => false,
    valueBytes: () => slices * growthBytes,
  });
  await reclaimer.reclaim(rowBytes, writtenBytes);
  const first = slices;
  pass++;
  await reclaimer.reclaim(rowBytes, 0);
  return [first, slices - first];
}

it("goes through all of them while few come", async () => {
  expect(await slicesMerged(mebibyte)).toEqual([8, 0]);
});

it("is given up where it would keep more from being freed than it wins", async () => {
  expect(await slicesMerged(100 * mebibyte)).toEqual([2, 0]);
});

it("waits for a pass during which less is written", async () => {
  expect(await slicesMerged(mebibyte, tablesBytes / 2, 0, tablesBytes)).toEqual([0, 8]);
});

it("wins nothing, and no less, if the tables grow meanwhile", async () => {
  let sizeBytes = mebibyte;
  const reclaimer = new RowReclaimer({
    database: { approximateSize: async () => sizeBytes, compactRange: async () => undefined },
    touch: async () => void (sizeBytes += mebibyte),
    merging: (merge) => merge(),
    isHeld: () => false,
    isStopped: () => false,
    valueBytes: () => 0,
  });
  expect(await reclaimer.reclaim(mebibyte, 0)).toBe(0);
});

it("is not repeated before a view ends", async () => {
  expect(await slicesMerged(mebibyte, mebibyte, 2)).toEqual([8, 0]);
  expect(await slicesMerged(mebibyte, mebibyte, 1)).toEqual([8, 8]);
});

it("is tried again if the tables are mostly garbage", async () => {
  expect(await slicesMerged(100 * mebibyte, mebibyte)).toEqual([2, 2]);
});
