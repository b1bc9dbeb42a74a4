// What all SELECTs have in common: the table or index that they read, and their columns.

import { fromUtf8Exactly } from "../../../base/index.ts";
import {
  allIndexesOf,
  findSource,
  type Item,
  type Source,
  type TableSchema,
  valueAt,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import type { JsonPart } from "../json-splice.ts";
import { selectItem } from "./actions.ts";
import { type Column, compileColumns } from "./compiler/paths.ts";
import type { Select } from "./compiler/statements.ts";

export interface Selection {
  readonly source: Source;
  /** Undefined for `*`. */
  readonly columns: readonly Column[] | undefined;
}

export function resolveSelection(select: Select, table: TableSchema): Selection {
  const isKnown = allIndexesOf(table).some(
    ({ name, state }) => name === select.index && state !== "allocating",
  );
  if (select.index !== undefined && !isKnown) {
    // Query and Scan add the name.
    throw validationError("The table does not have the specified index");
  }
  const source = findSource(table, select.index, "Scan");
  const { partitionKey, sortKey } = source.index ?? table;
  if (partitionKey.length > 1 || sortKey.length > 1) {
    throw validationError(
      "PartiQL statements cannot be executed on tables with multi-attribute HASH keys or " +
        "multi-attribute RANGE keys.",
    );
  }
  return { source, columns: select.columns && compileColumns(select.columns) };
}

/** In a batch or a transaction a SELECT asks for the key of a table and for nothing else. */
export function planItemRead(
  select: Select,
  table: TableSchema,
  operation: "BatchExecuteStatement" | "ExecuteTransaction",
): Pick<Selection, "columns"> & { readonly key: Item } {
  const { source, columns } = resolveSelection(select, table);
  const selection = source.index === undefined ? selectItem(table, select.where) : undefined;
  if (selection === undefined || selection.conditions.length > 0) {
    throw validationError(
      `Select statements within ${operation} must specify the primary key in the where clause.`,
    );
  }
  return { key: selection.key, columns };
}

/** What is returned of an item, given as its JSON. */
export function selectedJson(json: Uint8Array, columns: Selection["columns"]): JsonPart {
  if (columns === undefined) {
    return json;
  }
  const item = JSON.parse(fromUtf8Exactly(json)) as Item;
  const found = columns.filter(({ path }) => valueAt(item, path) !== undefined);
  return JSON.stringify(
    Object.fromEntries(found.map(({ name, path }) => [name, valueAt(item, path)])),
  );
}
