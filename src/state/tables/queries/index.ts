// queries: Query, Scan and the search of vector indexes, over any reader of the data store.
//
// A request is first planned against the schema, which throws all of its errors (ranges.ts,
// search-plan.ts). It is then read in steps (page-reader.ts, search.ts): at once if it is short, or
// on a pinned revision with pauses between them. A step first reads and then keeps what it has
// read, so one that misses a record repeats only itself.

export type * from "./page.ts";
export * from "./page-reader.ts";
export * from "./ranges.ts";
export * from "./search.ts";
export * from "./search-plan.ts";
export * from "./sources.ts";
