// The entries in memory against a plain list, with data enough that many of them are packed.
// fast-check prints the seed of a failure.

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { equalBytes } from "../../src/base/index.ts";
import type { Entry, LogIndex, Term } from "../../src/base/index.ts";
import { entryOverheadBytes } from "../../src/raft/config.ts";
import { LogEntries } from "../../src/raft/log/log-entries.ts";
import { newBufferBytes } from "../support/new-buffers.ts";

const base = 7;
const kinds = ["confChange", "noop"] as const;

function entry(index: number, term: number, bytes: number): Entry {
  return {
    index: index as LogIndex,
    term: term as Term,
    kind: kinds[index % 5] ?? "command",
    data: new Uint8Array(bytes).fill(index),
  };
}

function weightOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + data.length + entryOverheadBytes, 0);
}

/** As `toEqual`, which compares megabytes of data too slowly. */
function expectEntries(found: readonly Entry[], twin: readonly Entry[]): void {
  const heads = (entries: readonly Entry[]): unknown[] =>
    entries.map(({ index, term, kind }) => [index, term, kind]);
  expect(heads(found)).toEqual(heads(twin));
  expect(found.every(({ data }, i) => equalBytes(data, (twin[i] as Entry).data))).toBe(true);
}

/** Both hold the same, whichever way they are asked. */
function expectSame(entries: LogEntries, twin: readonly Entry[], first: number): void {
  const last = first + twin.length - 1;
  expect([entries.base, entries.last, entries.sizeBytes]).toEqual([
    first - 1,
    last,
    weightOf(twin),
  ]);
  expectEntries(entries.slice(first, last), twin);
  expect(entries.entryAt(first - 1)).toBeUndefined();
  expect(entries.termAt(last + 1)).toBeUndefined();
  const middle = Math.floor((first + last) / 2);
  expect(entries.termAt(middle)).toBe(twin[middle - first]?.term);
  const upper = twin.slice(middle - first);
  expect(entries.dataBytes(middle, last)).toBe(weightOf(upper) - upper.length * entryOverheadBytes);
  expect(entries.firstWithin(weightOf(upper))).toBe(middle);
  expect(entries.firstWithin(weightOf(upper) - 1)).toBe(middle + 1);
}

/** The first ones are just below what a shared buffer takes, and just above it. */
const large = [65_522, 65_535, 90_000];

const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ add: fc.nat(12), bytes: fc.nat(20_000) }) },
  { weight: 1, arbitrary: fc.record({ add: fc.nat(2), bytes: fc.constantFrom(...large) }) },
  { weight: 1, arbitrary: fc.record({ add: fc.nat(300), bytes: fc.constant(0) }) },
  { weight: 3, arbitrary: fc.record({ settle: fc.double({ min: 0, max: 1, noNaN: true }) }) },
  { weight: 1, arbitrary: fc.record({ cut: fc.double({ min: 0, max: 1, noNaN: true }) }) },
  { weight: 1, arbitrary: fc.record({ drop: fc.double({ min: 0, max: 1, noNaN: true }) }) },
);

describe("entries in memory", () => {
  it("are those of a plain list, packed or not", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const entries = new LogEntries(base);
        let twin: Entry[] = [];
        let first = base + 1;
        let settled = base;
        for (const [term, one] of steps.entries()) {
          const last = first + twin.length - 1;
          if ("add" in one) {
            for (let i = 1; i <= one.add; i++) {
              twin.push(entry(last + i, term, one.bytes + i));
              entries.push(twin.at(-1) as Entry);
            }
          } else if ("settle" in one) {
            settled += Math.round((last - settled) * one.settle);
            entries.settle(settled);
          } else if ("cut" in one) {
            const from = last + 1 - Math.round((last - settled) * one.cut);
            entries.cutFrom(from);
            twin = twin.slice(0, from - first);
          } else {
            const through = first - 1 + Math.round((settled + 1 - first) * one.drop);
            entries.dropTo(through);
            twin = twin.slice(through + 1 - first);
            first = through + 1;
          }
          if (twin.length > 0) {
            expectSame(entries, twin, first);
          }
        }
      }),
      { numRuns: 500 },
    );
  });

  it("stay as they were read, whatever their places are used for later", () => {
    const entries = new LogEntries(base);
    const twin: Entry[] = [];
    const read: Entry[] = [];
    for (let index = base + 1; index <= base + 1_000; index++) {
      twin.push(entry(index, 1, 1_000));
      entries.push(twin.at(-1) as Entry);
      entries.settle(index);
      if (index % 100 === 0) {
        read.push(...entries.slice(base + 1 + read.length, index));
        entries.dropTo(index);
      }
    }
    expect(read.length).toBeGreaterThan(900);
    expectEntries(read, twin.slice(0, read.length));
  });

  it("do not keep alive what they came in once they are packed", () => {
    const entries = new LogEntries(base);
    const frame = new Uint8Array(1024 * 1024);
    for (let i = 1; i <= 10; i++) {
      const data = frame.subarray(i * 10_000, (i + 1) * 10_000);
      entries.push({ ...entry(base + i, 1, 0), data });
    }
    entries.settle(base + 10);
    for (const { data } of entries.slice(base + 1, base + 6)) {
      expect(data.buffer).not.toBe(frame.buffer);
    }
  });

  it("are not copied if they are large, unless they are a small part of what they came in", () => {
    const entries = new LogEntries(base);
    const whole = entry(base + 1, 1, 100_000);
    const part = { ...entry(base + 2, 1, 0), data: new Uint8Array(1e6).subarray(0, 100_000) };
    entries.push(whole);
    entries.push(part);
    entries.settle(base + 2);
    expect(entries.entryAt(base + 1)?.data).toBe(whole.data);
    expect(entries.entryAt(base + 2)?.data.buffer.byteLength).toBe(100_000);
  });

  it("need no new buffers for small entries once older ones are dropped", () => {
    const entries = new LogEntries(base);
    const small = entry(0, 1, 30);
    const addAndDrop = (): void => {
      for (let i = 0; i < 20_000; i++) {
        entries.push({ ...small, index: (entries.last + 1) as LogIndex });
        entries.settle(entries.last);
      }
      entries.dropTo(entries.last);
    };
    addAndDrop();
    addAndDrop();
    expect(newBufferBytes(addAndDrop)).toBe(0);
  });

  it("take little more than their data where small and large ones alternate", () => {
    const entries = new LogEntries(base);
    for (let i = 1; i <= 200; i++) {
      entries.push(entry(base + i, 1, i % 2 === 0 ? 70_000 : 10));
    }
    expect(newBufferBytes(() => entries.settle(base + 200))).toBeLessThan(100_000);
  });

  it("are packed soon if they are small, too", () => {
    const entries = new LogEntries(base);
    const twin = Array.from({ length: 1_000 }, (_, i) => entry(base + 1 + i, 1, 20));
    for (const each of twin) {
      entries.push(each);
      entries.settle(each.index);
    }
    expectSame(entries, twin, base + 1);
    expect(twin.filter((each) => entries.entryAt(each.index) === each).length).toBeLessThan(256);
  });
});
