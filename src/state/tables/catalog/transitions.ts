// The states that a table passes through when it is created, deleted, or its capacity changes.
//
// The work itself is done when the command is applied. AWS takes seconds, and refuses requests
// meanwhile. So does this, for a moment: a program that does not wait fails here as it would there.
// A job ends the state. Describing a table that is created or updated ends it at once, so that the
// waiters of SDKs need not sleep.

import { cancelJob, scheduleJob } from "../maintenance/job-queue.ts";
import type { JobStep, Now, TableTransaction } from "../maintenance/job.ts";
import { TableError } from "../table-error.ts";
import { findTableById, putTable, removeTable } from "./catalog.ts";
import { statusOf, type TableSchema, type Transition } from "./schema.ts";

const transitionMs = 250;

/** The caller stores the table that it returns. */
export function beginTransition(
  transaction: TableTransaction,
  table: TableSchema,
  transition: Transition,
  { clockMs }: Now,
  durationMs = transitionMs,
): TableSchema {
  scheduleJob(transaction, "endTransition", table.id, clockMs + durationMs);
  return { ...table, transition };
}

/** Makes a table active that is being created or updated. */
export function activateTable(transaction: TableTransaction, table: TableSchema): TableSchema {
  if (table.transition === undefined || table.transition === "DELETING") {
    return table;
  }
  const active = { ...table, transition: undefined };
  cancelJob(transaction, "endTransition", table.id);
  putTable(transaction, active);
  return active;
}

/** Its id is the table's. */
export const endTransition: JobStep = (transaction, { id }) => {
  const table = findTableById(transaction, id);
  if (table?.transition === "DELETING") {
    removeTable(transaction, table);
  } else if (table !== undefined) {
    activateTable(transaction, table);
  }
  return undefined;
};

export function stillInUse(detail: string): TableError {
  const message = `Attempt to change a resource which is still in use: ${detail}`;
  return new TableError("ResourceInUseException", message);
}

/** Throws TableError for a table that is being created or deleted. */
export function requireChangeable(table: TableSchema): void {
  const status = statusOf(table);
  if (status === "CREATING" || status === "DELETING") {
    const action = status === "CREATING" ? "created" : "deleted";
    throw stillInUse(`Table is being ${action}: ${table.name}`);
  }
}
