import { expect, test } from "vitest";
import { WaitingSet, WaitMeter } from "../../src/base/index.ts";
import { PrometheusRegistry } from "../../src/server/metrics/prometheus-registry.ts";

test("the time of each waiter counts once, also while it still waits", async () => {
  const registry = new PrometheusRegistry();
  let nowMs = 5_000;
  const waiting = new WaitingSet(
    new WaitMeter(registry, { monotonicMs: () => nowMs }, "w", "Waits."),
  );
  ["a", "b", "a"].forEach((each) => waiting.add(each));
  nowMs += 1_000;
  ["a", "a", "c"].forEach((each) => waiting.delete(each));
  nowMs += 500;
  expect(await registry.render()).toContain("\nw 2.5\n");
  waiting.delete("b");
  nowMs += 9_000;
  expect(await registry.render()).toContain("\nw 2.5\n");
});
