// base: ids, bytes, errors, limits and interfaces that every other folder may use.
//
// Rules: it imports nothing from outside this folder, no `node:` module, and uses neither a clock
// nor random numbers except through `Clock` and `Rng`. Read next: ids.ts (which numbers are
// counters and which are identities) and errors.ts (every error that a client can see).

export * from "./assert.ts";
export * from "./bits.ts";
export * from "./bytes.ts";
export * from "./caller.ts";
export * from "./config-error.ts";
export * from "./crc32c.ts";
export * from "./duration.ts";
export * from "./environment.ts";
export * from "./errors.ts";
export * from "./feature-levels.ts";
export * from "./fifo.ts";
export * from "./file-kind.ts";
export * from "./ids.ts";
export * from "./limits.ts";
export * from "./log-entry.ts";
export * from "./metrics-text.ts";
export * from "./metrics.ts";
export * from "./node-version.ts";
export * from "./numbers.ts";
export * from "./own-value.ts";
export * from "./partial-range.ts";
export * from "./passing.ts";
export * from "./pem.ts";
export * from "./revision-filter.ts";
export * from "./rising-map.ts";
export * from "./stackless-error.ts";
export * from "./steps.ts";
export * from "./suggest.ts";
export * from "./text-diff.ts";
export * from "./text-file.ts";
export * from "./time-slices.ts";
export * from "./token-bucket.ts";
export { Semaphore } from "./semaphore.ts";
export * from "./wait-meter.ts";
