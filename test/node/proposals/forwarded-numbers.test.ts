// Each forwarded command is taken once, in whatever order and however often it comes.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ForwardedNumbers } from "../../../src/node/proposals/forwarded-numbers.ts";

test("a number is taken once, whatever comes before or after it", async () => {
  const numbers = fc.array(fc.nat(40), { maxLength: 200 });
  await fc.assert(
    fc.property(numbers, (sequences) => {
      const forwarded = new ForwardedNumbers();
      const seen = new Set<number>();
      for (const sequence of sequences) {
        const isNew = !seen.has(sequence);
        seen.add(sequence);
        expect(forwarded.take({ origin: 1n, sequence, lastTerm: 3 })).toBe(isNew);
      }
    }),
  );
});

test("each process has numbers of its own, which count for the newest term only", () => {
  const forwarded = new ForwardedNumbers();
  expect(forwarded.take({ origin: 1n, sequence: 5, lastTerm: 3 })).toBe(true);
  expect(forwarded.take({ origin: 2n, sequence: 5, lastTerm: 3 })).toBe(true);
  expect(forwarded.take({ origin: 1n, sequence: 5, lastTerm: 4 })).toBe(true);
  expect(forwarded.take({ origin: 1n, sequence: 5, lastTerm: 4 })).toBe(false);
  expect(forwarded.take({ origin: 1n, sequence: 6, lastTerm: 3 })).toBe(false);
});

test("a process that goes on is remembered, however many others begin", () => {
  const forwarded = new ForwardedNumbers();
  for (let sequence = 0; sequence < 1_000; sequence++) {
    expect(forwarded.take({ origin: 1n, sequence, lastTerm: 3 })).toBe(true);
    expect(forwarded.take({ origin: BigInt(2 + sequence), sequence, lastTerm: 3 })).toBe(true);
    expect(forwarded.take({ origin: 1n, sequence, lastTerm: 3 })).toBe(false);
    expect(forwarded.take({ origin: 1n, sequence: 0, lastTerm: 3 })).toBe(false);
  }
});

test("of very many gaps the lowest are closed, and nothing is taken twice", () => {
  const forwarded = new ForwardedNumbers();
  const take = (sequence: number): boolean => forwarded.take({ origin: 1n, sequence, lastTerm: 1 });
  for (let sequence = 0; sequence < 10_000; sequence += 2) {
    expect(take(sequence)).toBe(true);
  }
  expect(take(9_999)).toBe(true);
  expect(take(9_997)).toBe(true);
  expect(take(1)).toBe(false);
  expect(take(9_997)).toBe(false);
  expect(take(9_996)).toBe(false);
});
