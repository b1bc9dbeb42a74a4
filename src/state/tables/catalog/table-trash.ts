// Deleted tables in the trash. Only the catalog has lost them, so one comes back in one step. As
// after a restore at AWS, its stream and its point-in-time recovery are off then.

import { KeySpace, TrashBin, type TrashEntry } from "../../keyspace/index.ts";
import { reviewHistory } from "../backups/recovery.ts";
import { recordKey } from "../items/records.ts";
import { scheduleDrop } from "../maintenance/drop-records.ts";
import { cancelJob, findJob, scheduleJob } from "../maintenance/job-queue.ts";
import type { Job, Now, TableTransaction } from "../maintenance/job.ts";
import { findTable, findTableById, putTable, removeTable } from "./catalog.ts";
import type { TableSchema } from "./schema.ts";

export interface TrashedTable extends TrashEntry {
  readonly table: TableSchema;
  /** If it had not ended. */
  readonly indexExpiry?: Job | undefined;
}

export const tableTrash: TrashBin<TrashedTable> = new TrashBin(recordKey("trash"));

const nameLengthMax = 255;

export function trashTable(
  transaction: TableTransaction,
  table: TableSchema,
  { clockMs }: Now,
  user: string,
): void {
  const id = new KeySpace(transaction, transaction).takeId();
  const indexExpiry = findJob(transaction, { kind: "indexExpiry", id: table.id });
  tableTrash.put(transaction, { id, command: "DeleteTable", user, clockMs, table, indexExpiry });
  cancelJob(transaction, "indexExpiry", table.id);
  cancelJob(transaction, "expireItems", table.id);
}

export function discardTable(transaction: TableTransaction, entry: TrashedTable, now: Now): void {
  // Items come last, since a backup may still have to copy them.
  const kinds = ["tags", "expiry", "indexEntry", "counts", "item"] as const;
  scheduleDrop(transaction, [entry.table.id], kinds, now);
  tableTrash.delete(transaction, entry.id);
}

/** Returns its name: another one if a new table has taken its own. */
export function restoreTable(transaction: TableTransaction, entry: TrashedTable, now: Now): string {
  const { table, indexExpiry } = entry;
  if (findTableById(transaction, table.id) !== undefined) {
    cancelJob(transaction, "endTransition", table.id);
    removeTable(transaction, table);
  }
  let { name } = table;
  for (let count = 1; findTable(transaction, name) !== undefined; count++) {
    const suffix = `-restored-${count}`;
    name = table.name.slice(0, nameLengthMax - suffix.length) + suffix;
  }
  putTable(transaction, { ...table, name, stream: undefined });
  reviewHistory(transaction, table.id, now);
  if (indexExpiry !== undefined) {
    scheduleJob(transaction, "indexExpiry", table.id, now.clockMs, indexExpiry.state);
  }
  scheduleJob(transaction, "expireItems", table.id, now.unixMs);
  tableTrash.delete(transaction, entry.id);
  return name;
}
