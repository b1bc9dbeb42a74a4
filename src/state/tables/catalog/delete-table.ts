// Deletes a table. Its name is free after a moment, and its records go to the trash.

import { endRecovery } from "../backups/recovery.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { closeStream } from "../streams/streams.ts";
import { validationError } from "../table-error.ts";
import { putTable } from "./catalog.ts";
import { allIndexesOf, type TableSchema } from "./schema.ts";
import { trashTable } from "./table-trash.ts";
import { beginTransition, stillInUse } from "./transitions.ts";

/** Throws TableError. */
export function deleteTable(
  transaction: TableTransaction,
  table: TableSchema,
  now: Now,
  user: string,
): void {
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
  trashTable(transaction, table, now, user);
}
