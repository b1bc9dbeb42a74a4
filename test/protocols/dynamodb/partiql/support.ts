// Tables and statements for the tests of PartiQL.

import type { AttributeValue, Item } from "../../../../src/state/tables/index.ts";
import type { RawDynamoDb } from "../support.ts";

export interface StatementReply {
  readonly Items: Item[];
  readonly NextToken?: string;
  readonly ConsumedCapacity?: { readonly CapacityUnits: number };
}

export function valueOf(plain: string | number): AttributeValue {
  return typeof plain === "string" ? { S: plain } : { N: String(plain) };
}

export function itemOf(plain: Record<string, string | number>): Item {
  return Object.fromEntries(Object.entries(plain).map(([name, value]) => [name, valueOf(value)]));
}

export function keySchemaOf(...names: string[]): object[] {
  return names.map((AttributeName, at) => ({
    AttributeName,
    KeyType: at === 0 ? "HASH" : "RANGE",
  }));
}

/** The first `keyCount` of the attributes are its key; the others are for the indexes in `more`. */
export function tableOf(name: string, types: Record<string, string>, keyCount = 1, more = {}) {
  return {
    TableName: name,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: Object.entries(types).map(([AttributeName, AttributeType]) => ({
      AttributeName,
      AttributeType,
    })),
    KeySchema: keySchemaOf(...Object.keys(types).slice(0, keyCount)),
    ...more,
  };
}

/** A new table takes items once it has been described. */
export async function createTable(db: RawDynamoDb, table: { TableName: string }): Promise<void> {
  await db.call("CreateTable", table);
  await db.call("DescribeTable", { TableName: table.TableName });
}

export function execute(db: RawDynamoDb, Statement: string, more = {}): Promise<StatementReply> {
  return db.call<StatementReply>("ExecuteStatement", { Statement, ...more });
}

export async function pagesOf(db: RawDynamoDb, statement: string, more = {}) {
  const pages: StatementReply[] = [];
  do {
    pages.push(await execute(db, statement, { ...more, NextToken: pages.at(-1)?.NextToken }));
  } while (pages.at(-1)?.NextToken !== undefined);
  return pages;
}
