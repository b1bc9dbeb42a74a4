// A member's estimate of the data store's time, from the updates since its start.

import { beforeEach, expect, it } from "vitest";
import { type MemberId, toMemberId } from "../../../src/base/index.ts";
import { DataClock } from "../../../src/node/expiry/data-clock.ts";
import type { TimeSource } from "../../../src/wire/index.ts";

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

const at = (index: number, term = 1, clockMs = 5_000): TimeSource => ({ term, index, clockMs });

function hear(
  from: MemberId,
  dataClockMs: number,
  wallClockMs: number,
  timeSource?: TimeSource,
): void {
  time.heard(from, { dataClockMs, timeSource, wallClockMs });
}

it("counts on from the log, whatever happens to wall clocks", () => {
  time.follow(5_000, at(1));
  hear(second, 9_000, wallMs);
  wallMs += hourMs;
  hear(second, 5_000, rightMs);
  monotonicMs += 250;
  expect(time.nowMs).toBe(5_250);
  expect(time.told).toEqual({ dataClockMs: 5_250, timeSource: at(1), wallClockMs: wallMs });
});

it("lets others tell it the time after its machine was suspended, unless it leads", () => {
  time.follow(5_000, at(1));
  wallMs += 2_000;
  isLeading = true;
  hear(second, 7_000, wallMs);
  expect(time.nowMs).toBe(5_000);
  isLeading = false;
  hear(second, 6_990, wallMs);
  hear(third, 7_000, wallMs);
  monotonicMs += 5;
  expect(time.nowMs).toBe(7_005);
  time.follow(6_500, at(2));
  hear(second, 7_000, wallMs);
  expect(time.nowMs).toBe(6_500);
});

it("takes the latest time that others tell after its start", () => {
  wallMs += hourMs;
  expect(time.told.dataClockMs).toBe(0);
  hear(second, 7_000, rightMs);
  hear(third, 6_000, rightMs);
  expect(time.nowMs).toBe(7_000);
  hear(third, 7_100, rightMs);
  monotonicMs += 5;
  expect(time.nowMs).toBe(7_105);
});

it("takes the median of wall clocks when nobody knows the time, of two the earlier one", () => {
  wallMs += hourMs;
  expect(time.nowMs).toBe(rightMs + hourMs);
  hear(second, 0, rightMs);
  expect(time.nowMs).toBe(rightMs);
  hear(third, 0, rightMs + 20);
  monotonicMs += 5;
  expect(time.nowMs).toBe(rightMs + 25);
});

it("prefers the time of who has seen more entries, also to a later one", () => {
  hear(second, 9_000, rightMs, at(10));
  hear(third, 7_000, rightMs, at(20));
  hear(second, 9_000, rightMs, at(10));
  time.catchUp(9_000, at(10));
  expect(time.nowMs).toBe(7_000);
  time.catchUp(6_000, at(30));
  expect(time.nowMs).toBe(6_000);
});

it("lets no introduction change the time that a leader has answered", () => {
  time.adopt(7_000, at(20));
  hear(second, 9_000, rightMs);
  expect(time.nowMs).toBe(7_000);
});

it("prefers the time of who has heard a newer leader, or the same one much later", () => {
  time.adopt(90_020, at(10));
  time.catchUp(90_010, at(10, 1, 89_000));
  time.catchUp(90_005, at(10, 1, 90_000));
  time.catchUp(90_020, at(10));
  expect(time.nowMs).toBe(90_010);
  time.catchUp(90_000, at(10, 2));
  expect(time.nowMs).toBe(90_000);
});
