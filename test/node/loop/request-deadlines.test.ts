// The grace period of requests after a process pause.

import { expect, test } from "vitest";
import { RequestDeadlines } from "../../../src/node/loop/request-deadlines.ts";

/** Whether each of the checks, at these milliseconds, came soon after a process pause. */
function check(...times: readonly number[]): boolean[] {
  const deadlines = new RequestDeadlines({ monotonicMs: () => 0 }, 1_000);
  return times.map((nowMs) => deadlines.overdueMs(nowMs) < nowMs);
}

test("after a process pause there are some seconds of grace", () => {
  expect(check(250, 500, 20_000, 21_500, 22_900, 23_100, 23_350)).toEqual([
    false,
    false,
    true,
    true,
    true,
    false,
    false,
  ]);
});

test("whoever is late at every check gives those up who wait all the same", () => {
  const times = Array.from({ length: 20 }, (_, at) => at * 2_500);
  const deadlines = new RequestDeadlines({ monotonicMs: () => 0 }, 1_000);
  expect(times.map((nowMs) => deadlines.overdueMs(nowMs)).slice(2)).toEqual(times.slice(1, -1));
});

test("while another member is busy, only what is long overdue is given up", () => {
  const deadlines = new RequestDeadlines({ monotonicMs: () => 0 }, 1_000);
  deadlines.onOtherBusy(200_000);
  const times = [200_000, 201_500, 203_000];
  expect(times.map((nowMs) => deadlines.overdueMs(nowMs))).toEqual([80_000, 81_500, 203_000]);
});

test("a request that came between two long commands is not given up behind the second", () => {
  const deadlines = new RequestDeadlines({ monotonicMs: () => 20_500 }, 1_000);
  [0, 20_000, 20_500].forEach((nowMs) => deadlines.overdueMs(nowMs));
  expect(deadlines.overdueMs(40_000)).toBeLessThan(deadlines.deadlineMs());
  expect([41_500, 43_000].map((nowMs) => deadlines.overdueMs(nowMs)).at(-1)).toBe(43_000);
});
