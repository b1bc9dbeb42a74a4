// items: the records of items and of their index entries, and the actions that write them.

export * from "./actions.ts";
export * from "./cost.ts";
export { type Counts, countsKeyOf, readCounts } from "./counts.ts";
export { keyNamesOf } from "./index-entries.ts";
export * from "./item-writer.ts";
export { checkItemKeys, checkKey, checkKeyValues, hasKey } from "./key-rules.ts";
export * from "./keys.ts";
export * from "./read-item.ts";
export * from "./records.ts";
export { expireTokens, tokenLifetimeMs } from "./tokens.ts";
export {
  attempt,
  type CancellationReason,
  checkTransactionSize,
  hasDuplicates,
  transactionCanceled,
} from "./transactions.ts";
export * from "./write-codec.ts";
export * from "./write-executor.ts";
