// The grace period of requests while a member is busy.

import { expect, test } from "vitest";
import { RequestDeadlines } from "../../../src/node/loop/request-deadlines.ts";

/** How far each of the checks, at these milliseconds, puts the deadlines off. */
function extensionsMs(...times: readonly number[]): number[] {
  const deadlines = new RequestDeadlines({ monotonicMs: () => 0 }, 1_000);
  return times.map((nowMs) => nowMs - deadlines.overdueMs(nowMs));
}

test("after a process pause there are some seconds of grace", () => {
  expect(extensionsMs(250, 500, 20_000, 21_000, 22_000, 22_900, 23_100)).toEqual([
    0, 0, 120_000, 120_000, 120_000, 120_000, 0,
  ]);
});

test("whoever is late at every check gives up after two minutes all the same", () => {
  const times = Array.from({ length: 100 }, (_, at) => at * 2_500);
  expect(new Set(extensionsMs(...times).slice(1))).toEqual(new Set([120_000]));
});

test("while another member is busy, only what is long overdue is given up", () => {
  const deadlines = new RequestDeadlines({ monotonicMs: () => 0 }, 1_000);
  deadlines.onOtherBusy(200_000);
  const times = [200_000, 201_000, 202_000, 203_000];
  expect(times.map((nowMs) => deadlines.overdueMs(nowMs))).toEqual([
    80_000, 81_000, 82_000, 203_000,
  ]);
});

test("a request outlasts several long commands in a row, and then times out", () => {
  const deadlines = new RequestDeadlines({ monotonicMs: () => 0 }, 1_000);
  const isOverdue = (nowMs: number) => deadlines.overdueMs(nowMs) >= deadlines.deadlineMs();
  const busy = [0, 20_000, 20_100, 30_000, 31_500, 33_000, 34_500, 50_000];
  expect(busy.filter(isOverdue)).toEqual([]);
  expect([51_000, 52_000, 53_000].filter(isOverdue)).toEqual([53_000]);
});
