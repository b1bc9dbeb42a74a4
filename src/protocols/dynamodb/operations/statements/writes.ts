// Executes write statements. Their tables' schemas are read first, since only a schema tells which
// equalities are the key.

import { permissionsOf } from "../../../../admission/index.ts";
import { QuorateError } from "../../../../base/index.ts";
import {
  type ActionResult,
  attempt,
  TableError,
  tableKeyRange,
  type TableSchema,
  usableTable,
} from "../../../../state/tables/index.ts";
import type { RequestContext } from "../../context.ts";
import { DynamoDbError, validationError } from "../../errors.ts";
import { type BoundWrite, duplicateItemText } from "../../partiql/actions.ts";
import type { Statement, Write } from "../../partiql/compiler/statements.ts";

/**
 * By name. The read is linearizable, so a table that is missing or another one by the time of the
 * write was deleted meanwhile. The caller needs the permission that each write needs and no other,
 * and without it does not learn of a table or its key.
 */
export async function readWrittenTables(
  { executor, handle: { auth }, caller }: RequestContext,
  writes: readonly Write[],
): Promise<(name: string) => TableSchema> {
  const tables: ReadonlyMap<string, TableSchema | TableError> = await executor.read(
    caller,
    [],
    (data) => new Map(writes.map(({ table }) => [table, attempt(() => usableTable(data, table))])),
  );
  for (const { kind, table } of auth.enabled ? writes : []) {
    const { key, rangeEnd } = tableKeyRange(table);
    const denial = permissionsOf(auth, caller)[kind === "exists" ? "read" : "write"](key, rangeEnd);
    if (denial !== undefined) {
      throw new QuorateError(denial);
    }
  }
  return (name) => {
    const table = tables.get(name) as TableSchema | TableError;
    if (table instanceof TableError) {
      throw table;
    }
    return table;
  };
}

export function refuseExists({ kind }: Statement): void {
  if (kind === "exists") {
    throw validationError("EXISTS can only be used in ExecuteTransaction write requests.");
  }
}

/** By itself, outside a transaction. */
export async function executeBound(
  { executor, caller }: RequestContext,
  { write, action }: BoundWrite,
): Promise<ActionResult> {
  try {
    const [result] = await executor.write(caller, { kind: "single", actions: [action] });
    return result as ActionResult;
  } catch (error) {
    const hasFailedCondition =
      error instanceof TableError && error.type === "ConditionalCheckFailedException";
    // The only condition of an INSERT is that its item is new.
    throw write.kind === "insert" && hasFailedCondition
      ? new DynamoDbError("DuplicateItemException", duplicateItemText, error.extra)
      : error;
  }
}
