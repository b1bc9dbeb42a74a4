// Decides conditions and filters. No item makes one fail: what cannot be compared is false.

import {
  attributeCountOf,
  type AttributeValue,
  binaryLength,
  compareValues,
  equalValues,
  isScalar,
  isSet,
  type Item,
  membersOf,
  sizeOfValue,
  sumOf,
  textOf,
  typeOf,
} from "../values/index.ts";
import { valueAt } from "./paths.ts";
import { hasSubstring } from "./substrings.ts";
import type { Condition, Operand, Path } from "./trees.ts";

/** Undefined stands for an attribute that is missing. */
type Found = AttributeValue | undefined;

/** An item that does not exist is one without attributes. */
export function evaluateCondition(condition: Condition, item: Item = {}): boolean {
  switch (condition.kind) {
    case "and":
      return condition.conditions.every((part) => evaluateCondition(part, item));
    case "or":
      return condition.conditions.some((part) => evaluateCondition(part, item));
    case "not":
      return !evaluateCondition(condition.condition, item);
    case "attribute_exists":
      return valueAt(item, condition.path) !== undefined;
    case "attribute_not_exists":
      return valueAt(item, condition.path) === undefined;
    case "attribute_type": {
      const value = evaluateOperand(condition.operand, item);
      return value !== undefined && typeOf(value) === condition.type;
    }
    case "between": {
      const value = evaluateOperand(condition.operand, item);
      return (
        order(value, evaluateOperand(condition.lower, item)) >= 0 &&
        order(value, evaluateOperand(condition.upper, item)) <= 0
      );
    }
    case "in": {
      const value = evaluateOperand(condition.operand, item);
      return condition.list.some((operand) => areEqual(value, evaluateOperand(operand, item)));
    }
    default:
      return binaryTests[condition.kind](
        evaluateOperand(condition.left, item),
        evaluateOperand(condition.right, item),
      );
  }
}

const binaryTests = {
  "=": areEqual,
  "<>": (a, b) => !areEqual(a, b),
  "<": (a, b) => order(a, b) < 0,
  "<=": (a, b) => order(a, b) <= 0,
  ">": (a, b) => order(a, b) > 0,
  ">=": (a, b) => order(a, b) >= 0,
  begins_with: (a, b) => a !== undefined && b !== undefined && beginsWith(a, b),
  contains: (a, b) => a !== undefined && b !== undefined && contains(a, b),
} satisfies Record<string, (a: Found, b: Found) => boolean>;

function evaluateOperand(operand: Operand, item: Item): Found {
  if (operand.kind === "value") {
    return operand.value;
  }
  if (operand.kind === "path") {
    return valueAt(item, operand.path);
  }
  const value = evaluateOperand(operand.operand, item);
  const size = value && lengthOf(value);
  return size === undefined ? undefined : { N: String(size) };
}

function lengthOf(value: AttributeValue): number | undefined {
  if ("S" in value) {
    // AWS, too, counts the code units of UTF-16.
    return value.S.length;
  }
  if ("B" in value) {
    return binaryLength(value.B);
  }
  if ("L" in value) {
    return value.L.length;
  }
  if ("M" in value) {
    return attributeCountOf(value.M);
  }
  return isSet(value) ? membersOf(value).length : undefined;
}

/** `a IN (b, b, ...)` can compare the same two large sets or documents a thousand times. */
const equalities = new WeakMap<AttributeValue, WeakMap<AttributeValue, boolean>>();

function areEqual(a: Found, b: Found): boolean {
  if (a === undefined || b === undefined) {
    return false;
  }
  if (!(isSet(a) || "L" in a || "M" in a)) {
    return equalValues(a, b);
  }
  const known = equalities.getOrInsertComputed(a, () => new WeakMap());
  return known.getOrInsertComputed(b, () => equalValues(a, b));
}

/** NaN, with which every comparison is false, if the two have no order. */
function order(a: Found, b: Found): number {
  return (a && b && compareValues(a, b)) ?? Number.NaN;
}

function beginsWith(whole: AttributeValue, prefix: AttributeValue): boolean {
  if ("B" in whole && "B" in prefix) {
    return atob(whole.B.slice(0, prefix.B.length)).startsWith(atob(prefix.B));
  }
  return "S" in whole && "S" in prefix && whole.S.startsWith(prefix.S);
}

function contains(whole: AttributeValue, part: AttributeValue): boolean {
  if ("L" in whole) {
    return whole.L.some((element) => equalValues(element, part));
  }
  if (isSet(whole)) {
    const isOfItsType = isScalar(part) && typeOf(whole) === `${typeOf(part)}S`;
    return isOfItsType && membersOf(whole).includes(textOf(part));
  }
  if ("B" in whole && "B" in part) {
    return hasSubstring(atob(whole.B), atob(part.B));
  }
  return "S" in whole && "S" in part && hasSubstring(whole.S, part.S);
}

/** Of all its parts, from left to right. */
export function operandsOf(condition: Condition): readonly Operand[] {
  switch (condition.kind) {
    case "and":
    case "or":
      return condition.conditions.flatMap(operandsOf);
    case "not":
      return operandsOf(condition.condition);
    case "attribute_exists":
    case "attribute_not_exists":
      return [{ kind: "path", path: condition.path }];
    case "attribute_type":
      return [condition.operand];
    case "between":
      return [condition.operand, condition.lower, condition.upper];
    case "in":
      return [condition.operand, ...condition.list];
    default:
      return [condition.left, condition.right];
  }
}

function innermostOf(operand: Operand): Exclude<Operand, { kind: "size" }> {
  return operand.kind === "size" ? innermostOf(operand.operand) : operand;
}

/** The paths that a condition reads, from left to right. */
export function conditionPaths(condition: Condition): Path[] {
  return operandsOf(condition)
    .map(innermostOf)
    .flatMap((operand) => (operand.kind === "path" ? [operand.path] : []));
}

/** Whether it asks for more than which attributes exist. */
export function testsValues(condition: Condition): boolean {
  switch (condition.kind) {
    case "and":
    case "or":
      return condition.conditions.some(testsValues);
    case "not":
      return testsValues(condition.condition);
    default:
      return condition.kind !== "attribute_exists" && condition.kind !== "attribute_not_exists";
  }
}

/** How often it may go through the item. A comparison with a value costs only that value's size. */
export function passesOfCondition(condition: Condition): number {
  switch (condition.kind) {
    case "and":
    case "or":
      return sumOf(condition.conditions, passesOfCondition);
    case "not":
      return passesOfCondition(condition.condition);
    case "contains":
      return 1;
    default:
      return Math.max(0, operandsOf(condition).filter(({ kind }) => kind === "path").length - 1);
  }
}

/** The size of its operands, which bounds what it costs to decide it for a small item. */
export function sizeOfCondition(condition: Condition): number {
  return sumOf(operandsOf(condition).map(innermostOf), (operand) =>
    operand.kind === "path" ? operand.path.length : 1 + sizeOfValue(operand.value),
  );
}
