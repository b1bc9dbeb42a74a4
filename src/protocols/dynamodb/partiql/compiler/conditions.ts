// Compiles a WHERE clause to the tree that condition and filter expressions have.

import {
  type AttributeType,
  type Comparator,
  type Condition,
  type Operand,
  type Path,
  sumOf,
} from "../../../../state/tables/index.ts";
import { validationError } from "../../errors.ts";
import {
  attributeTypeProblem,
  inCountText,
  inOperandsMax,
  operandCountText,
  operandProblem,
  operatorCountText,
  operatorsMax,
  pathRequiredText,
} from "../../expressions/index.ts";
import type { Call, Expression, Operation } from "../syntax/tree.ts";
import { compileValue, isValue, type Parameters } from "./literals.ts";
import { compilePath, isPath } from "./paths.ts";
import { misplaced, refusalAt, refuseIf } from "./refusals.ts";

/** What `IS type` tests for. DynamoDB has nothing like PartiQL's other types. */
const testedTypes: ReadonlyMap<string, readonly AttributeType[]> = new Map([
  ["null", ["NULL"]],
  ["bool", ["BOOL"]],
  ["boolean", ["BOOL"]],
  ["string", ["S"]],
  ["decimal", ["N"]],
  ["numeric", ["N"]],
  ["blob", ["B"]],
  ["list", ["L"]],
  ["struct", ["M"]],
  ["tuple", ["M"]],
  ["bag", ["SS", "NS", "BS"]],
]);

/** It has the limit of any other condition, which bounds what it costs to decide it. */
export function compileWhere(where: Expression, parameters: Parameters): Condition {
  const condition = compileCondition(where, parameters);
  const count = countOperators(condition);
  if (count > operatorsMax) {
    throw validationError(operatorCountText(count));
  }
  return condition;
}

function countOperators(condition: Condition): number {
  if ("conditions" in condition) {
    return condition.conditions.length - 1 + sumOf(condition.conditions, countOperators);
  }
  return condition.kind === "not" ? 1 + countOperators(condition.condition) : 1;
}

function compileCondition(expression: Expression, parameters: Parameters): Condition {
  switch (expression.kind) {
    case "operation":
      return compileOperation(expression, parameters);
    case "call":
      return checked(compileFunction(expression, parameters));
    case "is":
      return compileTypeTest(expression, parameters);
    default:
      throw misplaced(expression);
  }
}

/** The conditions that must all hold for this one to hold. */
export function conjunctsOf(condition: Condition | undefined): readonly Condition[] {
  if (condition === undefined) {
    return [];
  }
  return condition.kind === "and" ? condition.conditions.flatMap(conjunctsOf) : [condition];
}

function checked(test: Condition): Condition {
  refuseIf(operandProblem(test));
  return test;
}

function compileOperation(operation: Operation, parameters: Parameters): Condition {
  const { operator, operands } = operation;
  const operandAt = (at: number): Operand => compileOperand(operands[at] as Expression, parameters);
  switch (operator) {
    case "and":
    case "or":
      return {
        kind: operator,
        conditions: operands.map((each) => compileCondition(each, parameters)),
      };
    case "not":
      return { kind: "not", condition: compileCondition(operands[0] as Expression, parameters) };
    case "between":
      return checked({
        kind: "between",
        operand: operandAt(0),
        lower: operandAt(1),
        upper: operandAt(2),
      });
    case "in":
      return compileIn(operandAt(0), operands[1] as Expression, parameters);
    case "=":
    case "<>":
    case "<":
    case "<=":
    case ">":
    case ">=":
      return compileComparison(operator, operands as [Expression, Expression], parameters);
    default:
      throw refusalAt(
        `Unsupported operator in Condition Expression. Operator: ${operator}`,
        operation,
      );
  }
}

function isPredicate(expression: Expression): boolean {
  return expression.kind === "call" && expression.name !== "size";
}

