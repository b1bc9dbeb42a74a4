// Finds the table or backup that a request names, and tells how much a copy of it will take.

import type { DataReader } from "../../records/contract.ts";
import { findTable } from "../catalog/catalog.ts";
import { allIndexesOf, type IndexDefinition, type TableSchema } from "../catalog/schema.ts";
import { reportTable } from "../catalog/table-report.ts";
import type { Counts } from "../items/counts.ts";
import { TableError } from "../table-error.ts";
import { type Backup, type BackupName, backups, type TableImage } from "./backups.ts";

export interface BackupArn extends BackupName {
  /** As the request has spelt it. */
  readonly arn: string;
}

export function tableNotFound(name: string): TableError {
  return new TableError("TableNotFoundException", `Table not found: ${name}`);
}

/** As operations on backups word its absence. */
export function sourceTable(reader: DataReader, name: string): TableSchema {
  const table = findTable(reader, name);
  // The items of one that is being deleted are going already.
  if (table === undefined || table.transition === "DELETING") {
    throw tableNotFound(name);
  }
  return table;
}

export function existingBackup(reader: DataReader, name: BackupArn): Backup {
  const backup = backups.find(reader, name);
  if (backup === undefined) {
    throw new TableError("BackupNotFoundException", `Backup not found: ${name.arn}`);
  }
  return backup;
}

export function imageOf(reader: DataReader, table: TableSchema): TableImage {
  const { counts, indexCounts } = reportTable(reader, table);
  return { table, counts, indexCounts: Object.fromEntries(indexCounts) };
}

/**
 * What a copy will take that has these of the table's indexes, and items of these counts. Where
 * they are of another time, an index is taken to have had the same share of the table then.
 */
export function copiedBytesOf(
  image: TableImage,
  indexes: readonly IndexDefinition[],
  { storedBytes }: Counts,
): number {
  const tableBytes = image.counts.storedBytes;
  const shareOf = (id: number): number =>
    tableBytes === 0 ? 1 : (image.indexCounts[id]?.storedBytes ?? 0) / tableBytes;
  return allIndexesOf(image.table)
    .filter(({ name }) => indexes.some((index) => index.name === name))
    .reduce((sum, { id }) => sum + Math.ceil(storedBytes * shareOf(id)), storedBytes);
}
