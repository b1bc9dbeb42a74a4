// When those who wait are not given up, since the whole process has stood still.

import { expect, test } from "vitest";
import { Standstills } from "../../../src/node/loop/standstills.ts";

/** Whether each of the checks, at these milliseconds, came soon after a standstill. */
function check(...times: readonly number[]): boolean[] {
  const standstills = new Standstills();
  return times.map((nowMs) => standstills.isRecent(nowMs));
}

test("after a standstill there are some seconds of grace", () => {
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
  const standstills = new Standstills();
  standstills.onOtherBusy(100_000);
  const times = [100_000, 101_500, 103_000];
  expect(times.map((nowMs) => standstills.overdueMs(nowMs))).toEqual([70_000, 71_500, 103_000]);
});
