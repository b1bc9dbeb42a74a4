// Reads and writes the catalog: schemas by name, names by id, and the counter of ids.

import {
  assert,
  copyBytes,
  equalBytes,
  fromUtf8,
  fromUtf8Exactly,
  partOf,
  readU32,
  successor,
  utf8,
  writeU32,
} from "../../../base/index.ts";
import type { KeyRange } from "../../mvcc/contract.ts";
import type { DataReader } from "../../records/contract.ts";
import { idBytes, kindBytes, rangeOfPrefix, recordKey } from "../items/records.ts";
import type { TableTransaction } from "../maintenance/job.ts";
import { resourceNotFound, TableError } from "../table-error.ts";
import type { TableSchema } from "./schema.ts";

interface ParsedSchema {
  readonly key: Uint8Array;
  readonly record: Uint8Array;
  readonly table: TableSchema;
}

/**
 * Every request needs a schema, so each is parsed once. One is used only while the stored record is
 * the same byte for byte: that holds across rollbacks, snapshots and the members of one process.
 */
const parsedSchemas = new Map<string, ParsedSchema>();
const parsedSchemasMax = 1_024;

const catalogRange = rangeOfPrefix(recordKey("table"));
const nextIdKey = recordKey("nextId");

function schemaKey(name: string): Uint8Array {
  return recordKey("table", [], [utf8(name)]);
}

export function findTable(reader: DataReader, name: string): TableSchema | undefined {
  const parsed = parsedSchemas.get(name);
  const key = parsed?.key ?? schemaKey(name);
  const record = reader.value(key);
  if (record === undefined) {
    return undefined;
  }
  if (parsed !== undefined && equalBytes(parsed.record, record)) {
    return parsed.table;
  }
  if (parsedSchemas.size >= parsedSchemasMax) {
    parsedSchemas.clear();
  }
  const table = JSON.parse(fromUtf8Exactly(record)) as TableSchema;
  // The name of a request may be a slice that holds its whole body in memory.
  parsedSchemas.set(table.name, { key, record: copyBytes(record), table });
  return table;
}

export function findTableById(reader: DataReader, id: number): TableSchema | undefined {
  const name = reader.value(recordKey("tableName", [id]));
  return name && findTable(reader, fromUtf8(name));
}

/** To the client it is as if there were no such table. */
export class TableNotReady extends TableError {
  readonly tableId: number;

  constructor(tableId: number) {
    const { type, message } = resourceNotFound();
    super(type, message);
    this.tableId = tableId;
  }
}

/** For operations on items, to which a table does not exist while it is created or deleted. */
export function usableTable(reader: DataReader, name: string): TableSchema {
  const table = findTable(reader, name);
  if (table === undefined || table.transition === "DELETING") {
    throw resourceNotFound();
  }
  if (table.transition === "CREATING" || table.restore?.isInProgress === true) {
    throw new TableNotReady(table.id);
  }
  return table;
}

/** For operations on the table itself. */
export function existingTable(reader: DataReader, name: string): TableSchema {
  const table = findTable(reader, name);
  if (table === undefined) {
    const message = `Requested resource not found: Table: ${name} not found`;
    throw new TableError("ResourceNotFoundException", message);
  }
  return table;
}

/** The first `limit` names behind `after`, in order. */
export function listTableNames(reader: DataReader, after: string, limit: number): string[] {
  return reader
    .keys(successor(schemaKey(after)), catalogRange.end, limit, false)
    .map((key) => fromUtf8(partOf(key, kindBytes)));
}

export function countTables(reader: DataReader): number {
  return reader.count(catalogRange.start, catalogRange.end);
}

export function putTable(transaction: TableTransaction, table: TableSchema): void {
  const { id, name } = table;
  if (transaction.put(schemaKey(name), utf8(JSON.stringify(table)))) {
    transaction.put(recordKey("tableName", [id]), utf8(name));
  }
}

export function removeTable(transaction: TableTransaction, { id, name }: TableSchema): void {
  transaction.delete(schemaKey(name));
  transaction.delete(recordKey("tableName", [id]));
}

/** For a table, an index or whatever else has records of its own. It is never 0. */
export function nextId(transaction: TableTransaction): number {
  const stored = transaction.value(nextIdKey);
  const id = stored === undefined ? 1 : readU32(stored, 0);
  assert(id + 1 < 2 ** (8 * idBytes), "the ids of tables are used up");
  const record = new Uint8Array(idBytes);
  writeU32(record, 0, id + 1);
  transaction.put(nextIdKey, record);
  return id;
}

const noRangeEnd = new Uint8Array(0);

/** The key by which roles grant rights on a table. */
export function tableKeyRange(name: string): KeyRange {
  return { key: utf8(`dynamodb/${name}`), rangeEnd: noRangeEnd };
}
