import { expect, test } from "vitest";
import { MetricsRegistry, WaitingSet, WaitMeter } from "../../src/base/index.ts";

test("the time of each waiter counts once, also while it still waits", () => {
  const registry = new MetricsRegistry();
  let nowMs = 5_000;
  const waiting = new WaitingSet(new WaitMeter(registry, { monotonicMs: () => nowMs }, "w", ""));
  ["a", "b", "a"].forEach((each) => waiting.add(each));
  nowMs += 1_000;
  ["a", "a", "c"].forEach((each) => waiting.delete(each));
  nowMs += 500;
  expect(registry.render()).toContain("\nw 2.5\n");
  waiting.delete("b");
  nowMs += 9_000;
  expect(registry.render()).toContain("\nw 2.5\n");
});
