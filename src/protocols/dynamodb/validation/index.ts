// validation: reads the members of requests, and refuses them in AWS's words.
//
// Types come first (members.ts), then the constraints of the model (constraints.ts, names.ts), then
// attribute values. What depends on a table's schema is decided where the table is read or written.

export * from "./attribute-values.ts";
export * from "./constraints.ts";
export * from "./layers.ts";
export * from "./members.ts";
export * from "./names.ts";