function compileComparison(
  kind: Comparator,
  [left, right]: readonly [Expression, Expression],
  parameters: Parameters,
): Condition {
  if (!isPredicate(left) && !isPredicate(right)) {
    return checked({
      kind,
      left: compileOperand(left, parameters),
      right: compileOperand(right, parameters),
    });
  }
  // `attribute_exists(a) = true`
  const [predicate, other] = isPredicate(left) ? [left, right] : [right, left];
  const condition = compileCondition(predicate, parameters);
  const truth = isValue(other) ? compileValue(other, parameters) : undefined;
  if (truth === undefined || !("BOOL" in truth) || (kind !== "=" && kind !== "<>")) {
    throw refusalAt("The function is not allowed to be used this way in an expression", predicate);
  }
  return truth.BOOL === (kind === "=") ? condition : { kind: "not", condition };
}

function compileIn(operand: Operand, list: Expression, parameters: Parameters): Condition {
  if (list.kind !== "list" || list.elements.length === 0) {
    throw validationError(
      "IN operator must have a left hand argument of type Variable Reference and right hand " +
        "argument of type Seq with at least one member",
    );
  }
  const { length } = list.elements;
  if (length > inOperandsMax) {
    throw validationError(inCountText(length));
  }
  return checked({
    kind: "in",
    operand,
    list: list.elements.map((element) => compileOperand(element, parameters)),
  });
}

function compileTypeTest(test: Expression & { kind: "is" }, parameters: Parameters): Condition {
  if (test.type === "missing") {
    return { kind: "attribute_not_exists", path: pathOperandOf("IS MISSING", test.operand) };
  }
  const types = testedTypes.get(test.type);
  if (types === undefined) {
    throw refusalAt(`Unsupported data type: ${test.type.toUpperCase()}`, test);
  }
  const operand = compileOperand(test.operand, parameters);
  const conditions = types.map((type) => checked({ kind: "attribute_type", operand, type }));
  return conditions.length === 1 ? (conditions[0] as Condition) : { kind: "or", conditions };
}

function compileFunction(call: Call, parameters: Parameters): Condition {
  const { name } = call;
  switch (name) {
    case "attribute_exists":
    case "attribute_not_exists":
      return { kind: name, path: pathOperandOf(name, onlyOperandOf(call)) };
    case "begins_with":
    case "contains": {
      const [left, right] = bothOperandsOf(call, (each) => compileOperand(each, parameters));
      return { kind: name, left, right };
    }
    case "attribute_type": {
      const [operand, type] = bothOperandsOf(call, (each) => compileOperand(each, parameters));
      refuseIf(attributeTypeProblem(type));
      return { kind: name, operand, type: (type as TypeName).value.S };
    }
    case "size":
      throw validationError(
        "The function is not allowed to be used this way in an expression; function: size",
      );
    default:
      throw misplaced(call);
  }
}

type TypeName = Operand & { readonly value: { readonly S: AttributeType } };

function compileOperand(expression: Expression, parameters: Parameters): Operand {
  if (isPath(expression)) {
    return { kind: "path", path: compilePath(expression) };
  }
  if (isValue(expression)) {
    return { kind: "value", value: compileValue(expression, parameters) };
  }
  if (expression.kind === "call" && expression.name === "size") {
    return { kind: "size", operand: compileOperand(onlyOperandOf(expression), parameters) };
  }
  throw misplaced(expression);
}

/** The operand of a function that takes only a document path. */
export function pathOperandOf(name: string, operand: Expression): Path {
  if (!isPath(operand)) {
    throw validationError(pathRequiredText(name));
  }
  return compilePath(operand);
}

function checkOperandCount({ name, operands }: Call, count: number): void {
  if (operands.length !== count) {
    throw validationError(operandCountText(name, operands.length));
  }
}

function onlyOperandOf(call: Call): Expression {
  checkOperandCount(call, 1);
  return call.operands[0] as Expression;
}

export function bothOperandsOf<T>(call: Call, compile: (operand: Expression) => T): [T, T] {
  checkOperandCount(call, 2);
  return call.operands.map((operand) => compile(operand)) as [T, T];
}
