// Gives properties the seed of all tests (seed.ts), and prints it however a test fails.

import * as fc from "fast-check";
import { beforeEach } from "vitest";
import { chosenSeed } from "./seed.ts";

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: chosenSeed() });

beforeEach(({ onTestFailed }) => {
  onTestFailed(({ task }) => {
    for (const error of task.result?.errors ?? []) {
      error.message += ` (SEED=${chosenSeed()})`;
    }
  });
});
