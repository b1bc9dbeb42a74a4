// Random runs of the watch hub, checked against a naive model at every notification.

import { describe, expect, it } from "vitest";
import { FakeStore } from "./fake-store.ts";
import { RealStore } from "./real-store.ts";
import { Workload } from "./workload.ts";
import type { StoreUnderTest, Tally } from "./workload.ts";

const stores: readonly [string, number, () => StoreUnderTest][] = [
  ["a naive store", 250, () => new FakeStore()],
  ["the real store", 100, () => new RealStore()],
];

describe.each(stores)("the watch hub on %s", (_name, seedCount, makeStore) => {
  const seeds = Array.from({ length: seedCount }, (_, i) => i + 1);
  const sum: Tally = { events: 0, progress: 0, compacted: 0, missing: 0, installs: 0 };

  it.each(seeds)("keeps every promise with seed %i", (seed) => {
    const workload = new Workload(seed, makeStore());
    expect(() => workload.run(300)).not.toThrow();
    for (const name of Object.keys(sum) as (keyof Tally)[]) {
      sum[name] += workload.tally[name];
    }
  });

  it("has met each kind of event often", () => {
    expect(sum.events).toBeGreaterThan(100 * seedCount);
    for (const count of [sum.progress, sum.compacted, sum.missing, sum.installs]) {
      expect(count).toBeGreaterThan(seedCount);
    }
  });
});
