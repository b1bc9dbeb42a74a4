// The tags of a table. They are a record of their own, which requests for items never read.

import { fromUtf8Exactly, utf8 } from "../../../base/index.ts";
import type { DataReader } from "../../records/contract.ts";
import { recordKey } from "../items/records.ts";
import type { TableTransaction } from "../maintenance/job.ts";
import { TableError, validationError } from "../table-error.ts";
import { findTable } from "./catalog.ts";
import type { TableSchema } from "./schema.ts";

/** @limit dynamodb: Tags of a table. More are refused. */
const tagsMax = 50;

export type Tag = readonly [key: string, value: string];

export function checkTagCount(count: number): void {
  if (count > tagsMax) {
    throw validationError("Number of Tags exceed the current limit for the provided ResourceArn");
  }
}

/** Operations on tags name a table that is missing by its ARN. */
export function taggedTable(reader: DataReader, name: string, arn: string): TableSchema {
  const table = findTable(reader, name);
  if (table === undefined) {
    const message = `Requested resource not found: ResourceArn: ${arn} not found`;
    throw new TableError("ResourceNotFoundException", message);
  }
  return table;
}

export function readTags(reader: DataReader, tableId: number): Tag[] {
  const record = reader.value(recordKey("tags", [tableId]));
  return record === undefined ? [] : (JSON.parse(fromUtf8Exactly(record)) as Tag[]);
}

export function changeTags(
  transaction: TableTransaction,
  tableId: number,
  added: readonly Tag[],
  removedKeys: readonly string[] = [],
): void {
  const tags = new Map([...readTags(transaction, tableId), ...added]);
  removedKeys.forEach((key) => tags.delete(key));
  checkTagCount(tags.size);
  const key = recordKey("tags", [tableId]);
  if (tags.size === 0) {
    transaction.delete(key);
  } else {
    transaction.put(key, utf8(JSON.stringify([...tags])));
  }
}
