// expressions: the syntax trees of conditions, updates and projections, and their evaluation.

export * from "./conditions.ts";
export { formatPath, pathClash, valueAt } from "./paths.ts";
export * from "./projections.ts";
export type * from "./trees.ts";
export * from "./updates.ts";
