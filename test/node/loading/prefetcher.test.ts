// The cost limit of prefetching records for pending entries.

import { expect, test } from "vitest";
import { type Entry, utf8 } from "../../../src/base/index.ts";
import { MissingRecords } from "../../../src/state/paging/index.ts";
import { Prefetcher } from "../../../src/node/loading/prefetcher.ts";

const queue = Array.from({ length: 2_000 }, (_, index) => ({ index, kind: "command" }) as Entry);

/** Each trial takes `trialMs`, and finds so many records. */
function backlog(trialMs: number, recordCount: number) {
  const clock = { nowMs: 1_000_000, monotonicMs: () => clock.nowMs };
  const tried: unknown[] = [];
  const missing = (_data: Uint8Array, index?: number) => {
    clock.nowMs += trialMs;
    tried.push(index);
    const keys = Array.from({ length: recordCount }, (_, at) => utf8(`${index}/${at}`));
    return { keys, sizeBytes: 0 };
  };
  const prefetcher = new Prefetcher(clock);
  const first = new MissingRecords([utf8("first")]);
  const missAt = (next: number) => prefetcher.extend(first, { missing }, queue, next);
  return { clock, tried, missAt };
}

test("misses that no trial foresees do not keep a member from catching up", () => {
  const { clock, tried, missAt } = backlog(2, 0);
  for (let next = 0; next < queue.length; next++) {
    missAt(next);
    clock.nowMs += 2;
  }
  expect(tried.length).toBeLessThan(queue.length / 3);
});

test("trials that find records go on, also right after others", () => {
  const { missAt } = backlog(0.5, 3);
  expect([0, 512].map((next) => missAt(next).keys.length)).toEqual([1_534, 1_534]);
});

test("later rounds go on where the time has run out", () => {
  const { clock, tried, missAt } = backlog(1, 0);
  for (let round = 0; round < 40; round++) {
    missAt(0);
    clock.nowMs += 200 * (round % 2);
  }
  expect(tried).toEqual(queue.slice(1, 512).map(({ index }) => index));
});
