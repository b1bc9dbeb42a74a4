// Turns what was written into the trees that are evaluated: it fills in the placeholders and checks
// the operands, one condition after the other as AWS does.

import {
  type AttributeType,
  type Comparator,
  type Condition,
  type Operand,
  type Path,
  pathClash,
  type Projection,
  type Term,
  type Update,
  type UpdateAction,
} from "../../../state/tables/index.ts";
import type { UpdateSyntax } from "./checked-syntax.ts";
import { ExpressionError, refuse } from "./expression-error.ts";
import {
  actionValueProblem,
  attributeTypeProblem,
  inCountText,
  operandCountText,
  operandProblem,
  pathRequiredText,
  termProblem,
} from "./operand-rules.ts";
import type { Placeholders } from "./placeholders.ts";
import {
  type ActionSyntax,
  type Application,
  conditionFunctions,
  isLogical,
  type PathSyntax,
  type Syntax,
  updateFunctions,
  type ValueSyntax,
} from "./syntax.ts";

/** @limit dynamodb: Operands in the list of IN. It is refused. */
export const inOperandsMax = 100;

function bindPath(syntax: PathSyntax, placeholders: Placeholders): Path {
  return syntax.elements.map((element) =>
    typeof element === "string" && element.startsWith("#") ? placeholders.name(element) : element,
  ) as unknown as Path;
}

function bindLeaf(syntax: PathSyntax | ValueSyntax, placeholders: Placeholders): Operand & Term {
  return syntax.kind === "path"
    ? { kind: "path", path: bindPath(syntax, placeholders) }
    : { kind: "value", value: placeholders.value(syntax.placeholder) };
}

function checkOperandCount({ kind, name, operands }: Application): void {
  const count = operands.length;
  if (
    kind === "function" &&
    count !== (conditionFunctions.get(name) ?? updateFunctions.get(name))
  ) {
    refuse(operandCountText(name, count));
  }
  if (name === "IN" && count - 1 > inOperandsMax) {
    refuse(inCountText(count - 1));
  }
}

function pathOf(operand: Operand | Term, functionName: string): Path {
  if (operand.kind !== "path") {
    throw new ExpressionError(pathRequiredText(functionName));
  }
  return operand.path;
}

/** The parser and `checkOperandCount` see to it that there are as many as the operator takes. */
type Operands = readonly [Operand, Operand, Operand, ...Operand[]];

function bindOperands(syntax: Application, placeholders: Placeholders): Operands {
  const operands = syntax.operands.map((operand): Operand => {
    return "operands" in operand
      ? { kind: "size", operand: bindOperands(operand, placeholders)[0] }
      : bindLeaf(operand, placeholders);
  });
  checkOperandCount(syntax);
  return operands as unknown as Operands;
}

function testOf(name: string, operands: Operands): Condition {
  const [first, second, third] = operands;
  switch (name) {
    case "BETWEEN":
      return { kind: "between", operand: first, lower: second, upper: third };
    case "IN":
      return { kind: "in", operand: first, list: operands.slice(1) };
    case "attribute_exists":
    case "attribute_not_exists":
      return { kind: name, path: pathOf(first, name) };
    case "attribute_type":
      refuse(attributeTypeProblem(second));
      return {
        kind: name,
        operand: first,
        type: (second as { value: { S: AttributeType } }).value.S,
      };
    case "begins_with":
    case "contains":
      return { kind: name, left: first, right: second };
    default:
      return { kind: name as Comparator, left: first, right: second };
  }
}

export function bindCondition(syntax: Application, placeholders: Placeholders): Condition {
  if (isLogical(syntax)) {
    const conditions = syntax.operands.map((part) =>
      bindCondition(part as Application, placeholders),
    );
    return syntax.name === "NOT"
      ? { kind: "not", condition: conditions[0] as Condition }
      : { kind: syntax.name === "AND" ? "and" : "or", conditions };
  }
  const test = testOf(syntax.name, bindOperands(syntax, placeholders));
  refuse(operandProblem(test));
  return test;
}

function bindTerm(syntax: Syntax, placeholders: Placeholders): Term {
  if (!("operands" in syntax)) {
    return bindLeaf(syntax, placeholders);
  }
  const operands = syntax.operands.map((operand) => bindTerm(operand, placeholders));
  checkOperandCount(syntax);
  const [left, right] = operands as [Term, Term];
  if (syntax.name === "if_not_exists") {
    return { kind: syntax.name, path: pathOf(left, syntax.name), otherwise: right };
  }
  const term: Term = { kind: syntax.name as "+" | "-" | "list_append", left, right };
  refuse(termProblem(term));
  return term;
}

function bindAction(syntax: ActionSyntax, path: Path, placeholders: Placeholders): UpdateAction {
  if (syntax.kind === "REMOVE") {
    return { kind: syntax.kind, path };
  }
  if (syntax.kind === "SET") {
    return { kind: syntax.kind, path, term: bindTerm(syntax.term, placeholders) };
  }
  const value = placeholders.value(syntax.term.placeholder);
  refuse(actionValueProblem(syntax.kind, value));
  return { kind: syntax.kind, path, value };
}

export function bindUpdate(syntax: UpdateSyntax, placeholders: Placeholders): Update {
  for (const placeholder of syntax.placeholders) {
    placeholders.require(placeholder);
  }
  const targets = syntax.actions.map((action) => action.path);
  const paths = bindProjection(targets, placeholders);
  return syntax.actions.map((action, at) => bindAction(action, paths[at] as Path, placeholders));
}

export function bindProjection(
  syntax: readonly PathSyntax[],
  placeholders: Placeholders,
): Projection {
  const paths = syntax.map((path) => bindPath(path, placeholders));
  refuse(pathClash(paths));
  return paths;
}
