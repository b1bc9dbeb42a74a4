// Plans the search of a vector index: checks its condition against the search schema, and takes it
// apart into the partition to read and a filter for the entries there.

import type { KeyAttribute, TableSchema, VectorIndex } from "../catalog/schema.ts";
import {
  type Condition,
  conditionPaths,
  type Operand,
  operandsOf,
  type Projection,
} from "../expressions/index.ts";
import { prefixOf, rangeOfPrefix, type RecordRange } from "../items/index.ts";
import { type TableError, validationError } from "../table-error.ts";
import { type AttributeValue, typeOf } from "../values/index.ts";
import { filterValueOf, hashAttributesOf, vectorPartitionOf } from "../vectors/index.ts";
import { findIndex, unsupportedOnIndex } from "./sources.ts";

export interface SearchRequest {
  readonly vector: Float32Array;
  /** How many items at most. */
  readonly count: number;
  readonly condition: Condition | undefined;
  readonly projection: Projection | undefined;
}

/** A request that fits its index, and the entries that it compares. */
export interface SearchPlan extends RecordRange {
  readonly table: TableSchema;
  readonly index: VectorIndex;
  readonly request: SearchRequest;
  /** On inline filter attributes, with numbers rounded as in the entries. */
  readonly filter: Condition | undefined;
}

const member = "SearchConditionExpression";
const rangeOperators: ReadonlySet<string> = new Set(["<", "<=", ">", ">=", "between"]);

export function findVectorIndex(table: TableSchema, name: string): VectorIndex {
  const index = findIndex(table, name);
  if (index.kind !== "vector") {
    throw unsupportedOnIndex("SearchVectors");
  }
  if (index.state === "backfilling") {
    throw validationError(`Cannot search backfilling vector index: ${name}`);
  }
  return index;
}

/** What AND joins at the top. */
function conjunctsOf(condition: Condition): readonly Condition[] {
  return condition.kind === "and" ? condition.conditions.flatMap(conjunctsOf) : [condition];
}

/** What AND, OR and NOT join, from left to right. */
function testsOf(condition: Condition): readonly Condition[] {
  if ("conditions" in condition) {
    return condition.conditions.flatMap(testsOf);
  }
  return condition.kind === "not" ? testsOf(condition.condition) : [condition];
}

/** Of a test that has passed `checkOperands`. */
function attributeNameOf(test: Condition): string {
  return conditionPaths(test)[0]?.[0] as string;
}

function valuesOf(test: Condition): AttributeValue[] {
  return operandsOf(test).flatMap((operand) => (operand.kind === "value" ? [operand.value] : []));
}

function invalidExpression(detail: string): TableError {
  return validationError(`Invalid ${member}: ${detail}`);
}

/** Each test compares one top-level attribute with values. */
function checkOperands(test: Condition): void {
  const onlyValues = "expression attribute values (:value), not attribute names";
  const namesLater = operandsOf(test).some(({ kind }, at) => at > 0 && kind !== "value");
  if (test.kind === "in" && namesLater) {
    throw invalidExpression(`The IN operator list must contain only ${onlyValues}`);
  }
  if (test.kind === "between" && namesLater) {
    throw invalidExpression(`The BETWEEN operator bounds must be ${onlyValues}`);
  }
  const paths = conditionPaths(test);
  if (paths.some(({ length }) => length > 1)) {
    throw invalidExpression(`${member} cannot have conditions on nested attributes`);
  }
  if (paths.length !== 1) {
    const detail =
      paths.length === 0
        ? "No key attribute specified"
        : "Multiple attribute names used in one condition";
    throw invalidExpression(`Invalid condition in ${member}: ${detail}`);
  }
}

/** The one equality on a HASH attribute. */
function equalityOn({ name }: KeyAttribute, condition: Condition | undefined): Condition {
  if (condition === undefined) {
    throw validationError(`${member} must be provided when SearchSchema has a HASH key`);
  }
  const conjuncts = conjunctsOf(condition);
  const tests = testsOf(condition).filter((test) => attributeNameOf(test) === name);
  if (tests.some((test) => test.kind !== "=" || !conjuncts.includes(test))) {
    throw validationError(
      `${member} must use = on the HASH attribute, not inside OR or NOT; HASH attribute: ${name}`,
    );
  }
  const [equality, second] = tests;
  if (equality === undefined) {
    throw validationError(`${member} must have all HASH attributes in configured SearchSchema`);
  }
  if (second !== undefined) {
    throw validationError(
      `${member} must contain only one condition on the HASH attribute; to search more than one ` +
        "HASH value, make one SearchVectors call for each value",
    );
  }
  return equality;
}

function checkAttribute({ searchSchema }: VectorIndex, test: Condition): void {
  const name = attributeNameOf(test);
  const type = searchSchema.find((attribute) => attribute.name === name)?.type;
  if (type === undefined) {
    throw validationError(
      `${member} must not contain any attributes that is not in SearchSchema. ` +
        `Invalid attribute: ${name}`,
    );
  }
  if (type !== "N" && rangeOperators.has(test.kind)) {
    throw validationError(
      `${member} allows this operator only on Number (N) attributes; ` +
        `operator: ${test.kind.toUpperCase()}, attribute: ${name}, attribute type: ${type}`,
    );
  }
  const wrong = valuesOf(test).find((value) => !(type in value));
  if (wrong !== undefined) {
    throw validationError(
      `Type of '${name}' attribute in ${member} (${typeOf(wrong)}) does not match type in search ` +
        `schema (${type})`,
    );
  }
}

function withRoundedNumbers(condition: Condition): Condition {
  const round = (operand: Operand): Operand =>
    operand.kind === "value" ? { kind: "value", value: filterValueOf(operand.value) } : operand;
  if ("conditions" in condition) {
    return { ...condition, conditions: condition.conditions.map(withRoundedNumbers) };
  }
  if ("left" in condition) {
    return { ...condition, left: round(condition.left), right: round(condition.right) };
  }
  switch (condition.kind) {
    case "not":
      return { kind: "not", condition: withRoundedNumbers(condition.condition) };
    case "between":
      return { ...condition, lower: round(condition.lower), upper: round(condition.upper) };
    case "in":
      return { ...condition, list: condition.list.map(round) };
    default:
      return condition;
  }
}

/** Throws TableError. */
export function planSearch(
  table: TableSchema,
  index: VectorIndex,
  request: SearchRequest,
): SearchPlan {
  const { vector, condition } = request;
  if (vector.length !== index.dimensions) {
    throw validationError(
      `Input search vector dimension ${vector.length} does not match vector index dimension ` +
        `${index.dimensions}`,
    );
  }
  const tests = condition === undefined ? [] : testsOf(condition);
  tests.forEach(checkOperands);
  const equalities = hashAttributesOf(index).map((attribute) => equalityOn(attribute, condition));
  tests.forEach((test) => checkAttribute(index, test));

  const key = Object.fromEntries(
    equalities.map((test) => [attributeNameOf(test), valuesOf(test)[0] as AttributeValue]),
  );
  const range = rangeOfPrefix(prefixOf(table, index, [vectorPartitionOf(index, key)]));
  const conditions = (condition === undefined ? [] : conjunctsOf(condition))
    .filter((conjunct) => !equalities.includes(conjunct))
    .map(withRoundedNumbers);
  const filter = conditions.length === 0 ? undefined : ({ kind: "and", conditions } as const);
  return { ...range, table, index, request, filter };
}
