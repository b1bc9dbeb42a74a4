// Who may write items, and what a full quota still takes.

import { expect, test } from "vitest";
import { emptyBytes, utf8 } from "../../../../src/base/index.ts";
import { connect } from "../../../../src/client/transport/index.ts";
import { PermissionType } from "../../../../src/wire/index.ts";
import { type Json, type RawDynamoDb, refusalOf, startDynamoDb } from "../support.ts";

const Key = { id: { S: "a" } };

async function createTable(db: RawDynamoDb, TableName: string): Promise<void> {
  await db.call("CreateTable", {
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
  });
  await db.call("DescribeTable", { TableName });
}

test("a write needs permission to write, and to read if it tells of stored values", async () => {
  await using db = await startDynamoDb();
  await using admin = connect({ endpoints: [db.url] });
  await admin.userAdd({ name: "root", options: { noPassword: true } });
  await admin.userGrantRole({ user: "root", role: "root" });
  await admin.userAdd({ name: "clerk", password: "secret" });
  await admin.roleAdd({ name: "clerk" });
  await admin.userGrantRole({ user: "clerk", role: "clerk" });
  for (const [table, permType] of [
    ["inbox", PermissionType.WRITE],
    ["prices", PermissionType.READ],
  ] as const) {
    await createTable(db, table);
    const perm = { permType, key: utf8(`dynamodb/${table}`), rangeEnd: emptyBytes };
    await admin.roleGrantPermission({ name: "clerk", perm });
  }
  await admin.authEnable();
  const { token } = await admin.authenticate({ name: "clerk", password: "secret" });

  const inbox = { TableName: "inbox", Item: Key, Key };
  const prices = { TableName: "prices", Item: Key, Key };
  const condition = { ConditionExpression: "attribute_not_exists(price)" };
  const one = { ...inbox, ExpressionAttributeValues: { ":one": { N: "1" } } };
  const puts = [{ PutRequest: { Item: Key } }];
  const cases: [isPermitted: boolean, operation: string, input: Json][] = [
    [true, "PutItem", { ...inbox, ...condition }],
    [true, "UpdateItem", { ...one, UpdateExpression: "SET a = :one REMOVE b" }],
    [false, "PutItem", { ...one, ConditionExpression: "attribute_exists(a) AND NOT a < :one" }],
    [false, "UpdateItem", { ...one, UpdateExpression: "SET b = a + :one" }],
    [false, "UpdateItem", { ...one, UpdateExpression: "ADD a :one" }],
    [false, "PutItem", prices],
    [false, "GetItem", inbox],
    [false, "DeleteItem", { ...inbox, ReturnValues: "ALL_OLD" }],
    [false, "UpdateItem", { ...inbox, ReturnValuesOnConditionCheckFailure: "ALL_OLD" }],
    [false, "BatchWriteItem", { RequestItems: { inbox: puts, prices: puts } }],
    [false, "BatchGetItem", { RequestItems: { prices: { Keys: [Key] }, inbox: { Keys: [Key] } } }],
    [false, "TransactGetItems", { TransactItems: [{ Get: prices }, { Get: inbox }] }],
    [
      false,
      "TransactWriteItems",
      { TransactItems: [{ ConditionCheck: { ...inbox, ...condition } }] },
    ],
    [
      true,
      "TransactWriteItems",
      { TransactItems: [{ ConditionCheck: { ...prices, ...condition } }, { Put: inbox }] },
    ],
  ];
  const headers = { authorization: `Bearer ${token}` };
  // Sent together, so a denial must not take with it the writes that share its entry.
  const outcomes = await Promise.all(
    cases.map(async ([, operation, input]) => {
      const response = await db.send(operation, input, headers);
      return response.ok ? "ok" : (await refusalOf(response)).type;
    }),
  );
  expect(outcomes).toEqual(
    cases.map(([isPermitted]) => (isPermitted ? "ok" : "AccessDeniedException")),
  );
  expect(await (await db.send("GetItem", prices, headers)).json()).toEqual({});
});

test("a full quota refuses what stores, and takes what removes", async () => {
  await using db = await startDynamoDb({ tableQuotaBytes: 300_000 });
  const TableName = "full";
  await createTable(db, TableName);
  const filler = { S: "p".repeat(200_000) };
  await db.call("PutItem", { TableName, Item: { ...Key, filler } });
  const second = { TableName, Item: { id: { S: "b" }, filler } };
  const values = { ExpressionAttributeValues: { ":filler": filler } };
  const growing = { TableName, Key, UpdateExpression: "SET twin = :filler", ...values };
  expect((await db.refusal("PutItem", second)).message).toMatch(/quota/i);
  expect((await db.refusal("UpdateItem", growing)).message).toMatch(/quota/i);
  await db.call("UpdateItem", { TableName, Key, UpdateExpression: "REMOVE filler" });
  await db.call("PutItem", second);
});
