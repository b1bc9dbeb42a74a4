// Updates and projections, from their text to the item that results.

import { expect, test } from "vitest";
import {
  readProjection,
  readUpdateExpressions,
} from "../../../../src/protocols/dynamodb/expressions/index.ts";
import {
  applyUpdate,
  type AttributeValue,
  createsItem,
  type Item,
  project,
  sizeOfUpdate,
  type Update,
  updatedAttributes,
} from "../../../../src/state/tables/index.ts";
import { list, logged, number, refusalOf, requestOf, text, type Values } from "./support.ts";

const item: Item = {
  n: number(5),
  seq: list("a", "b", "c"),
  tags: { SS: ["blue", "red"] },
  doc: { M: { one: { SS: ["red"] }, seq: { L: [{ M: { p: text("p"), q: text("q") } }] } } },
};

function updateOf(UpdateExpression: string, values?: Values): Update {
  return logged(readUpdateExpressions(requestOf({ UpdateExpression }, values)).update);
}

function updated(expression: string, values?: Values, before = item): Item {
  return applyUpdate(updateOf(expression, values), before);
}

test.each<[string, Record<string, AttributeValue | undefined>]>([
  ["SET n = :x, m = n", { n: text("x"), m: number(5) }],
  ["remove n set m = n", { n: undefined, m: number(5) }],
  ["SET n = (n - :ten), m = if_not_exists(m, :one) + (n)", { n: number(-5), m: number(6) }],
  ["SET n = if_not_exists(n, absent)", {}],
  ["SET seq = list_append(:list, list_append(seq, :list))", { seq: list("z", "a", "b", "c", "z") }],
  ["SET seq[9] = :x, seq[7] = :y, seq[0] = seq[2]", { seq: list("c", "b", "c", "y", "x") }],
  ["REMOVE seq[0], seq[1], seq[3] SET seq[2] = :x, seq[4] = :y", { seq: list("x", "y") }],
  ["REMOVE absent, doc.absent, seq[3] DELETE gone :set", {}],
  ["ADD n :two, m :two, more :set", { n: number(7), m: number(2), more: { SS: ["red"] } }],
  ["ADD tags :set", {}],
  ["DELETE tags :set", { tags: { SS: ["blue"] } }],
  [
    "DELETE doc.one :set REMOVE doc.seq[0].p, doc.seq[0].q",
    { doc: { M: { seq: { L: [{ M: {} }] } } } },
  ],
])("%s", (expression, changes) => {
  const before = structuredClone(item);
  expect(updated(expression)).toEqual({ ...item, ...changes });
  expect(item).toEqual(before);
});

test("names that every JavaScript object has are attributes like others", () => {
  const first = updated("SET #__proto__ = :x ADD #constructor :one", {}, {});
  expect(JSON.stringify(first)).toBe('{"__proto__":{"S":"x"},"constructor":{"N":"1"}}');
  const second = updated("REMOVE #constructor", {}, first);
  expect(JSON.stringify(projected("#__proto__, #toString", second))).toBe(
    '{"__proto__":{"S":"x"}}',
  );
  expect(JSON.stringify(updated("REMOVE #__proto__", {}, second))).toBe("{}");
});

const invalidPath = "The document path provided in the update expression is invalid for update";
const wrongData = "An operand in the update expression has an incorrect data type";

test.each([
  ["SET absent.a = :x", invalidPath],
  ["SET seq.a = :x", invalidPath],
  ["REMOVE doc[0]", invalidPath],
  ["ADD seq[3].n :one", invalidPath],
  ["SET m = doc.absent", "The provided expression refers to an attribute that does not exist"],
  ["SET n = tags + :one", wrongData],
  ["SET seq = list_append(n, seq)", wrongData],
  ["ADD n :set", wrongData],
  ["DELETE seq :set", wrongData],
  ["ADD n :huge", "Number overflow"],
])("%s does not fit the item", (expression, problem) => {
  const update = updateOf(expression, { ":huge": number("1e60") });
  expect(refusalOf(() => applyUpdate(update, item))).toContain(problem);
});

