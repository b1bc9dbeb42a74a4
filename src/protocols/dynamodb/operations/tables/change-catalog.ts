// Proposes a command on the catalog for a request.

import {
  type CatalogCommand,
  TableError,
  type TableReport,
} from "../../../../state/tables/index.ts";
import { catalogChange } from "../../commands/catalog-change.ts";
import type { RequestContext } from "../../context.ts";

/** Only what leads to more data is refused at the quota: a full table can still be managed. */
function addedBytesOf(command: CatalogCommand): number | undefined {
  const addsIndex = command.kind === "updateTable" && command.addedIndex !== undefined;
  return addsIndex || command.kind === "createTable" ? 0 : undefined;
}

export async function changeCatalog(
  { executor, caller }: RequestContext,
  command: CatalogCommand,
): Promise<TableReport> {
  const outcome = await executor.propose(caller, catalogChange, command, addedBytesOf(command));
  if (outcome instanceof TableError) {
    throw outcome;
  }
  return outcome;
}
