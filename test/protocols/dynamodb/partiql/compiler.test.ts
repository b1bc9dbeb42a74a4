// Statements compile to the trees of expressions, and are refused in AWS's words.

import { describe, expect, it } from "vitest";
import { readUpdateExpressions } from "../../../../src/protocols/dynamodb/expressions/index.ts";
import { compileStatement } from "../../../../src/protocols/dynamodb/partiql/compiler/statements.ts";

const malformed = "Statement wasn't well formed, can't be processed: ";

function refusalOf(statement: string): string {
  try {
    compileStatement(statement, []);
    return "accepted";
  } catch (error) {
    expect(error).toMatchObject({ type: "ValidationException" });
    return (error as Error).message;
  }
}

it("gives the trees that the same request gives as expressions", () => {
  const { condition, update } = readUpdateExpressions({
    ConditionExpression:
      "a.b[1] BETWEEN :one AND :two OR NOT contains(c, :x) AND size(d) IN (:one, :two) " +
      "OR attribute_not_exists(e)",
    UpdateExpression:
      "SET n = if_not_exists(n, :one) - :two, l = list_append(l, :l) REMOVE r ADD s :s",
    ExpressionAttributeValues: {
      ":one": { N: "1" },
      ":two": { N: "2" },
      ":x": { S: "it's" },
      ":l": { L: [{ NULL: true }, { M: { k: { BOOL: false } } }] },
      ":s": { NS: ["-0.5", "30"] },
    },
  });
  const statement = `update /* any case */ shop
    SET n = if_not_exists(n, 1.0) - ?, "l" = LIST_APPEND(l, [null, {'k': FALSE}])
    REMOVE r SET s = set_add(s, <<3e1, -.5>>) -- sets are sorted
    WHERE a['b'][1] BETWEEN 1 AND 2 OR NOT contains(c, 'it''s') AND size(d) IN (1, ?) OR e IS MISSING;`;
  expect(compileStatement(statement, [{ N: "2" }, { N: "2" }])).toEqual({
    kind: "update",
    table: "shop",
    where: condition,
    update,
  });
});

it("takes any text for the name of an attribute", () => {
  const insert = compileStatement(`INSERT INTO shop VALUE {'__proto__': {'constructor': 1}}`, []);
  expect(JSON.stringify(insert)).toContain('{"__proto__":{"M":{"constructor":{"N":"1"}}}}');
  expect(compileStatement(`DELETE FROM "a.b" WHERE "x""y.z" IS MISSING`, [])).toMatchObject({
    table: "a.b",
    where: { path: ['x"y.z'] },
  });
});

describe("refusals", () => {
  it.each([
    ["SELECT * FROM shop WHERE a = 'open", ""],
    ["SELECT * FROM shop WHERE a = 2e4294967296", ""],
    ["SELECT * FROM shop; SELECT * FROM shop", "Unexpected token after expression"],
    ["SELECT * FROM shop WHERE a =", "Missing right-hand side expression of infix operator"],
    ["SELECT * FROM shop WHERE order = 1", "Unexpected keyword"],
    ["SELECT a.user FROM shop", "Invalid path dot component"],
    ["UPDATE shop WHERE a = 1", "Expected data manipulation"],
    ["DELETE shop", "Expected FROM after DELETE"],
  ])("%s is not well formed", (statement, detail) => {
    expect(refusalOf(statement)).toBe(malformed + detail);
  });

  it.each([
    ["SELECT * FROM shop WHERE\n  a = 1 AND\n  nope(b)", "Unrecognized function: nope at 3:3:4"],
    [
      "INSERT INTO shop VALUE {'a': [{'b': c}]}",
      "Unsupported data type: Id under key root[0].b at 1:37:1",
    ],
    [
      "INSERT INTO shop VALUE {'a': <<1, 'b'>>}",
      "Unsupported data type: STRING under key root at 1:35:3",
    ],
    ["SELECT * FROM shop LIMIT 10", "Unsupported clause: LIMIT at 1:26:2"],
    ["SELECT * FROM shop, stock", "Only select from a single table or index is supported."],
    ["SELECT a AS b FROM shop", "Aliasing is not supported"],
    [
      "SELECT * FROM shop WHERE a = ?",
      "Number of parameters in request and statement don't match.",
    ],
    ["UPDATE shop.byName REMOVE a", "This operation is not supported on an index"],
    ["UPDATE shop SET a = b * 2", "Unsupported token in expression: * at 1:23:1"],
  ])("%s is not executed", (statement, message) => {
    expect(refusalOf(statement)).toBe(message);
  });

  it.each([
    ["SELECT * FROM shop WHERE a LIKE 'x%'", "Unsupported operator"],
    ["SELECT * FROM shop WHERE a BETWEEN 2 AND 1", "The BETWEEN operator requires upper bound"],
    ["UPDATE shop SET a = 1 REMOVE a.b", "Two document paths overlap"],
    ["UPDATE shop SET a = a + 'x'", "Incorrect operand type"],
    ["UPDATE shop REMOVE a[2147483648]", "List index is not within the allowable range"],
    [`INSERT INTO shop VALUE {'a': ${"[".repeat(33)}${"]".repeat(33)}}`, "Nesting Levels"],
  ])("%s breaks a rule of expressions", (statement, beginning) => {
    expect(refusalOf(statement)).toContain(beginning);
  });

  it.each(["(", "[", "{", "<<", "NOT ", "- ", "f(", "a[", "1+", "SELECT ", "FROM "])(
    "bounds the depth of %s",
    (opening) => {
      const statement = `SELECT * FROM shop WHERE ${opening.repeat(8_000 / opening.length)}`;
      expect(refusalOf(statement)).toBe(`${malformed}Expression is nested too deeply`);
    },
  );

  it("counts operators, and no depth, in a chain of AND or OR", () => {
    const chain = `SELECT * FROM shop WHERE NOT a=1${" OR a=1".repeat(149)}`;
    expect(refusalOf(chain)).toBe("accepted");
    expect(refusalOf(`${chain} AND b=1`)).toContain("too many operators; operator count: 302");
  });
});
