// What a description of a table needs from the store, as of one moment.

import type { DataReader } from "../../records/contract.ts";
import { type Counts, readCounts } from "../items/counts.ts";
import { allIndexesOf, statusOf, type TableSchema, type TableStatus } from "./schema.ts";

export interface TableReport {
  readonly table: TableSchema;
  readonly status: TableStatus;
  readonly counts: Counts;
  /** By the id of the index. */
  readonly indexCounts: ReadonlyMap<number, Counts>;
}

export function reportTable(
  reader: DataReader,
  table: TableSchema,
  status: TableStatus = statusOf(table),
): TableReport {
  const countsOf = (indexId?: number): Counts => readCounts(reader, table.id, indexId);
  const indexCounts = new Map(allIndexesOf(table).map(({ id }) => [id, countsOf(id)]));
  return { table, status, counts: countsOf(), indexCounts };
}
