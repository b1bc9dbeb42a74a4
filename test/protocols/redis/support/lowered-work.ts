// Lowers the work that a write or transaction may do, on all members in this process. Tests of what
// is counted would take many seconds to reach the usual limit.

import { afterAll, beforeAll } from "vitest";
import { newestFeatureLevel } from "../../../../src/base/index.ts";
import { writeLimitsAt } from "../../../../src/protocols/redis/commands/limits.ts";

/** For all tests of the file or the suite. */
export function limitSteps(steps: number): void {
  const limits = writeLimitsAt(newestFeatureLevel);
  const usual = { ...limits };
  beforeAll(() => void Object.assign(limits, { steps }));
  afterAll(() => void Object.assign(limits, usual));
}
