// tables: DynamoDB's tables, in the data store under a prefix of their own.
//
// Everything is a pure function of the store, since every member does the same with it. It uses
// only get, put, delete and ranges, and keeps its own counts. Refusals are results
// (table-error.ts).
//
// Read items/records.ts first (what is stored), then catalog/schema.ts and maintenance/job.ts.

export * from "./backups/index.ts";
export * from "./catalog/index.ts";
export * from "./expressions/index.ts";
export * from "./items/index.ts";
export * from "./maintenance/index.ts";
export * from "./queries/index.ts";
export * from "./streams/index.ts";
export * from "./table-error.ts";
export * from "./values/index.ts";
export { filterValueOf, floatOf, floatValueOf } from "./vectors/index.ts";
