// The rules for a request as a whole: placeholders, and the legacy parameters.

import { describe, expect, test } from "vitest";
import {
  checkProjectionForms,
  readConditionExpressions,
  readProjection,
  readQueryExpressions,
  readScanExpressions,
  readTransactExpressions,
  readUpdateExpressions,
} from "../../../../src/protocols/dynamodb/expressions/index.ts";
import {
  applyUpdate,
  type AttributeValue,
  evaluateCondition,
  type Item,
} from "../../../../src/state/tables/index.ts";
import { list, logged, number, refusalOf, type Request, requestOf, text } from "./support.ts";

const item: Item = { n: number(2), "a.b": text("xy"), seq: list("x"), tags: { SS: ["p", "q"] } };

function comparing(ComparisonOperator: string, ...values: readonly AttributeValue[]): Request {
  return { ComparisonOperator, AttributeValueList: values };
}

describe("placeholders", () => {
  const valid = requestOf({ UpdateExpression: "SET #a = :x", ConditionExpression: "#b = :y" });

  test.each<[Request, string]>([
    [{ ExpressionAttributeNames: {} }, "ExpressionAttributeNames must not be empty"],
    [
      { ExpressionAttributeNames: { "#a-b": "a" }, ExpressionAttributeValues: { x: text("") } },
      'ExpressionAttributeNames contains invalid key: Syntax error; key: "#a-b"',
    ],
    [{ ExpressionAttributeNames: { "#a": "" } }, "Empty attribute name for key #a"],
    [{ ExpressionAttributeValues: { [":".padEnd(256, "v")]: text("") } }, "size of key: 256"],
    [{ ExpressionAttributeValues: { ":x": number("1e126") } }, "Number overflow"],
    [
      { ConditionExpression: null },
      "Value provided in ExpressionAttributeNames unused in expressions: keys: {#b}",
    ],
    [
      { ConditionExpression: "attribute_exists(#b)" },
      "Value provided in ExpressionAttributeValues unused in expressions: keys: {:y}",
    ],
    [
      { UpdateExpression: null, ConditionExpression: null },
      "ExpressionAttributeNames can only be specified when using expressions",
    ],
  ])("%j is refused", (change, problem) => {
    expect(refusalOf(() => readUpdateExpressions({ ...valid, ...change }))).toContain(problem);
  });

  test("a text that was parsed before takes the placeholders of its own request", () => {
    const read = (name: string, value: AttributeValue): unknown =>
      readUpdateExpressions({
        UpdateExpression: "ADD #a :v",
        ExpressionAttributeNames: { "#a": name },
        ExpressionAttributeValues: { ":v": value },
      }).update;
    expect(read("p", number(1))).toEqual([{ kind: "ADD", path: ["p"], value: number(1) }]);
    expect(read("q.r", number("2.0"))).toEqual([{ kind: "ADD", path: ["q.r"], value: number(2) }]);
    expect(refusalOf(() => read("p", text("")))).toContain("operand type: STRING");
  });

  test("a value counts at each use, so a tree cannot grow without bound", () => {
    const read = (uses: number): number => {
      const ConditionExpression = `a IN (${Array(uses).fill(":v").join()})`;
      const action = requestOf({ ConditionExpression }, { ":v": text("v".repeat(100_000)) });
      return readTransactExpressions(action, "ConditionCheck").substitutedBytes;
    };
    expect(read(20)).toBe(2_000_000);
    expect(refusalOf(() => read(21))).toContain("has exceeded the maximum allowed size");
  });
});

