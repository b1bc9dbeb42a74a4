// The seed of randomised tests, printed on each failure (seed-setup.ts).

import { randomInt } from "node:crypto";

const seed = Number(process.env["SEED"] ?? randomInt(2 ** 31));

/** The variable SEED, which the project's check sets; else another number in each process. */
export function chosenSeed(): number {
  return seed;
}
