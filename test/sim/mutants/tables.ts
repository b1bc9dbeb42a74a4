// Mutants of DynamoDB's tables.

import type { Mutant } from "./mutant.ts";

const flags = ["--dynamodb"];

export const tableMutants: readonly Mutant[] = [
  {
    name: "stale-index-entry",
    bug: "an item whose index key changes keeps its old entry beside the new one",
    file: "src/state/tables/items/item-writer.ts",
    find: "(next === undefined || !equalBytes(old.key, next.key))",
    replace: "next === undefined",
    flags,
  },
  {
    name: "transaction-twice",
    bug: "a token is forgotten within a tenth of a second, so a repeated transaction counts twice",
    file: "src/state/tables/items/write-executor.ts",
    find: "useToken(this.#transaction, token, this.#now.clockMs);",
    replace: "useToken(this.#transaction, token, this.#now.clockMs - 599_900);",
    flags,
  },
  {
    name: "expiry-not-in-stream",
    bug: "a stream does not tell of the items that their time to live deletes",
    file: "src/state/tables/items/item-writer.ts",
    find: "    if (isRecorded) {",
    replace: "    if (isRecorded && !change.isExpiry) {",
    flags,
  },
  {
    name: "old-deadline-kept",
    bug: "an item is deleted at a deadline that it no longer has",
    file: "src/state/tables/items/item-writer.ts",
    find: "    if (oldMs !== undefined) {",
    replace: "    if (oldMs !== undefined && after === undefined) {",
    flags,
  },
];
