// The real clock waits longer than one timer of Node.js can.

import { expect, it, onTestFinished, vi } from "vitest";
import { realClock } from "../../src/node/real-clock.ts";

const dayMs = 86_400_000;

it("waits for 60 days, and can be cancelled meanwhile", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const fired: string[] = [];
  realClock.after(60 * dayMs, () => fired.push("kept"));
  const cancelled = realClock.after(60 * dayMs, () => fired.push("cancelled"));
  vi.advanceTimersByTime(60 * dayMs - 1);
  cancelled.cancel();
  expect(fired).toEqual([]);
  vi.advanceTimersByTime(1);
  expect(fired).toEqual(["kept"]);
});
