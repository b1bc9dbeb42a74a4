// Conditions, from their text to their verdict on an item.

import { expect, test } from "vitest";
import {
  readConditionExpressions,
  readQueryExpressions,
  readSearchExpressions,
  readTransactExpressions,
} from "../../../../src/protocols/dynamodb/expressions/index.ts";
import { evaluateCondition, type Item } from "../../../../src/state/tables/index.ts";
import { binary, list, logged, number, refusalOf, requestOf, text } from "./support.ts";
import type { Values } from "./support.ts";

const item: Item = {
  n: number(2),
  word: text("xy😀"),
  bytes: binary(1, 2, 3, 255),
  colours: { SS: ["blue", "red"] },
  digits: { NS: ["1", "2"] },
  flag: { BOOL: true },
  doc: { M: { seq: { L: [text("x"), list("z")] } } },
};

const values: Values = {
  ":four": number("4.0"),
  ":start": binary(1, 2),
  ":middle": binary(3, 255),
  ":colours": { SS: ["red", "blue"] },
  ":digit": text("1"),
  ":private": text("xy\uffff"),
  ":SS": text("SS"),
};

function holds(ConditionExpression: string, on: Item | undefined): boolean {
  const { condition } = readConditionExpressions(requestOf({ ConditionExpression }, values));
  return evaluateCondition(logged(condition!), on);
}

function problemOf(ConditionExpression: string): string {
  const message = refusalOf(() => holds(ConditionExpression, item));
  expect(message).toMatch(/^Invalid ConditionExpression: /);
  return message.slice("Invalid ConditionExpression: ".length);
}

test.each([
  "n = :two AND n <> :one AND n < :ten AND n <= :two AND n > :one AND n >= :two",
  "n between :one and :two",
  ":two BETWEEN :one AND n",
  "n IN (:x, absent, :two)",
  "absent <> :x AND absent <> other1 AND n <> :x AND size(absent) <> :one",
  "word > :private",
  "colours = :colours",
  "size(word) = :four AND size(bytes) = :four AND size(colours) = :two AND size(doc) = :one",
  "begins_with(word, :x) AND begins_with(bytes, :start)",
  "contains(word, :y) AND contains(bytes, :middle) AND contains(digits, :one)",
  "contains(doc.seq, :list) AND doc.seq[1] = :list AND doc . seq [ 0 ] = :x",
  "attribute_type(colours, :SS) AND attribute_exists(doc.seq[1][0])",
  "attribute_not_exists(doc[0]) AND attribute_not_exists(n.m) AND attribute_not_exists(doc.seq[2])",
  "attribute_not_exists(#constructor) AND attribute_not_exists(doc.#__proto__)",
  "n = :two OR n = :one AND n = :ten",
  "NOT n = :one AND NOT NOT n = :two",
  "((n) = (:two) AND (size((word)) > :one))",
])("%s is true", (expression) => {
  expect(holds(expression, item)).toBe(true);
});

test.each([
  "absent = other1",
  "n < :x OR n >= :x OR absent < :one OR absent >= :one OR flag <= doc OR flag >= :one",
  "n BETWEEN :x AND :y",
  "size(n) >= :one OR size(absent) < :one",
  "begins_with(word, :y) OR begins_with(bytes, :middle) OR begins_with(n, :digit)",
  "contains(digits, :digit) OR contains(colours, :set) OR contains(doc, :x) OR contains(n, :two)",
  "attribute_type(digits, :SS) OR attribute_type(absent, :SS)",
  "(n = :two OR n = :one) AND n = :ten",
  "NOT n = :two OR n = :one",
])("%s is false", (expression) => {
  expect(holds(expression, item)).toBe(false);
});

test("an item that does not exist has no attributes", () => {
  expect(holds("attribute_not_exists(n) AND n <> :two", undefined)).toBe(true);
});

const wrongType = "Incorrect operand type for operator or function; operator or function:";
const misused = "The function is not allowed to be used this way in an expression; function:";

test.each([
  ["", "The expression can not be empty;"],
  ["  ", 'Syntax error; token: "<EOF>", near: ""'],
  ["n", 'Syntax error; token: "<EOF>", near: "n"'],
  ["(n)", 'Syntax error; token: "<EOF>", near: ")"'],
  ["(NOT n)", 'Syntax error; token: ")", near: "n)"'],
  ["(n = :one AND m) = :one", 'Syntax error; token: ")", near: "m) ="'],
  ["(n = :one) = :yes", 'Syntax error; token: "=", near: ") = :yes"'],
  ["n  ==  :one", 'Syntax error; token: "=", near: "==  :one"'],
  ["n = 😀 OR m", 'Syntax error; token: "😀", near: "= 😀 OR"'],
  ["n IN ()", 'Syntax error; token: ")", near: "()"'],
  ["((#undefined = :one))", "The expression has redundant parentheses;"],
  ["Size(n) = :one", "Invalid function name; function: Size"],
  [
    "if_not_exists(n, :one) = :one",
    "The function is not allowed in a condition expression; function: if_not_exists",
  ],
  ["NOT size(n)", `${misused} size`],
  ["contains(n, :x) = :yes", `${misused} contains`],
  [":undefined = doc.Year", "Attribute name is a reserved keyword; reserved keyword: Year"],
  [
    "n = :undefined AND n < :yes",
    "An expression attribute value used in expression is not defined; attribute value: :undefined",
  ],
  ["n < :yes AND n = :undefined", `${wrongType} <, operand type: BOOL`],
  ["size(:one) = n", `${wrongType} size, operand type: N`],
  ["begins_with(size(n), :x)", `${wrongType} begins_with, operand type: N`],
  ["attribute_type(n, :one)", `${wrongType} attribute_type, operand type: N`],
  [
    "attribute_type(n, :x)",
    "Invalid attribute type name found; type: x, valid types: {B,NULL,SS,BOOL,L,BS,N,NS,S,M}",
  ],
  [
    "contains(n)",
    "Incorrect number of operands for operator or function; operator or function: contains, " +
      "number of operands: 1",
  ],
  [
    "attribute_exists(:x)",
    "Operator or function requires a document path; operator or function: attribute_exists",
  ],
  [
    "a.b[1] = #a.b[1]",
    "The first operand must be distinct from the remaining operands for this operator or " +
      "function; operator: =, first operand: [a, b, [1]]",
  ],
  [
    "n BETWEEN :ten AND :two",
    "The BETWEEN operator requires upper bound to be greater than or equal to lower bound; " +
      "lower bound operand: AttributeValue: {N:10}, upper bound operand: AttributeValue: {N:2}",
  ],
  [
    "n BETWEEN :one AND :x",
    "The BETWEEN operator requires same data type for lower and upper bounds; " +
      "lower bound operand: AttributeValue: {N:1}, upper bound operand: AttributeValue: {S:x}",
  ],
])("%j is refused", (expression, problem) => {
  expect(problemOf(expression)).toBe(problem);
});

