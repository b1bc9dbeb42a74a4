// Random runs of the store, compared with a naive model at every reply. A title ends in its seed.

import { describe, expect, it } from "vitest";
import { emptyTally, type Tally } from "./support/tally.ts";
import { Workload } from "./support/workload.ts";

const seeds = Array.from({ length: 100 }, (_, i) => i + 1);

describe("store model", () => {
  const sum = emptyTally();

  it.each(seeds)("answers as the model, whatever is evicted, compacted or lost: %i", (seed) => {
    const workload = new Workload(seed);
    workload.run(400);
    for (const name of Object.keys(sum) as (keyof Tally)[]) {
      sum[name] += workload.tally[name];
    }
    expect(Math.max(...Object.values(workload.tally))).toBeGreaterThan(0);
  });

  it("has met each kind of event often", () => {
    expect(Math.min(...Object.values(sum))).toBeGreaterThan(100);
  });
});
