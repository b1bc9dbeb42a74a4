// Takes the condition of a query apart into one condition for each key attribute.

import {
  type AttributeValue,
  type Condition,
  type KeyCondition,
  operandsOf,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";

/** What a comparison means when its operands change places. */
const mirrored = { "=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<=" } as const;

export function keyConditionsOf(condition: Condition): KeyCondition[] {
  const conditions = testsOf(condition).map(keyConditionOf);
  if (new Set(conditions.map(({ attribute }) => attribute)).size < conditions.length) {
    throw validationError(
      "Invalid KeyConditionExpression: " +
        "KeyConditionExpressions must only contain one condition per key",
    );
  }
  return conditions;
}

function testsOf(condition: Condition): readonly Condition[] {
  return condition.kind === "and" ? condition.conditions.flatMap(testsOf) : [condition];
}

function invalidCondition(detail: string): Error {
  return validationError(`Invalid condition in KeyConditionExpression: ${detail}`);
}

function operatorOf({ kind }: Condition): KeyCondition["operator"] {
  if (kind === "between" || kind === "begins_with" || kind in mirrored) {
    return kind as KeyCondition["operator"];
  }
  const name = ["or", "not", "in"].includes(kind) ? kind.toUpperCase() : kind;
  throw validationError(`Invalid operator used in KeyConditionExpression: ${name}`);
}

function keyConditionOf(test: Condition): KeyCondition {
  const operator = operatorOf(test);
  const operands = operandsOf(test);
  if (operands.some((operand) => operand.kind === "size")) {
    throw validationError("KeyConditionExpressions cannot contain nested operations");
  }
  const isKeyFirst = operands[0]?.kind === "path";
  if (!isKeyFirst && (operator === "between" || operator === "begins_with")) {
    const name = operator === "between" ? "BETWEEN" : operator;
    throw invalidCondition(`${name} operator must have the key attribute as its first operand`);
  }
  const [key, otherKey] = operands.filter((operand) => operand.kind === "path");
  if (key === undefined) {
    throw invalidCondition("No key attribute specified");
  }
  if (key.path.length > 1) {
    throw validationError("KeyConditionExpressions cannot have conditions on nested attributes");
  }
  if (otherKey !== undefined) {
    throw invalidCondition("Multiple attribute names used in one condition");
  }
  const [attribute] = key.path;
  const values = operands.filter((operand) => operand.kind === "value").map(({ value }) => value);
  const [value, upper] = values as [AttributeValue, AttributeValue];
  if (operator === "between") {
    return { attribute, operator, value, upper };
  }
  const isMirrored = !isKeyFirst && operator !== "begins_with";
  return { attribute, operator: isMirrored ? mirrored[operator] : operator, value };
}
