// The errors for what is well formed PartiQL, but nothing that DynamoDB executes.

import { type DynamoDbError, validationError } from "../../errors.ts";
import { type Expression, formatPosition } from "../syntax/tree.ts";

export function refusalAt(text: string, { at }: Expression): DynamoDbError {
  return validationError(`${text} at ${formatPosition(at)}`);
}

/** Throws if one of the rules that PartiQL shares with expressions has found a problem. */
export function refuseIf(problem: string | undefined): void {
  if (problem !== undefined) {
    throw validationError(problem);
  }
}

const kindNames: Readonly<Record<Expression["kind"], string>> = {
  string: "STRING",
  number: "DECIMAL",
  boolean: "BOOL",
  null: "NULL",
  missing: "Missing",
  star: "Star",
  name: "Id",
  parameter: "Parameter",
  path: "Path",
  list: "List",
  bag: "Bag",
  tuple: "Struct",
  call: "Call",
  operation: "NAry",
  is: "IsType",
  select: "Select",
  insert: "Dml",
  update: "Dml",
  delete: "Dml",
};

/** What AWS's errors call an expression of this kind. */
export function kindNameOf(expression: Expression): string {
  const isInteger = expression.kind === "number" && /^-?\d+$/.test(expression.text);
  return isInteger ? "INT" : kindNames[expression.kind];
}

/** For an expression that cannot stand where it does. */
export function misplaced(expression: Expression): DynamoDbError {
  if (expression.kind === "call") {
    return refusalAt(`Unrecognized function: ${expression.name}`, expression);
  }
  const what =
    expression.kind === "operation" ? expression.operator.toUpperCase() : kindNameOf(expression);
  return refusalAt(`Unsupported token in expression: ${what}`, expression);
}
