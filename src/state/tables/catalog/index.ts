// catalog: the schemas of tables, and the commands that create, change and delete them.

export * from "./catalog.ts";
export { applyCatalogCommand, type CatalogCommand, catalogCommandKinds } from "./commands.ts";
export type { TableDefinition } from "./create-table.ts";
export { checkIndexes } from "./index-rules.ts";
export * from "./schema.ts";
export { reportTable, type TableReport } from "./table-report.ts";
export { checkTagCount, readTags, type Tag, taggedTable } from "./tags.ts";
export {
  type BillingMode,
  changedCapacity,
  checkCapacity,
  checkIndexCapacity,
} from "./update-capacity.ts";
export { oneIndexAtATime } from "./update-indexes.ts";
export type { TableChange } from "./update-table.ts";
export { discardTable, restoreTable, tableTrash, type TrashedTable } from "./table-trash.ts";
