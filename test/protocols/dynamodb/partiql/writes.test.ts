// INSERT, UPDATE and DELETE: alone, in a batch and in a transaction.

import { beforeAll, describe, expect, it } from "vitest";
import { bindWrite } from "../../../../src/protocols/dynamodb/partiql/actions.ts";
import {
  compileStatement,
  type Write,
} from "../../../../src/protocols/dynamodb/partiql/compiler/statements.ts";
import { putTable, type TableSchema, WriteExecutor } from "../../../../src/state/tables/index.ts";
import { TypeWorld } from "../../../state/keyspace/type-world.ts";
import { StoredTable } from "../../../state/tables/queries/stored-table.ts";
import { sharedDynamoDb } from "../support.ts";
import { createTable, execute, itemOf, tableOf } from "./support.ts";

const member = sharedDynamoDb();

beforeAll(() => createTable(member(), tableOf("bank", { id: "S" })));

const run = async (statement: string) => (await execute(member(), statement)).Items;
const stored = async (id: string) =>
  (await member().call("GetItem", { TableName: "bank", Key: itemOf({ id }) }))["Item"];
const open = (id: string) => run(`INSERT INTO bank VALUE {'id': '${id}', 'cents': 10}`);
const listOf = (statements: readonly string[], more = {}) =>
  statements.map((Statement) => ({ Statement, ...more }));

it("never replaces by INSERT, and never creates by UPDATE", async () => {
  await open("a");
  await expect(run("INSERT INTO bank VALUE {'id': 'a'}")).rejects.toThrow("DuplicateItemException");
  await expect(run("UPDATE bank SET x = 1 WHERE id = 'b'")).rejects.toThrow("ConditionalCheck");
  expect([await stored("a"), await stored("b")]).toEqual([
    itemOf({ id: "a", cents: 10 }),
    undefined,
  ]);
});

it("takes what is not the key for a condition, and returns what is asked for", async () => {
  await open("c");
  const pay = "UPDATE bank SET cents = cents - 7 WHERE cents >= 7 AND 'c' = id";
  expect(await run(`${pay} RETURNING MODIFIED NEW *`)).toEqual([itemOf({ cents: 3 })]);
  const refusal = await member().refusal("ExecuteStatement", {
    Statement: pay,
    ReturnValuesOnConditionCheckFailure: "ALL_OLD",
  });
  const Item = itemOf({ id: "c", cents: 3 });
  expect(refusal).toMatchObject({ type: "ConditionalCheckFailedException", Item });
  await expect(run("DELETE FROM bank WHERE id = 'c' AND cents = 0")).rejects.toThrow("Conditional");
  const close = "DELETE FROM bank WHERE id = 'c' AND cents = 3 RETURNING ALL OLD *";
  expect([await run(close), await run(close)]).toEqual([[Item], []]);
});

it.each([
  ["DELETE FROM bank", "mandatory equality"],
  ["DELETE FROM bank WHERE id = 'd' OR id = 'e'", "mandatory equality"],
  ["DELETE FROM bank WHERE NOT id = 'd'", "mandatory equality"],
  ["DELETE FROM bank WHERE id = 'd' AND id = 'e'", "Multiple conditions on same key id"],
  ["DELETE FROM bank WHERE id = 1", "should match its data type"],
  ["INSERT INTO bank VALUE {'other': 1}", "Key attribute should be present"],
  ["UPDATE bank SET id = 'e' WHERE id = 'd'", "This attribute is part of the key"],
  ["EXISTS(SELECT * FROM bank WHERE id = 'd' AND x = 1)", "only be used in ExecuteTransaction"],
])("refuses %s", async (statement, text) => {
  await expect(run(statement)).rejects.toThrow(text);
});

it("does not act on a table that was made anew after the statement was compiled", () => {
  const { store } = new TypeWorld();
  const old = new StoredTable({ sortKey: [] }).schema;
  const insert = compileStatement(`INSERT INTO ${old.name} VALUE {'pk': 'x', 'code': 'k'}`, []);
  const { action } = bindWrite(insert as Write, old, false);
  const outcomeOn = (table: TableSchema) =>
    store.transact((transaction) => {
      putTable(transaction, table);
      const executor = new WriteExecutor(transaction, { clockMs: 0, unixMs: 0 });
      return executor.execute({ kind: "single", actions: [action] });
    });
  // The item fits it, but the condition that `pk` is absent would not keep it from replacing one.
  const reborn: TableSchema = { ...old, id: 2, partitionKey: [{ name: "code", type: "S" }] };
  expect(outcomeOn(old)).toHaveLength(1);
  expect(outcomeOn(reborn)).toMatchObject({ type: "ResourceNotFoundException" });
});

