// Which values of the value log are read together.

import { expect, it } from "vitest";
import { joinReads, type ValuePointer } from "../../../src/storage/engine/value-pointers.ts";

/** For each read its file, its offset, and the lengths of its buffers; below 0 those of gaps. */
function readsOf(places: readonly ValuePointer[]): number[][] {
  const values: Uint8Array[] = places.map(({ length }) => new Uint8Array(length));
  return joinReads(places, values).map(({ file, offset, length, buffers }) => {
    expect(buffers.reduce((sum, buffer) => sum + buffer.length, 0)).toBe(length);
    const lengths = buffers.map((each) => (values.includes(each) ? each.length : -each.length));
    return [file, offset, ...lengths];
  });
}

it("reads over small gaps, in whatever order the values are asked for", () => {
  const places = [
    { file: 1, offset: 9_000, length: 30 },
    { file: 2, offset: 9_030, length: 40 },
    { file: 1, offset: 100, length: 10 },
    { file: 1, offset: 1_000_000, length: 50 },
    { file: 1, offset: 110, length: 20 },
  ];
  expect(readsOf(places)).toEqual([
    [1, 100, 10, 20, -8_870, 30],
    [1, 1_000_000, 50],
    [2, 9_030, 40],
  ]);
});

it("reads a value twice that is asked for twice", () => {
  const place = { file: 1, offset: 100, length: 10 };
  expect(readsOf([place, place])).toEqual([
    [1, 100, 10],
    [1, 100, 10],
  ]);
});

it("fills no more buffers at once than the system takes", () => {
  const places = Array.from({ length: 2_000 }, (_, at) => ({ file: 1, offset: 9 * at, length: 5 }));
  const reads = readsOf(places);
  expect(reads.length).toBeLessThan(20);
  expect(Math.max(...reads.map(({ length }) => length))).toBeLessThan(1_024);
});