describe("legacy conditions", () => {
  const holds = (Expected: Request, ConditionalOperator?: string): boolean =>
    evaluateCondition(
      logged(readConditionExpressions({ Expected, ConditionalOperator }).condition!),
      item,
    );

  test.each<[string, Request, boolean]>([
    ["n", { Value: number("2.0") }, true],
    ["n", { Exists: false }, false],
    ["n", { ComparisonOperator: "GE", Value: number(2) }, true],
    ["n", comparing("GT", number(2)), false],
    ["n", comparing("LE", number(2)), true],
    ["n", comparing("LT", number(2)), false],
    ["n", comparing("IN", number(1), number(2)), true],
    ["n", comparing("BETWEEN", number(3), number(10)), false],
    ["a.b", comparing("BEGINS_WITH", text("x")), true],
    ["seq", comparing("EQ", list("x")), true],
    ["tags", comparing("CONTAINS", text("p")), true],
    ["tags", comparing("NOT_CONTAINS", text("r")), true],
    ["absent", comparing("NOT_CONTAINS", text("r")), false],
    ["absent", comparing("NE", text("r")), true],
    ["absent", comparing("NULL"), true],
    ["absent", comparing("NOT_NULL"), false],
  ])("%s %j is %s", (attribute, entry, verdict) => {
    expect(holds({ [attribute]: entry })).toBe(verdict);
  });

  test("they are joined by AND unless the request says OR", () => {
    const expected = { n: comparing("NULL"), absent: comparing("NULL") };
    expect([undefined, "AND", "OR"].map((by) => holds(expected, by))).toEqual([false, false, true]);
    expect(refusalOf(() => holds(expected, "or"))).toContain("enum value set: [AND, OR]");
    expect(refusalOf(() => holds({ n: comparing("NULL") }, "OR"))).toContain("two or more");
  });

  test.each<[Request, string]>([
    [{}, "Value must be provided when Exists is null for Attribute: n"],
    [{ Exists: true, ...comparing("NULL") }, "Exists and ComparisonOperator cannot be used"],
    [{ AttributeValueList: [] }, "can only be used with a ComparisonOperator"],
    [comparing("constructor"), "at 'expected.n.member.comparisonOperator' failed to satisfy"],
    [comparing("IN"), "Invalid number of argument(s) for the IN ComparisonOperator"],
    [comparing("IN", number(1), text("1")), "must be of same type"],
    [comparing("BEGINS_WITH", number(1)), "BEGINS_WITH is not valid for N AttributeValue type"],
    [comparing("BETWEEN", number(10), number(9)), "lower bound is greater than the upper bound"],
  ])("%j is refused", (entry, problem) => {
    expect(refusalOf(() => holds({ n: entry }))).toContain(problem);
  });

  test("a filter needs an operator, and a key condition one that an index can serve", () => {
    expect(refusalOf(() => readScanExpressions({ ScanFilter: { n: {} } }))).toContain(
      "Value null at 'scanFilter.n.member.comparisonOperator'",
    );
    const KeyConditions = { n: comparing("NE", number(1)) };
    expect(refusalOf(() => readQueryExpressions({ KeyConditions }))).toContain("not an indexable");
    expect(refusalOf(() => readQueryExpressions({}))).toContain("Either the KeyConditions or");
  });
});

describe("AttributeUpdates", () => {
  const updated = (AttributeUpdates: Request): Item =>
    applyUpdate(logged(readUpdateExpressions({ AttributeUpdates }).update), item);

  test("puts, adds, appends and deletes", () => {
    expect(
      updated({
        "a.b": { Value: text("z") },
        n: { Action: "DELETE" },
        seq: { Action: "ADD", Value: list("y") },
        tags: { Action: "DELETE", Value: { SS: ["p"] } },
      }),
    ).toEqual({ "a.b": text("z"), seq: list("x", "y"), tags: { SS: ["q"] } });
  });

  test.each<[Request, string]>([
    [{ Action: "ADD" }, "Only DELETE action is allowed when no attribute value is specified"],
    [{ Action: "ADD", Value: text("") }, "ADD action is not supported for the type S"],
    [{ Action: "DELETE", Value: list() }, "with value is not supported for the type L"],
    [{ Action: "ADD", Value: list() }, "Type mismatch for attribute to update"],
    [{ Action: "SET", Value: list() }, "enum value set"],
  ])("%j is refused", (entry, problem) => {
    expect(refusalOf(() => updated({ n: entry }))).toContain(problem);
  });
});

test("AttributesToGet names attributes of the item itself, each once", () => {
  expect(readProjection({ AttributesToGet: ["a.b", "name"] })).toEqual([["a.b"], ["name"]]);
  expect(refusalOf(() => readProjection({ AttributesToGet: ["a", "a"] }))).toContain("Duplicate");
  expect(refusalOf(() => readProjection({ AttributesToGet: [] }))).toContain("equal to 1");
});

test("legacy parameters and expressions do not mix, but for KeyConditions", () => {
  const query = { KeyConditions: { n: comparing("EQ", number(2)) }, ProjectionExpression: "n" };
  expect(readQueryExpressions(query)).toEqual({
    keyConditions: [{ attribute: "n", operator: "=", value: number(2) }],
    projection: [["n"]],
  });
  const mixed = { ...query, QueryFilter: {}, KeyConditionExpression: "" };
  expect(refusalOf(() => readQueryExpressions(mixed))).toBe(
    "Can not use both expression and non-expression parameters in the same request: " +
      "Non-expression parameters: {QueryFilter, KeyConditions} " +
      "Expression parameters: {ProjectionExpression, KeyConditionExpression}",
  );
  const tables = [{ ProjectionExpression: "n" }, { AttributesToGet: ["n"] }];
  expect(refusalOf(() => checkProjectionForms(tables))).toContain("Can not use both");
});
