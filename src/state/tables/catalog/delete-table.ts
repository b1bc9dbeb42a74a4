// Deletes a table. Its name is free after a moment, and its records go in the background.

import { endRecovery } from "../backups/recovery.ts";
import { scheduleDrop } from "../maintenance/drop-records.ts";
import { cancelJob } from "../maintenance/job-queue.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { closeStream } from "../streams/streams.ts";
import { validationError } from "../table-error.ts";
import { putTable } from "./catalog.ts";
import { allIndexesOf, type TableSchema } from "./schema.ts";
import { beginTransition, stillInUse } from "./transitions.ts";

/** Throws TableError. */
export function deleteTable(transaction: TableTransaction, table: TableSchema, now: Now): void {
  const { id, name } = table;
  if (table.settings.isProtected) {
    throw validationError(
      "Resource cannot be deleted as it is currently protected against deletion. " +
        "Disable deletion protection first.",
    );
  }
  if (allIndexesOf(table).some(({ state }) => state !== "active")) {
    throw stillInUse("Cannot delete table while indexes are being created, updated, or deleted.");
  }
  if (table.transition === "UPDATING") {
    throw stillInUse(`Table: ${name} is in the process of being updated.`);
  }
  closeStream(transaction, table, now);
  endRecovery(transaction, id, now);
  putTable(transaction, beginTransition(transaction, table, "DELETING", now));
  cancelJob(transaction, "indexExpiry", id);
  cancelJob(transaction, "expireItems", id);
  // Items come last, since a backup may still have to copy them.
  scheduleDrop(transaction, [id], ["tags", "expiry", "indexEntry", "counts", "item"], now);
}
