// What time a member takes it to be for the data store, by what it was told since its start.

import { beforeEach, expect, it } from "vitest";
import { toMemberId } from "../../src/base/index.ts";
import { DataClock } from "../../src/node/duties/data-clock.ts";

const [second, third] = [toMemberId(2n), toMemberId(3n)];
const hourMs = 3_600_000;
const rightMs = 1_700_000_000_000;
let monotonicMs = 0;
let wallMs = rightMs;
let isLeading = false;
let time: DataClock;

beforeEach(() => {
  monotonicMs = 1_000;
  wallMs = rightMs;
  isLeading = false;
  const clock = { monotonicMs: () => monotonicMs, wallMs: () => wallMs };
  time = new DataClock(clock, () => isLeading);
});

it("counts on from the log, whatever happens to wall clocks", () => {
  time.follow(5_000, 1);
  time.heard(second, { dataClockMs: 9_000, wallClockMs: wallMs });
  wallMs += hourMs;
  time.heard(second, { dataClockMs: 5_000, wallClockMs: rightMs });
  monotonicMs += 250;
  expect(time.nowMs).toBe(5_250);
  expect(time.told).toEqual({ dataClockMs: 5_250, wallClockMs: wallMs });
});

it("lets others tell it the time after its machine was suspended, unless it leads", () => {
  time.follow(5_000, 1);
  wallMs += 2_000;
  isLeading = true;
  time.heard(second, { dataClockMs: 7_000, wallClockMs: wallMs });
  expect(time.nowMs).toBe(5_000);
  isLeading = false;
  time.heard(second, { dataClockMs: 6_990, wallClockMs: wallMs });
  time.heard(third, { dataClockMs: 7_000, wallClockMs: wallMs });
  monotonicMs += 5;
  expect(time.nowMs).toBe(7_005);
  time.follow(6_500, 2);
  time.heard(second, { dataClockMs: 7_000, wallClockMs: wallMs });
  expect(time.nowMs).toBe(6_500);
});

it("takes the latest time that others tell after its start", () => {
  wallMs += hourMs;
  expect(time.told.dataClockMs).toBe(0);
  time.heard(second, { dataClockMs: 7_000, wallClockMs: rightMs });
  time.heard(third, { dataClockMs: 6_000, wallClockMs: rightMs });
  expect(time.nowMs).toBe(7_000);
  time.heard(third, { dataClockMs: 7_100, wallClockMs: rightMs });
  monotonicMs += 5;
  expect(time.nowMs).toBe(7_105);
});

it("takes the median of wall clocks when nobody knows the time, of two the earlier one", () => {
  wallMs += hourMs;
  expect(time.nowMs).toBe(rightMs + hourMs);
  time.heard(second, { dataClockMs: 0, wallClockMs: rightMs });
  expect(time.nowMs).toBe(rightMs);
  time.heard(third, { dataClockMs: 0, wallClockMs: rightMs + 20 });
  monotonicMs += 5;
  expect(time.nowMs).toBe(rightMs + 25);
});
