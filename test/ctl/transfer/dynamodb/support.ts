// Tables, files and commands for the tests of import and export --dynamodb.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import type { Json, RawDynamoDb } from "../../../protocols/dynamodb/support.ts";
import { control, type ControlOptions, type Outcome } from "../../../support/control.ts";

export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "quorate-tables-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** `verb` is "import" or "export". */
export function transfer(
  { url }: Pick<RawDynamoDb, "url">,
  verb: string,
  args: readonly string[],
  options?: ControlOptions,
): Promise<Outcome> {
  return control([`--endpoints=${url}`, verb, "--dynamodb", ...args], options);
}

export function attributes(types: Readonly<Record<string, string>>): Json[] {
  return Object.entries(types).map(([AttributeName, AttributeType]) => ({
    AttributeName,
    AttributeType,
  }));
}

export function keySchema(...names: string[]): Json[] {
  return names.map((AttributeName, at) => ({
    AttributeName,
    KeyType: at === 0 ? "HASH" : "RANGE",
  }));
}

/** The input of CreateTable for `itemsOf`. */
export function tableOf(TableName: string): Json {
  return {
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: attributes({ pk: "S", sk: "N" }),
    KeySchema: keySchema("pk", "sk"),
  };
}

export function itemsOf(count: number, rest: Json = {}): Json[] {
  return Array.from({ length: count }, (_, at) => ({
    pk: { S: `partition ${at % 7}` },
    sk: { N: String(at) },
    ...rest,
  }));
}

export const everyType: Json = {
  text: { S: 'line\nbreak \u2028 "ü" 🤖' },
  exact: { N: "-1234567890123456789.0123456789012345678" },
  B: { B: "AP8=" },
  sets: { L: [{ SS: ["a", "b"] }, { NS: ["1", "2"] }, { BS: ["AA=="] }] },
  constructor: { M: { none: { NULL: true }, no: { BOOL: false } } },
  ...(JSON.parse('{"__proto__":{"M":{"__proto__":{"S":""}}}}') as Json),
};

export async function putAll(db: RawDynamoDb, name: string, items: readonly Json[]): Promise<void> {
  for (let at = 0; at < items.length; at += 25) {
    const puts = items.slice(at, at + 25).map((Item) => ({ PutRequest: { Item } }));
    await db.call("BatchWriteItem", { RequestItems: { [name]: puts } });
  }
}

/** By their sort keys. */
export async function scanAll(db: RawDynamoDb, TableName: string): Promise<Json[]> {
  const items: Json[] = [];
  let ExclusiveStartKey: unknown;
  do {
    const page = await db.call("Scan", { TableName, ExclusiveStartKey });
    items.push(...(page["Items"] as Json[]));
    ExclusiveStartKey = page["LastEvaluatedKey"];
  } while (ExclusiveStartKey !== undefined);
  const rankOf = (item: Json): number => Number((item["sk"] as Json)["N"]);
  return items.sort((a, b) => rankOf(a) - rankOf(b));
}

export async function describeTable(db: RawDynamoDb, TableName: string): Promise<Json> {
  return (await db.call<{ Table: Json }>("DescribeTable", { TableName })).Table;
}

export async function untilActive(db: RawDynamoDb, name: string): Promise<void> {
  const text = async (): Promise<string> => JSON.stringify(await describeTable(db, name));
  await vi.waitFor(async () => expect(await text()).not.toMatch(/CREATING|UPDATING/), 20_000);
}

export async function createTable(db: RawDynamoDb, input: Json): Promise<void> {
  await db.call("CreateTable", input);
  await untilActive(db, input["TableName"] as string);
}

export async function tableNames(db: RawDynamoDb): Promise<unknown> {
  return (await db.call("ListTables"))["TableNames"];
}