test.each([
  ["SET", 'Syntax error; token: "<EOF>", near: "SET"'],
  ["SET a = b + c + d", 'Syntax error; token: "+", near: "c + d"'],
  ["SET a = (b + c) - d", 'Syntax error; token: "-", near: ") - d"'],
  ["SET a = :x, REMOVE b", 'Syntax error; token: "REMOVE", near: ", REMOVE b"'],
  ["ADD a b", 'Syntax error; token: "b", near: "a b"'],
  ["REMOVE a[007]", 'Syntax error; token: "0", near: "007"'],
  ["REMOVE a[2147483648]", "List index is not within the allowable range; index: [2147483648]"],
  ["SET a = ((:x))", "The expression has redundant parentheses;"],
  ["SET a = f(zone)", "reserved keyword: zone"],
  ["SET a = size(b)", "The function is not allowed in an update expression; function: size"],
  ["REMOVE a SET b = :x remove c", 'The "REMOVE" section can only be used once'],
  ["SET a = :undefined, a = #undefined", "is not defined; attribute name: #undefined"],
  ["SET a = :x, a = :undefined", "is not defined; attribute value: :undefined"],
  ["ADD a.b :x REMOVE c, a", "overlap with each other; must remove or rewrite one of these paths"],
  ["REMOVE a.b, a[0]", "conflict with each other"],
  ["REMOVE a.b, a[0], c, c.d", "path one: [c], path two: [c, d]"],
  ["ADD a :list", "operator: ADD, operand type: LIST, typeSet: ALLOWED_FOR_ADD_OPERAND"],
  ["DELETE a :one", "operator: DELETE, operand type: NUMBER, typeSet: ALLOWED_FOR_DELETE_OPERAND"],
  ["SET a = a - :x", "operator or function: -, operand type: S"],
  ["SET a = list_append(a, :set)", "operator or function: list_append, operand type: SS"],
  ["SET a = list_append(a)", "operator or function: list_append, number of operands: 1"],
  ["SET a = if_not_exists(:x, a)", "requires a document path; operator or function: if_not_exists"],
])("%s is refused whatever the item", (expression, problem) => {
  const message = refusalOf(() => updateOf(expression));
  expect(message).toMatch(/^Invalid UpdateExpression: /);
  expect(message).toContain(problem);
});

test("the levels of the path count for the nesting of what is stored", () => {
  const deep = Array.from({ length: 31 }).reduce<AttributeValue>((L) => ({ L: [L] }), text(""));
  expect(updated("SET a = :deep", { ":deep": deep })["a"]).toEqual(deep);
  expect(refusalOf(() => updated("SET doc.a = :deep", { ":deep": deep }))).toBe(
    "Nesting Levels have exceeded supported limits",
  );
});

test("an update cannot multiply a large attribute in memory", () => {
  const large = { seq: list(...Array<string>(100_000).fill("a")) };
  const copies = `${"list_append(seq,".repeat(200)}seq${")".repeat(200)}`;
  expect(refusalOf(() => updated(`SET seq = ${copies}`, {}, large))).toBe(
    "Item size to update has exceeded the maximum allowed size",
  );
});

test("the size of an update is that of the names written and the values given", () => {
  const update = updateOf("SET #ab.c[7] = if_not_exists(other1, :x) ADD d :set DELETE e :set");
  expect(sizeOfUpdate(update)).toBe("abc".length + "x".length + "d".length + "red".length);
});

test("only an update that takes away and does nothing else creates no item", () => {
  const updates = ["REMOVE a DELETE b :set", "REMOVE a ADD b :set", "SET a = :x"];
  expect(updates.map((each) => createsItem(updateOf(each)))).toEqual([false, true, true]);
  expect(createsItem(readUpdateExpressions({}).update)).toBe(true);
});

test("UPDATED_OLD and UPDATED_NEW are what lies at the paths before and after", () => {
  const update = updateOf("SET seq[8] = :x, m = :y REMOVE seq[0], n ADD doc.hits :one");
  expect(updatedAttributes(update, item)).toEqual({ seq: list("a"), n: number(5) });
  expect(updatedAttributes(update, applyUpdate(update, item))).toEqual({
    seq: list("b"),
    m: text("y"),
    doc: { M: { hits: number(1) } },
  });
});

function projected(ProjectionExpression: string, from = item): Item {
  return project(readProjection(requestOf({ ProjectionExpression }))!, from);
}

test("a projection keeps the order of lists, and leaves out what holds nothing chosen", () => {
  expect(projected("seq[2], seq[5], seq[0], doc.seq[0].q, n")).toEqual({
    n: number(5),
    seq: list("a", "c"),
    doc: { M: { seq: { L: [{ M: { q: text("q") } }] } } },
  });
  expect(projected("absent, n.a, seq.a, tags[0], doc.seq[0].r")).toEqual({});
});

test("paths of a projection may not overlap", () => {
  expect(refusalOf(() => projected("a.b[0].c, d, #a.b"))).toBe(
    "Invalid ProjectionExpression: Two document paths overlap with each other; must remove or " +
      "rewrite one of these paths; path one: [a, b, [0], c], path two: [a, b]",
  );
});