test("each limit can be met, and not passed", () => {
  const operators = (count: number): string =>
    `${"NOT(".repeat(count - 1)}n=:one${")".repeat(count - 1)}`;
  expect(holds(operators(300), item)).toBe(true);
  expect(problemOf(operators(301))).toMatch(/too many operators; operator count: 301$/);

  const among = (count: number): string => `n IN (${Array(count).fill(":two").join()})`;
  expect(holds(among(100), item)).toBe(true);
  expect(problemOf(among(101))).toMatch(/too many operands; number of operands: 101$/);

  expect(holds(`a${".a".repeat(31)} <> :x`, item)).toBe(true);
  expect(problemOf(`a${".a".repeat(32)} <> :x`)).toMatch(/nesting levels: 33$/);

  expect(holds("n = :two".padEnd(4096), item)).toBe(true);
  expect(problemOf("n = :two".padEnd(4097))).toMatch(/maximum allowed size;$/);
  const action = requestOf({ ConditionExpression: "é".repeat(2049) });
  expect(refusalOf(() => readTransactExpressions(action, "Put"))).toMatch(/size: 4098$/);
});

test("no nesting reaches the end of the stack", () => {
  expect(problemOf("(".repeat(4096))).toBe('Syntax error; token: "<EOF>", near: "("');
  expect(problemOf("f(".repeat(2048))).toBe('Syntax error; token: "<EOF>", near: "("');
  expect(problemOf(`${"(".repeat(2000)}n=:x${")".repeat(2000)}`)).toMatch(/redundant/);
  expect(problemOf(`${"f(".repeat(1300)}n${")".repeat(1300)}`)).toMatch(/count: 1300$/);
  expect(problemOf(`${"NOT ".repeat(1000)}n=:x`)).toMatch(/count: 1001$/);
});

function keyConditionsOf(KeyConditionExpression: string): unknown {
  return readQueryExpressions(requestOf({ KeyConditionExpression })).keyConditions;
}

test("a key condition is taken apart, with the attribute on the left", () => {
  expect(
    keyConditionsOf("(a = :x AND (:one < b)) AND c BETWEEN :x AND :y AND begins_with(d, :y)"),
  ).toEqual([
    { attribute: "a", operator: "=", value: text("x") },
    { attribute: "b", operator: ">", value: number(1) },
    { attribute: "c", operator: "between", value: text("x"), upper: text("y") },
    { attribute: "d", operator: "begins_with", value: text("y") },
  ]);
});

test.each([
  ["a = :x OR b = :x", "Invalid operator used in KeyConditionExpression: OR"],
  ["a = :x AND b <> :x", "Invalid operator used in KeyConditionExpression: <>"],
  ["contains(a, :x)", "Invalid operator used in KeyConditionExpression: contains"],
  ["size(a) = :one", "cannot contain nested operations"],
  ["a[0] = :x", "cannot have conditions on nested attributes"],
  ["a = b", "Multiple attribute names used in one condition"],
  [":x = :y", "No key attribute specified"],
  ["begins_with(:x, a)", "begins_with operator must have the key attribute as its first operand"],
  ["a > :x AND #a < :y", "must only contain one condition per key"],
])("%s is no key condition", (expression, problem) => {
  expect(refusalOf(() => keyConditionsOf(expression))).toContain(problem);
});

test("a search condition has fewer functions and at most 50 conditions", () => {
  const search = (SearchConditionExpression: string) => () =>
    readSearchExpressions(requestOf({ SearchConditionExpression }));
  const joined = (count: number): string => Array(count).fill("NOT a = :x").join(" OR ");
  expect(search(joined(50))().condition?.kind).toBe("or");
  expect(refusalOf(search(joined(51)))).toMatch(/number of conditions: 51, maximum: 50$/);
  expect(refusalOf(search("attribute_exists(a) AND size(a) > :one"))).toBe(
    "Invalid SearchConditionExpression: " +
      "The function is not allowed in a search condition; function: size",
  );
});
