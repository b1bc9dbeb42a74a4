// Tells a table's stream and its history of a change, in the transaction that makes it.

import { keepBeforeImage } from "../backups/history.ts";
import type { TableSchema } from "../catalog/schema.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { appendStreamRecord } from "../streams/stream-records.ts";
import type { ItemChange } from "./item-change.ts";

/** Whether `recordChange` has anything to do. Other tables need not even compare their items. */
export function recordsChanges({ stream, keepsHistory }: TableSchema): boolean {
  return stream?.isEnabled === true || keepsHistory === true;
}

/** The item differs from what it was. */
export function recordChange(
  transaction: TableTransaction,
  table: TableSchema,
  change: ItemChange,
  { clockMs, unixMs }: Now,
): void {
  if (table.stream?.isEnabled === true) {
    appendStreamRecord(transaction, table, table.stream, change, unixMs);
  }
  if (table.keepsHistory === true) {
    keepBeforeImage(transaction, table.id, change.key, change.before, clockMs);
  }
}
