// A short fuzz run; `npm run fuzz -- --minutes N` runs longer.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { targets } from "./targets.ts";

test("there is something to fuzz", () => {
  expect(targets.length).toBeGreaterThan(24);
});

test.each(targets)("$name", async ({ property, runs }) => {
  await fc.assert(property, { numRuns: runs });
});
