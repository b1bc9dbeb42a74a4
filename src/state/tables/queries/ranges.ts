// Plans a query or a scan: turns its key conditions, segment and start key into a range of records.

import { compareBytes, concatBytes, successor } from "../../../base/index.ts";
import { type KeyAttribute, keyAttributesOf, type KeySchema } from "../catalog/schema.ts";
import type { KeyCondition } from "../expressions/index.ts";
import {
  checkKeyValues,
  indexEntryKeyOf,
  itemKeyOf,
  prefixOf,
  rangeOfPrefix,
  type RecordRange,
} from "../items/index.ts";
import { invalidParameter, type TableError, validationError } from "../table-error.ts";
import {
  type AttributeValue,
  digestBytes,
  encodeKeyPrefix,
  encodeKeyValue,
  type Item,
  partitionDigest,
  type ScalarValue,
  setAttribute,
} from "../values/index.ts";
import type { PageRequest, QueryRequest, ScanRequest } from "./page.ts";
import { isKeyOf, type Source } from "./sources.ts";

/** A request that fits its source, and the records that are left for it to read. */
export interface PagePlan extends RecordRange {
  readonly source: Source;
  readonly request: PageRequest;
  readonly isReverse: boolean;
  readonly isScan: boolean;
}

const invalidStartKey = "The provided starting key is invalid";

function missedKey({ name }: KeyAttribute): TableError {
  return validationError(`Query condition missed key schema element: ${name}`);
}

/** One for each attribute of the partition key, then for the first ones of the sort key. */
function inKeyOrder(schema: KeySchema, given: readonly KeyCondition[]): KeyCondition[] {
  const attributes = keyAttributesOf(schema);
  if (given.length > attributes.length) {
    throw validationError(
      `The number of query conditions (${given.length}) exceeds the number of key attributes ` +
        `defined in the schema (${attributes.length})`,
    );
  }
  const found = attributes.map(({ name }) => given.find(({ attribute }) => attribute === name));
  const conditions = found.filter((condition) => condition !== undefined);
  const partitionCount = schema.partitionKey.length;
  const firstMissing = found.indexOf(undefined);
  if (conditions.length < given.length || (firstMissing >= 0 && firstMissing < partitionCount)) {
    throw missedKey(attributes[firstMissing] as KeyAttribute);
  }
  const firstUnequal = found.findIndex((condition) => condition?.operator !== "=");
  if (firstUnequal >= 0 && firstUnequal < partitionCount) {
    throw validationError("Query key condition not supported");
  }
  const last = found.findLastIndex((condition) => condition !== undefined);
  if (firstUnequal >= 0 && firstUnequal < last) {
    const names = attributes
      .filter((_, at) => at < last && found[at]?.operator !== "=")
      .map(({ name }) => name);
    throw validationError(
      `RANGE key attributes ${names.join(", ")} must have equality conditions specified in the ` +
        `query because a condition is present on key attribute ${found[last]?.attribute}`,
    );
  }
  return conditions;
}

/** Of conditions in the order of the key. */
function checkValues(schema: KeySchema, conditions: readonly KeyCondition[]): void {
  const { partitionKey } = schema;
  const sortKey = schema.sortKey.slice(0, conditions.length - partitionKey.length);
  const key: Record<string, AttributeValue> = {};
  for (const [at, { attribute, value }] of conditions.entries()) {
    const { type } = (partitionKey[at] ?? sortKey[at - partitionKey.length]) as KeyAttribute;
    if (!(type in value)) {
      throw invalidParameter("Condition parameter type does not match schema type");
    }
    setAttribute(key, attribute, value);
  }
  checkKeyValues({ partitionKey, sortKey }, key);
  const last = conditions.at(-1);
  if (last?.operator === "between") {
    setAttribute(key, last.attribute, last.upper);
    checkKeyValues({ partitionKey, sortKey }, key);
  }
}

