// base: ids, bytes, errors, limits and interfaces that every other folder may use.
//
// Rules: it imports no other folder and no `node:` module, and uses neither a clock
// nor random numbers except through `Clock` and `Rng`. Read next: ids.ts (which numbers are
// counters and which are identities) and errors.ts (every error that a client can see).
//
// text/text-file.ts is imported directly, so that only its users load the package that it needs.

export * from "./assert.ts";
export * from "./bits.ts";
export * from "./byte-reader.ts";
export * from "./byte-writer.ts";
export * from "./bytes.ts";
export * from "./caller.ts";
export * from "./config-error.ts";
export * from "./crc32c.ts";
export * from "./text/duration.ts";
export * from "./environment.ts";
export * from "./errors.ts";
export * from "./feature-levels.ts";
export * from "./collections/fifo.ts";
export * from "./text/file-kind.ts";
export * from "./ids.ts";
export * from "./limits.ts";
export * from "./log-entry.ts";
export * from "./metrics-text.ts";
export * from "./metrics.ts";
export * from "./node-version.ts";
export * from "./collections/numbers.ts";
export * from "./collections/own-value.ts";
export * from "./partial-range.ts";
export * from "./collections/passing.ts";
export * from "./revision-filter.ts";
export * from "./collections/rising-map.ts";
export * from "./stackless-error.ts";
export * from "./scheduling/steps.ts";
export * from "./text/suggest.ts";
export * from "./scheduling/time-slices.ts";
export * from "./scheduling/token-bucket.ts";
export { Semaphore } from "./scheduling/semaphore.ts";
export * from "./scheduling/wait-meter.ts";
export * from "./varint.ts";
