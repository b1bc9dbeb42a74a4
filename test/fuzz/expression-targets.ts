// DynamoDB's expressions and legacy parameters: what is accepted goes into the log, and must then
// do the same to any item on every member.

import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { DynamoDbError } from "../../src/protocols/dynamodb/errors.ts";
import {
  readQueryExpressions,
  readScanExpressions,
  readUpdateExpressions,
} from "../../src/protocols/dynamodb/expressions/index.ts";
import { readAttributes } from "../../src/protocols/dynamodb/validation/index.ts";
import {
  applyUpdate,
  evaluateCondition,
  type Item,
  project,
  TableError,
  updatedAttributes,
} from "../../src/state/tables/index.ts";
import {
  logged,
  readyValues,
  type Request,
  requestOf,
} from "../protocols/dynamodb/expressions/support.ts";
import { expect } from "./expect.ts";
import { edits, mutate } from "./mutate.ts";
import { bounded, type Target } from "./target.ts";

const refusals = [DynamoDbError, TableError];
const values = Object.values(readyValues);
const item: Item = {
  a: { M: { a: { L: values }, b: { N: "1" } } },
  b: { L: [{ M: { a: { SS: ["red"] } } }, ...values] },
  c: { N: "2" },
};

function spaced(...parts: readonly (string | fc.Arbitrary<string>)[]): fc.Arbitrary<string> {
  const words = parts.map((part) => (typeof part === "string" ? fc.constant(part) : part));
  return fc.tuple(...words).map((all) => all.join(" "));
}

function listOf(element: fc.Arbitrary<string>, separator = ","): fc.Arbitrary<string> {
  return fc.array(element, { minLength: 1, maxLength: 3 }).map((all) => all.join(separator));
}

const name = fc.constantFrom("a", "b", "c", "d", "#a", "#__proto__");
const step = fc.constantFrom("", "", "", ".a", ".b", ".#constructor", "[0]", "[1]", "[99]");
const path = spaced(name, step, step);
const value = fc.constantFrom(...Object.keys(readyValues));
const operand = fc.oneof(path, value, spaced("size(", fc.oneof(path, value), ")"));

const { condition, term } = fc.letrec<{ condition: string; term: string }>((tie) => ({
  condition: fc.oneof(
    { maxDepth: 3 },
    spaced(operand, fc.constantFrom("=", "<>", "<", ">="), operand),
    spaced(operand, "BETWEEN", operand, "AND", operand),
    spaced(operand, "IN (", listOf(operand), ")"),
    spaced(
      fc.constantFrom("contains(", "begins_with(", "attribute_exists(", "attribute_type("),
      listOf(operand),
      ")",
    ),
    spaced("NOT", tie("condition")),
    spaced("(", tie("condition"), fc.constantFrom("AND", "OR"), tie("condition"), ")"),
  ),
  term: fc.oneof(
    { maxDepth: 2 },
    value,
    path,
    spaced("if_not_exists(", path, ",", tie("term"), ")"),
    spaced("list_append(", tie("term"), ",", tie("term"), ")"),
  ),
}));

const update = listOf(
  fc.oneof(
    spaced("SET", listOf(spaced(path, "=", fc.oneof(term, spaced(term, "-", term))))),
    spaced("REMOVE", listOf(path)),
    spaced(fc.constantFrom("ADD", "DELETE"), path, fc.constantFrom(":one", ":set")),
  ),
  " ",
);

/** Most texts are left whole, so that evaluation is reached. */
function requests(member: string, text: fc.Arbitrary<string>): fc.Arbitrary<Request> {
  const damaged = fc
    .tuple(text, edits)
    .map(([whole, changes]) => Buffer.from(mutate(Buffer.from(whole), changes)).toString());
  return fc.oneof(text, text, damaged).map((each) => requestOf({ [member]: each }));
}

const legacyValue = fc.oneof(fc.constantFrom(...values), fc.jsonValue({ maxDepth: 1 }));
const legacyMap = fc.dictionary(
  fc.constantFrom("a", "c", "d", "__proto__"),
  fc.record(
    {
      ComparisonOperator: fc.constantFrom("EQ", "LT", "IN", "BETWEEN", "NULL", "NOT_CONTAINS", ""),
      AttributeValueList: fc.array(legacyValue, { maxLength: 2 }),
      Value: legacyValue,
      Exists: fc.boolean(),
      Action: fc.constantFrom("PUT", "ADD", "DELETE"),
    },
    { requiredKeys: [] },
  ),
  { maxKeys: 2 },
);

function legacy(member: string): fc.Arbitrary<Request> {
  return legacyMap.map((map) => ({ [member]: map }));
}

function checkWrite(request: Request): void {
  const trees = bounded(refusals, () => readUpdateExpressions(request));
  if (trees === undefined) {
    return;
  }
  const { condition, update } = logged(trees);
  expect(isDeepStrictEqual(update, trees.update), "an update changes in the log");
  expect(isDeepStrictEqual(condition, trees.condition), "a condition changes in the log");
  const before = JSON.stringify(item);
  bounded([], () => condition && evaluateCondition(condition, item));
  const after = bounded([TableError], () => applyUpdate(update, item));
  expect(JSON.stringify(item) === before, "an update has changed the item that it was given");
  if (after !== undefined) {
    // It throws unless the item is one that a client could have put.
    readAttributes(logged(after));
    updatedAttributes(update, after);
  }
}

function checkRead(request: Request): void {
  bounded(refusals, () => readQueryExpressions(request));
  const { filter, projection } = bounded(refusals, () => readScanExpressions(request)) ?? {};
  bounded([], () => filter && evaluateCondition(filter, item));
  if (projection !== undefined) {
    readAttributes(logged(project(projection, item)));
  }
}

const writes = fc.oneof(
  requests("UpdateExpression", update),
  requests("ConditionExpression", condition),
  legacy("AttributeUpdates"),
  legacy("Expected"),
);

const reads = fc.oneof(
  requests("KeyConditionExpression", listOf(condition, " AND ")),
  requests("ProjectionExpression", listOf(path)),
  legacy("KeyConditions"),
  legacy("ScanFilter"),
);

export const expressionTargets: readonly Target[] = [
  {
    name: "DynamoDB's expressions of writes",
    runs: 1_000,
    property: fc.property(writes, checkWrite),
  },
  { name: "DynamoDB's expressions of reads", runs: 500, property: fc.property(reads, checkRead) },
];
