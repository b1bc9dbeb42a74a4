// Clock faults of a simulated process.

import type { Rng } from "../../../src/base/index.ts";
import type { SimOptions } from "../options.ts";
import type { ClockFault } from "../process.ts";

export function drawClockFault({ faults, leaseReads }: SimOptions, rng: Rng): ClockFault {
  const drift = leaseReads ? extremeDrift : (): number => rng.below(400);
  return {
    rate: faults.includes("drift") ? 0.8 + drift(rng) / 1000 : 1,
    wallOffsetMs: faults.includes("wallJump") ? rng.below(7_200_000) - 3_600_000 : 0,
  };
}

/** Often as slow or as fast as clocks may be: that is what leases on reading have to stand. */
function extremeDrift(rng: Rng): number {
  return Math.min(400, Math.max(0, rng.below(800) - 200));
}
