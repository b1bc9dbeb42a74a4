// Compiles SET and REMOVE clauses to the actions that update expressions have.

import { isDeepStrictEqual } from "node:util";
import {
  isSet,
  type Path,
  pathClash,
  type Term,
  type Update,
  type UpdateAction,
} from "../../../../state/tables/index.ts";
import { termProblem } from "../../expressions/index.ts";
import type { Call, Expression, UpdateSyntax } from "../syntax/tree.ts";
import { bothOperandsOf, pathOperandOf } from "./conditions.ts";
import { compileValue, isValue, type Parameters } from "./literals.ts";
import { compilePath, isPath } from "./paths.ts";
import { misplaced, refusalAt, refuseIf } from "./refusals.ts";

export function compileUpdate(changes: UpdateSyntax["changes"], parameters: Parameters): Update {
  const update = changes.map(({ target, value }): UpdateAction => {
    const path = compilePath(target);
    if (value === undefined) {
      return { kind: "REMOVE", path };
    }
    return value.kind === "call" && (value.name === "set_add" || value.name === "set_delete")
      ? compileSetFunction(path, value, parameters)
      : { kind: "SET", path, term: compileAssigned(value, parameters) };
  });
  refuseIf(pathClash(update.map(({ path }) => path)));
  return update;
}

function compileSetFunction(path: Path, call: Call, parameters: Parameters): UpdateAction {
  const name = call.name.toUpperCase();
  const [set, members, ...more] = call.operands;
  if (set === undefined || members === undefined || more.length > 0) {
    throw refusalAt(`${name} must have exactly two arguments`, call);
  }
  if (!isPath(set) || !isDeepStrictEqual(compilePath(set), path)) {
    throw refusalAt(`The first argument to ${name} must equal the assignment value`, call);
  }
  const value = isValue(members) ? compileValue(members, parameters) : undefined;
  if (value === undefined || !isSet(value)) {
    // AWS points at the first argument.
    throw refusalAt(`The second argument to ${name} must be a value with type SET`, set);
  }
  return { kind: name === "SET_ADD" ? "ADD" : "DELETE", path, value };
}

/** As in an update expression, there is at most one sum or difference, and it is outermost. */
function compileAssigned(expression: Expression, parameters: Parameters): Term {
  if (expression.kind === "operation" && expression.operands.length === 2) {
    const { operator: kind, operands } = expression;
    if (kind === "+" || kind === "-") {
      const [left, right] = operands.map((each) => compileTerm(each, parameters)) as [Term, Term];
      return checked({ kind, left, right });
    }
  }
  return compileTerm(expression, parameters);
}

function compileTerm(expression: Expression, parameters: Parameters): Term {
  if (isPath(expression)) {
    return { kind: "path", path: compilePath(expression) };
  }
  if (isValue(expression)) {
    return { kind: "value", value: compileValue(expression, parameters) };
  }
  if (expression.kind === "call" && expression.name === "list_append") {
    const [left, right] = bothOperandsOf(expression, (each) => compileTerm(each, parameters));
    return checked({ kind: "list_append", left, right });
  }
  if (expression.kind === "call" && expression.name === "if_not_exists") {
    const [first, second] = bothOperandsOf(expression, (each) => each);
    const path = pathOperandOf(expression.name, first);
    return { kind: "if_not_exists", path, otherwise: compileTerm(second, parameters) };
  }
  throw misplaced(expression);
}

function checked(term: Term): Term {
  refuseIf(termProblem(term));
  return term;
}
