// The commands that change the catalog, as they stand in the log, and how each is applied.

import type { Now, TableTransaction } from "../maintenance/job.ts";
import { existingTable } from "./catalog.ts";
import { createTable, type TableDefinition } from "./create-table.ts";
import { deleteTable } from "./delete-table.ts";
import { reportTable, type TableReport } from "./table-report.ts";
import { changeTags, type Tag, taggedTable } from "./tags.ts";
import { changeTimeToLive, type TimeToLiveChange } from "./time-to-live.ts";
import { activateTable, requireChangeable } from "./transitions.ts";
import { type TableChange, updateTable } from "./update-table.ts";

export interface TagChange {
  /** As the request has spelt it. */
  readonly arn: string;
  readonly added: readonly Tag[];
  readonly removedKeys: readonly string[];
}

/** `name` is that of the table. */
export type CatalogCommand = { readonly name: string } & (
  | ({ readonly kind: "createTable" } & TableDefinition)
  | ({ readonly kind: "updateTable" } & TableChange)
  | ({ readonly kind: "updateTimeToLive" } & TimeToLiveChange)
  | ({ readonly kind: "updateTags" } & TagChange)
  | { readonly kind: "deleteTable" }
  /** Somebody is about to learn that the table is active (transitions.ts). */
  | { readonly kind: "activateTable" }
);

export const catalogCommandKinds: readonly CatalogCommand["kind"][] = [
  "createTable",
  "updateTable",
  "updateTimeToLive",
  "updateTags",
  "deleteTable",
  "activateTable",
];

/** Throws TableError, after which the transaction must be rolled back. */
export function applyCatalogCommand(
  transaction: TableTransaction,
  command: CatalogCommand,
  now: Now,
  user = "",
): TableReport {
  if (command.kind === "createTable") {
    return reportTable(transaction, createTable(transaction, command, now));
  }
  const table =
    command.kind === "updateTags"
      ? taggedTable(transaction, command.name, command.arn)
      : existingTable(transaction, command.name);
  if (command.kind === "activateTable") {
    return reportTable(transaction, activateTable(transaction, table));
  }
  requireChangeable(table);
  switch (command.kind) {
    case "updateTable": {
      const { capacity, addedIndex, droppedIndex, stream } = command;
      const status = (capacity ?? addedIndex ?? droppedIndex ?? stream) && "UPDATING";
      return reportTable(transaction, updateTable(transaction, table, command, now), status);
    }
    case "deleteTable":
      deleteTable(transaction, table, now, user);
      return reportTable(transaction, table, "DELETING");
    case "updateTimeToLive":
      changeTimeToLive(transaction, table, command, now);
      break;
    case "updateTags":
      changeTags(transaction, table.id, command.added, command.removedKeys);
      break;
  }
  return reportTable(transaction, table);
}
