// vectors: what a vector index holds of an item, and what that costs. queries/ searches them.

export * from "./entries.ts";
export * from "./floats.ts";
export * from "./sizes.ts";
