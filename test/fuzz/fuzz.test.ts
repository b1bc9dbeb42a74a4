// A short fuzz run; `npm run fuzz -- --minutes N` runs longer.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { chosenSeed } from "../support/seed.ts";
import { targets } from "./targets.ts";

test("there is something to fuzz", () => {
  expect(targets.length).toBeGreaterThan(24);
});

const parts = [1, 2, 3, 4];

describe.each(targets)("$name", ({ property, runs }) => {
  test.each(parts)("part %i", async (part) => {
    const numRuns = Math.ceil(runs / parts.length);
    await fc.assert(property, { numRuns, seed: chosenSeed() + part });
  });
});