/** Of the records whose keys continue behind `prefix` with a value that meets the condition. */
function rangeOfCondition(prefix: Uint8Array, condition: KeyCondition): RecordRange {
  const rangeOf = (value: AttributeValue, encode = encodeKeyValue): RecordRange =>
    rangeOfPrefix(concatBytes([prefix, encode(value as ScalarValue)]));
  const { operator, value } = condition;
  const equal = rangeOf(value, operator === "begins_with" ? encodeKeyPrefix : encodeKeyValue);
  switch (operator) {
    case "<":
      return { start: prefix, end: equal.start };
    case "<=":
      return { start: prefix, end: equal.end };
    case ">":
      return { start: equal.end, end: rangeOfPrefix(prefix).end };
    case ">=":
      return { start: equal.start, end: rangeOfPrefix(prefix).end };
    case "between":
      return { start: equal.start, end: rangeOf(condition.upper).end };
    default:
      return equal;
  }
}

/** The key of the record that it names, which need not exist. */
function positionOf(source: Source, startKey: Item | undefined): Uint8Array | undefined {
  if (startKey === undefined) {
    return undefined;
  }
  const { table, index } = source;
  if (!isKeyOf(source, startKey)) {
    throw validationError(invalidStartKey);
  }
  checkKeyValues(table, startKey);
  if (index === undefined) {
    return itemKeyOf(table, startKey);
  }
  checkKeyValues(index, startKey);
  return indexEntryKeyOf(table, index, startKey);
}

function isWithin({ start, end }: RecordRange, key: Uint8Array): boolean {
  return compareBytes(start, key) <= 0 && compareBytes(key, end) < 0;
}

/** Throws TableError. */
export function planQuery(source: Source, request: QueryRequest): PagePlan {
  const { table, index } = source;
  const schema = index ?? table;
  const position = positionOf(source, request.exclusiveStartKey);
  const conditions = inKeyOrder(schema, request.keyConditions);
  checkValues(schema, conditions);

  const values = conditions.map(({ value }) => value as ScalarValue);
  const partitionCount = schema.partitionKey.length;
  const digest = partitionDigest(values.slice(0, partitionCount));
  const prefixOfFirst = (count: number): Uint8Array =>
    prefixOf(table, index, [digest, ...values.slice(0, count).map(encodeKeyValue)]);
  let { start, end } =
    conditions.length === partitionCount
      ? rangeOfPrefix(prefixOfFirst(partitionCount))
      : rangeOfCondition(prefixOfFirst(conditions.length - 1), conditions.at(-1) as KeyCondition);

  const isReverse = request.isReverse === true;
  if (position !== undefined) {
    if (!isWithin({ start, end }, position)) {
      throw validationError(
        isWithin(rangeOfPrefix(prefixOfFirst(partitionCount)), position)
          ? "The provided starting key does not match the range key predicate"
          : "The provided starting key is outside query boundaries based on provided conditions",
      );
    }
    [start, end] = isReverse ? [start, position] : [successor(position), end];
  }
  return { source, request, start, end, isReverse, isScan: false };
}

/** The digest at which a segment begins: AWS divides the values of a whole MD5. */
function firstDigestOf(segment: number, total: number): Uint8Array {
  const first = BigInt(segment) * ((2n ** 128n - 1n) / BigInt(total));
  return Uint8Array.fromHex(first.toString(16).padStart(32, "0")).subarray(0, digestBytes);
}

/** Throws TableError. */
export function planScan(source: Source, request: ScanRequest): PagePlan {
  const { table, index } = source;
  const { number, total } = request.segment ?? { number: 0, total: 1 };
  const startOf = (segment: number): Uint8Array =>
    segment === total
      ? rangeOfPrefix(prefixOf(table, index)).end
      : prefixOf(table, index, [firstDigestOf(segment, total)]);
  const range = { start: startOf(number), end: startOf(number + 1) };
  const position = positionOf(source, request.exclusiveStartKey);
  if (position !== undefined && !isWithin(range, position)) {
    throw validationError(
      `${invalidStartKey}: Invalid ExclusiveStartKey. Please use ExclusiveStartKey with correct ` +
        `Segment. TotalSegments: ${total} Segment: ${number}`,
    );
  }
  const start = position === undefined ? range.start : successor(position);
  return { source, request, start, end: range.end, isReverse: false, isScan: true };
}
