// Large replies wait for memory in the order in which they came, and not for ever.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { realClock } from "../../../src/node/index.ts";
import { BufferedShare, BufferedTotal, LargeReplies } from "../../../src/net/listener/index.ts";

const mebibyte = 1024 * 1024;
let total: BufferedTotal;
let large: LargeReplies;
let events: string[];

beforeEach(() => {
  vi.useFakeTimers();
  total = new BufferedTotal(10 * mebibyte);
  const soon = (callback: () => void): void => void setImmediate(callback);
  large = new LargeReplies(total, { ...realClock, soon });
  events = [];
});

afterEach(() => {
  vi.useRealTimers();
});

/** Its reply stays unread. */
function readLater(name: string, sizeBytes: number): void {
  const read = (): void => {
    events.push(name);
    total.add(sizeBytes);
  };
  void large.retryWhenFree(sizeBytes, read, () => void events.push(`${name} is refused`));
}

test("replies of one turn count before their connections have them", async () => {
  expect([1, 2, 3].map(() => large.admits(6 * mebibyte))).toEqual([true, true, false]);
  expect(large.admits(1_000)).toBe(true);
  expect(total.isFull).toBe(false);
  await vi.runAllTimersAsync();
  expect(large.admits(6 * mebibyte)).toBe(true);
});

test("smaller replies wait only while very many clients hold some", () => {
  total.add(11 * mebibyte);
  const shares = Array.from({ length: 200 }, () => new BufferedShare(total));
  const admitted = (heldBytes: number): boolean[] => {
    shares.forEach((share) => share.set(heldBytes));
    return [500_000, 50_000].map((sizeBytes) => large.admits(sizeBytes));
  };
  expect(admitted(500_000)).toEqual([false, true]);
  expect(admitted(1_000)).toEqual([true, true]);
});

test("reads have their turn as memory comes back, and are refused if none does", async () => {
  total.add(11 * mebibyte);
  for (const name of ["first", "second", "third"]) {
    readLater(name, 6 * mebibyte);
  }
  await vi.advanceTimersByTimeAsync(5_000);
  expect(events).toEqual([]);
  total.add(-11 * mebibyte);
  expect(large.admits(2 * mebibyte), "nobody overtakes").toBe(false);
  await vi.advanceTimersByTimeAsync(9_000);
  expect(events).toEqual(["first", "second"]);
  await vi.advanceTimersByTimeAsync(1_100);
  expect(events).toEqual(["first", "second", "third is refused"]);
  total.add(-12 * mebibyte);
  expect(large.admits(2 * mebibyte)).toBe(true);
});
