// A lease lasts its TTL from any renewal, so lease time must never outrun the clock.

import { expect, it } from "vitest";
import { busyMsMax, SeededRng } from "../../../src/base/index.ts";
import { AvailableTime } from "../../../src/node/leases/available-time.ts";
import { chosenSeed } from "../../support/seed.ts";

const tickMs = 100;

function start(): { time: AvailableTime; pass: (ms: number) => number } {
  let clockMs = 0;
  const time = new AvailableTime({ monotonicMs: () => clockMs }, tickMs);
  /** How much of it counts. */
  const pass = (ms: number): number => {
    const beforeMs = time.nowMs();
    clockMs += ms;
    time.tick();
    return time.nowMs() - beforeMs;
  };
  return { time, pass };
}

it("never passes faster than the clock, whatever stalls came before", () => {
  const rng = new SeededRng(chosenSeed());
  const { time, pass } = start();
  for (let step = 0; step < 2_000; step++) {
    if (rng.below(10) === 0) {
      time.onOtherBusy();
    }
    const ms = rng.below(3) === 0 ? rng.below(5_000) : tickMs;
    expect(pass(ms)).toBeLessThanOrEqual(ms + 1e-6);
  }
});

it("counts nothing of a single stall, and a little of each further one in a row", () => {
  const { pass } = start();
  const gapsMs = [100, 100, 5_000, 100, 5_000, 5_000, 5_000];
  expect(gapsMs.map(pass)).toEqual([100, 100, 0, 100, 0, 200, 200]);
});

it("outlasts the longest command of another member with the shortest lease, and yet passes", () => {
  const { time, pass } = start();
  let passedMs = 0;
  for (let ms = 0; ms < busyMsMax; ms += tickMs) {
    time.onOtherBusy();
    passedMs += pass(tickMs);
  }
  expect(passedMs).toBeCloseTo(1_000);
});