describe("a batch", () => {
  const batch = (...statements: string[]) =>
    member().call("BatchExecuteStatement", { Statements: listOf(statements) });

  it("lets each statement succeed or fail by itself", async () => {
    await open("f");
    expect(
      await batch(
        "INSERT INTO bank VALUE {'id': 'f'}",
        "INSERT INTO bank VALUE {'id': 'g'}",
        "DELETE FROM nowhere WHERE id = 'f'",
        "DELETE",
      ),
    ).toEqual({
      Responses: [
        { Error: { Code: "DuplicateItem", Message: expect.any(String) }, TableName: "bank" },
        { TableName: "bank" },
        { Error: { Code: "ResourceNotFound", Message: "Requested resource not found" } },
        { Error: { Code: "ValidationError", Message: expect.stringContaining("well formed") } },
      ],
    });
    const reads = ["f", "g", "h"].map((id) => `SELECT cents FROM bank WHERE id = '${id}'`);
    expect((await batch(...reads))["Responses"]).toEqual([
      { Item: itemOf({ cents: 10 }), TableName: "bank" },
      { Item: {}, TableName: "bank" },
      { TableName: "bank" },
    ]);
  });

  it("is refused whole for an item named twice, and for reads among writes", async () => {
    const insert = "INSERT INTO bank VALUE {'id': 'i'}";
    await expect(batch(insert, "DELETE FROM bank WHERE id = 'i'")).rejects.toThrow("duplicates");
    await expect(batch(insert, "SELECT * FROM bank WHERE id = 'a'")).rejects.toThrow("together");
    expect(await stored("i")).toBeUndefined();
  });
});

describe("a transaction", () => {
  const transact = (statements: readonly string[], ClientRequestToken?: string) =>
    member().call("ExecuteTransaction", {
      TransactStatements: listOf(statements),
      ClientRequestToken,
    });

  it("is cancelled whole, with a reason for each statement", async () => {
    await Promise.all([open("j"), open("k")]);
    const refusal = await member().refusal("ExecuteTransaction", {
      TransactStatements: listOf([
        "UPDATE bank SET cents = 0 WHERE id = 'j'",
        "INSERT INTO bank VALUE {'id': 'k'}",
        "EXISTS(SELECT * FROM bank WHERE id = 'absent' AND closed IS MISSING)",
      ]),
    });
    expect(refusal.message).toContain("[None, DuplicateItem, ConditionalCheckFailed]");
    await transact([
      "UPDATE bank SET cents = cents + 1 WHERE id = 'j'",
      "EXISTS(SELECT * FROM bank WHERE id = 'k' AND closed IS MISSING)",
    ]);
    const reads = ["j", "absent"].map((id) => `SELECT cents FROM bank WHERE id = '${id}'`);
    expect(await transact(reads)).toEqual({ Responses: [{ Item: itemOf({ cents: 11 }) }, {}] });
  });

  it("takes effect once for a token, however it is spelled", async () => {
    await open("l");
    const update = "UPDATE bank SET cents = cents + 5, m = {'a': 1, 'b': <<1, 2>>} WHERE id = 'l'";
    const respelled = `from "bank" where id='l' set cents=cents+.5e1 set m={'b':<<2,1>>,'a':1};`;
    await Promise.all([update, respelled, update].map((each) => transact([each], "once")));
    await expect(transact([update.replace("5", "6")], "once")).rejects.toThrow("Mismatch");
    expect(await stored("l")).toMatchObject(itemOf({ cents: 15 }));
  });

  it("names the statement that is invalid, and refuses reads among writes", async () => {
    const insert = "INSERT INTO bank VALUE {'id': 'm'}";
    await expect(transact([insert, "DELETE FROM bank"])).rejects.toThrow("TransactStatements[1]");
    await expect(transact([insert, insert])).rejects.toThrow("multiple operations on one item");
    await expect(transact([insert, "SELECT * FROM bank WHERE id = 'a'"])).rejects.toThrow("both");
    expect(await stored("m")).toBeUndefined();
  });
});
