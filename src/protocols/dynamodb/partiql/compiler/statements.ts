// Compiles a statement with its parameters, as far as that is possible without the table's schema.

import type { Condition, Item, Path, Update } from "../../../../state/tables/index.ts";
import { validationError } from "../../errors.ts";
import { isValidName } from "../../table-names.ts";
import { parse } from "../syntax/statement-parser.ts";
import type {
  Call,
  DeleteSyntax,
  Expression,
  InsertSyntax,
  Returning,
  SelectSyntax,
  StatementSyntax,
  UpdateSyntax,
} from "../syntax/tree.ts";
import { compileWhere } from "./conditions.ts";
import { compileItem, type Parameters } from "./literals.ts";
import { compilePath, isPath } from "./paths.ts";
import { kindNameOf } from "./refusals.ts";
import { compileUpdate } from "./updates.ts";

export interface Select {
  readonly kind: "select";
  readonly table: string;
  readonly index: string | undefined;
  /** Undefined for `*`. Not compiled yet: AWS looks at the table and the index first. */
  readonly columns: readonly Expression[] | undefined;
  readonly where: Condition | undefined;
  readonly orderBy: readonly { readonly path: Path; readonly isDescending: boolean }[];
}

/** Plain JSON, in which nothing is left of how the statement was spelled. */
export type Write = { readonly table: string; readonly returning?: Returning | undefined } & (
  | { readonly kind: "insert"; readonly item: Item }
  | { readonly kind: "update"; readonly where: Condition | undefined; readonly update: Update }
  | { readonly kind: "delete" | "exists"; readonly where: Condition | undefined }
);

export type Statement = Select | Write;

/** Throws a ValidationException. */
export function compileStatement(text: string, parameters: Parameters): Statement {
  const { expression, parameterCount } = parse(text);
  if (parameterCount !== parameters.length) {
    throw validationError("Number of parameters in request and statement don't match.");
  }
  switch (expression.kind) {
    case "select":
      return compileSelect(expression, parameters);
    case "insert":
      return compileInsert(expression, parameters);
    case "update":
    case "delete":
      return compileChange(expression, parameters);
    default:
      if (expression.kind === "call" && expression.name === "exists") {
        return compileExists(expression, parameters);
      }
      throw validationError(`Unsupported operation: ${kindNameOf(expression)}`);
  }
}

function compileSource({ source, hasAlias }: StatementSyntax): Pick<Select, "table" | "index"> {
  if (hasAlias) {
    throw validationError("Aliasing is not supported");
  }
  if (!isPath(source)) {
    throw validationError("Only select from a single table or index is supported.");
  }
  const [table, index, ...more] = compilePath(source);
  if (more.length > 0 || typeof index === "number") {
    throw validationError("A path may contain at most 2 components in the FROM clause");
  }
  if (!isValidName(table)) {
    throw validationError(
      "Table name should be within the length [3, 255] and only contain " +
        "'a-z', 'A-Z', '0-9', '-', '_', '.'.",
    );
  }
  return { table, index };
}

function compileSelect(select: SelectSyntax, parameters: Parameters): Select {
  return {
    kind: "select",
    ...compileSource(select),
    columns: select.columns,
    where: select.where && compileWhere(select.where, parameters),
    orderBy: select.orderBy.map(({ by, isDescending }) => ({
      path: compilePath(by),
      isDescending,
    })),
  };
}

function compileInsert(insert: InsertSyntax, parameters: Parameters): Write {
  const { table, index } = compileSource(insert);
  if (index !== undefined) {
    throw validationError(
      "FROM clause may only contain a single table name in data manipulation statements",
    );
  }
  if (!insert.isSingle) {
    throw validationError(
      "Unsupported operation: Inserting multiple items in a single statement is not supported, " +
        'use "INSERT INTO tableName VALUE item" instead',
    );
  }
  if (insert.returning !== undefined) {
    throw validationError("RETURNING clause is not supported in INSERT statements.");
  }
  return { kind: "insert", table, item: compileItem(insert.value, parameters) };
}

function tableOf({ table, index }: Pick<Select, "table" | "index">): string {
  if (index !== undefined) {
    throw validationError("This operation is not supported on an index");
  }
  return table;
}

function compileChange(change: UpdateSyntax | DeleteSyntax, parameters: Parameters): Write {
  const table = tableOf(compileSource(change));
  const { returning } = change;
  if (change.kind === "delete" && returning !== undefined && returning !== "ALL OLD") {
    throw validationError(
      `Invalid returning clause: RETURNING ${returning} *. ` +
        "Only RETURNING ALL OLD * is allowed in DELETE statements.",
    );
  }
  const update = change.kind === "update" ? compileUpdate(change.changes, parameters) : undefined;
  const where = change.where && compileWhere(change.where, parameters);
  return update === undefined
    ? { kind: "delete", table, where, returning }
    : { kind: "update", table, where, update, returning };
}

/** The error for an EXISTS that is no check of one item. */
export const unfitExistsText = "EXISTS() must contain a single item read with additional condition";

function compileExists({ operands: [select, ...more] }: Call, parameters: Parameters): Write {
  if (select?.kind !== "select" || more.length > 0) {
    throw validationError(unfitExistsText);
  }
  const compiled = compileSelect(select, parameters);
  return { kind: "exists", table: tableOf(compiled), where: compiled.where };
}
