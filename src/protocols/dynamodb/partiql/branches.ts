// Takes a WHERE clause apart into branches: alternatives that each name one partition.

import {
  type AttributeValue,
  type Condition,
  conditionPaths,
  equalValues,
  isScalar,
  type KeyAttribute,
  type KeyCondition,
  type KeySchema,
  type Operand,
  typeOf,
} from "../../../state/tables/index.ts";
import { type DynamoDbError, validationError } from "../errors.ts";

/** Everything in it must hold. */
export interface Branch {
  readonly partition: KeyCondition;
  readonly sort: readonly KeyCondition[];
  readonly filters: readonly Condition[];
}

/** A part of a branch. */
interface Conjunction {
  readonly keyConditions: readonly KeyCondition[];
  readonly filters: readonly Condition[];
}

/** @limit dynamodb: Keys and ranges that the OR and IN of a PartiQL SELECT name. It is refused. */
const branchesMax = 50;

const mirrored = { "=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<=" } as const;

function attributeNamedBy(operand: Operand): string | undefined {
  return operand.kind === "path" && operand.path.length === 1 ? operand.path[0] : undefined;
}

/** A test of a top-level attribute against values, as a key condition would have it. */
export function asKeyCondition(test: Condition): KeyCondition | undefined {
  switch (test.kind) {
    case "=":
    case "<":
    case "<=":
    case ">":
    case ">=":
      return (
        against(test.left, test.kind, test.right) ??
        against(test.right, mirrored[test.kind], test.left)
      );
    case "begins_with":
      return against(test.left, test.kind, test.right);
    case "between": {
      const lower = against(test.operand, ">=", test.lower);
      return lower !== undefined && test.upper.kind === "value"
        ? { ...lower, operator: "between", upper: test.upper.value }
        : undefined;
    }
    default:
      return undefined;
  }
}

function against(
  left: Operand,
  operator: Exclude<KeyCondition["operator"], "between">,
  right: Operand,
): KeyCondition | undefined {
  const attribute = attributeNamedBy(left);
  return attribute !== undefined && right.kind === "value"
    ? { attribute, operator, value: right.value }
    : undefined;
}

/** Undefined if the value has the type of that key attribute. */
export function keyTypeErrorOf(
  { name, type }: KeyAttribute,
  value: AttributeValue,
): DynamoDbError | undefined {
  if (type in value) {
    return undefined;
  }
  return validationError(
    isScalar(value)
      ? `Key attribute's data type should match its data type in table's schema: Key ${name}`
      : `Key value must be of type S, N, or B. Key name: ${name}, Key type: ${typeOf(value)}`,
  );
}

export function attributesNamedIn(conditions: readonly Condition[]): string[] {
  return conditions.flatMap(conditionPaths).map(([name]) => name);
}

/** The equalities that an IN stands for, or the alternatives of an OR. */
function alternativesOf(condition: Condition): readonly Condition[] | undefined {
  if (condition.kind === "in") {
    return condition.list.map((right) => ({ kind: "=", left: condition.operand, right }));
  }
  return condition.kind === "or" ? condition.conditions : undefined;
}

/**
 * Undefined if only a scan finds all that matches: some alternative names no partition. AWS scans
 * too where one asks for two values of one key.
 */
export function branchesOf(where: Condition, keys: KeySchema): readonly Branch[] | undefined {
  const [partitionName, sortName] = [keys.partitionKey[0]?.name, keys.sortKey[0]?.name];

  const keyConditionOf = (test: Condition): KeyCondition | undefined => {
    const found = asKeyCondition(test);
    const isPartition = found?.attribute === partitionName && found?.operator === "=";
    return isPartition || found?.attribute === sortName ? found : undefined;
  };

  const namesPartition = (condition: Condition): boolean =>
    condition.kind === "and"
      ? condition.conditions.some(namesPartition)
      : (alternativesOf(condition)?.every(namesPartition) ??
        keyConditionOf(condition)?.attribute === partitionName);

  const hasKeyCondition = (condition: Condition): boolean =>
    (condition.kind === "and" ? condition.conditions : alternativesOf(condition))?.some(
      hasKeyCondition,
    ) ?? keyConditionOf(condition) !== undefined;

  const expand = (condition: Condition): readonly Conjunction[] | undefined => {
    if (condition.kind === "and") {
      return condition.conditions.reduce<readonly Conjunction[] | undefined>(
        (product, factor) => product && multiply(product, expand(factor)),
        [{ keyConditions: [], filters: [] }],
      );
    }
    if (!hasKeyCondition(condition)) {
      return [{ keyConditions: [], filters: [condition] }];
    }
    const alternatives = alternativesOf(condition)?.map(expand);
    if (alternatives === undefined) {
      return [{ keyConditions: [keyConditionOf(condition) as KeyCondition], filters: [] }];
    }
    return alternatives.every((each) => each !== undefined)
      ? bounded(alternatives.flat())
      : undefined;
  };

  return (namesPartition(where) ? expand(where) : undefined)?.map(({ keyConditions, filters }) => ({
    partition: keyConditions.find(({ attribute }) => attribute === partitionName) as KeyCondition,
    sort: keyConditions.filter(({ attribute }) => attribute !== partitionName),
    filters,
  }));
}

/** Each AND of alternatives multiplies their number, so they are bounded while they are made. */
function bounded(conjunctions: readonly Conjunction[]): readonly Conjunction[] {
  if (conjunctions.length > branchesMax) {
    throw validationError("Too many decomposed read operations for a given query.");
  }
  return conjunctions;
}

function multiply(
  left: readonly Conjunction[],
  right: readonly Conjunction[] | undefined,
): readonly Conjunction[] | undefined {
  if (right === undefined) {
    return undefined;
  }
  const product: Conjunction[] = [];
  for (const first of left) {
    for (const second of right) {
      const both = combine(first, second);
      if (both === undefined) {
        return undefined;
      }
      product.push(both);
    }
    bounded(product);
  }
  return product;
}

/** Undefined for two equalities that contradict each other. */
function combine(first: Conjunction, second: Conjunction): Conjunction | undefined {
  const keyConditions = [...first.keyConditions];
  for (const added of second.keyConditions) {
    const equality =
      added.operator === "=" &&
      keyConditions.find((each) => each.operator === "=" && each.attribute === added.attribute);
    if (!equality) {
      keyConditions.push(added);
    } else if (!equalValues(equality.value, added.value)) {
      return undefined;
    }
  }
  return { keyConditions, filters: [...first.filters, ...second.filters] };
}
