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
  expect(check(...times).filter((isRecent) => !isRecent).length).toBeGreaterThan(5);
});

test("while another member is busy, only what is long overdue is given up", () => {
  const deadlines = new RequestDeadlines({ monotonicMs: () => 0 }, 1_000);
  deadlines.onOtherBusy(100_000);
  const times = [100_000, 101_500, 103_000];
  expect(times.map((nowMs) => deadlines.overdueMs(nowMs))).toEqual([70_000, 71_500, 103_000]);
});
