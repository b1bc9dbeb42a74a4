// The sort keys that a branch admits, and the one key condition with which a query covers them.

import { compareBytes } from "../../../base/index.ts";
import {
  type AttributeValue,
  compareValues,
  type KeyCondition,
  planQuery,
  type RecordRange,
  type Source,
} from "../../../state/tables/index.ts";
import type { Branch } from "./branches.ts";

/** The least value that it admits, or the one that all it admits are above. */
function lowerBoundOf({ operator, value }: KeyCondition): AttributeValue | undefined {
  return operator === "<" || operator === "<=" ? undefined : value;
}

function upperBoundOf(condition: KeyCondition): AttributeValue | undefined {
  if (condition.operator === "between") {
    return condition.upper;
  }
  return ["=", "<", "<="].includes(condition.operator) ? condition.value : undefined;
}

/** The last value that a query by this condition can come to, if it is one that it admits. */
export function finalValueOf(
  condition: KeyCondition,
  isReverse: boolean,
): AttributeValue | undefined {
  if (["<", ">", "begins_with"].includes(condition.operator)) {
    return undefined;
  }
  return isReverse ? lowerBoundOf(condition) : upperBoundOf(condition);
}

/** The records that all its key conditions admit. Throws what a query by one of them would. */
export function rangeOfBranch(source: Source, { partition, sort }: Branch): RecordRange {
  const ranges = [[partition], ...sort.map((condition) => [partition, condition])].map(
    (keyConditions) => planQuery(source, { keyConditions }),
  );
  const starts = ranges.map(({ start }) => start).sort(compareBytes);
  const ends = ranges.map(({ end }) => end).sort(compareBytes);
  return { start: starts.at(-1) as Uint8Array, end: ends[0] as Uint8Array };
}

/** Of ranges in the order of their starts. */
export function haveOverlap(ranges: readonly RecordRange[]): boolean {
  const filled = ranges.filter(({ start, end }) => compareBytes(start, end) < 0);
  return filled
    .slice(1)
    .some(({ start }, at) => compareBytes(start, (filled[at] as RecordRange).end) < 0);
}

export function compareKeys(a: AttributeValue, b: AttributeValue): number {
  return compareValues(a, b) ?? 0;
}

/**
 * A query takes one condition on the sort key. This one admits all that the given ones do together,
 * and may admit more, so several must be a part of the filter too.
 */
export function coveringCondition(conditions: readonly KeyCondition[]): KeyCondition | undefined {
  const [first, second] = conditions;
  if (first === undefined || second === undefined) {
    return first;
  }
  const narrow =
    conditions.find(({ operator }) => operator === "=") ??
    conditions.find(({ operator }) => operator === "begins_with");
  if (narrow !== undefined) {
    return narrow;
  }
  const { attribute } = first;
  const lower = conditions
    .flatMap((each) => lowerBoundOf(each) ?? [])
    .sort(compareKeys)
    .at(-1);
  const [upper] = conditions.flatMap((each) => upperBoundOf(each) ?? []).sort(compareKeys);
  if (lower === undefined) {
    return upper && { attribute, operator: "<=", value: upper };
  }
  if (upper === undefined) {
    return { attribute, operator: ">=", value: lower };
  }
  return compareKeys(lower, upper) < 0
    ? { attribute, operator: "between", value: lower, upper }
    : { attribute, operator: "=", value: lower };
}
