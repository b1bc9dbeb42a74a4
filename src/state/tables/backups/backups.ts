// The backups of tables: a description, and a copy of the items as they were at one moment.

import type { DataReader } from "../../records/contract.ts";
import type { TableSchema } from "../catalog/schema.ts";
import { TableResources } from "../changes/table-resources.ts";
import type { Counts } from "../items/counts.ts";
import { recordKey } from "../items/records.ts";
import { utf8 } from "../../../base/index.ts";
import { type ItemSource, keysAfter } from "./item-source.ts";

/** What the ARN of a backup says. */
export interface BackupName {
  readonly tableName: string;
  /** Its time in 14 digits, a dash, and its id in 8 hexadecimal ones. */
  readonly backupId: string;
}

/** A table as it was at one moment, but for its items. */
export interface TableImage {
  readonly table: TableSchema;
  readonly counts: Counts;
  /** By the id of the index. */
  readonly indexCounts: Readonly<Record<number, Counts>>;
}

export interface Backup extends BackupName, TableImage {
  readonly id: number;
  /** As its user has called it. Several may have the same. */
  readonly name: string;
  readonly createdUnixMs: number;
  readonly status: "CREATING" | "AVAILABLE" | "DELETED";
  /** The table that was last restored from it. */
  readonly restoredTableId?: number;
}

/** The oldest of a table comes first. */
export const backups: TableResources<BackupName, Backup> = new TableResources(
  "backup",
  ({ backupId }) => utf8(backupId),
);

export function backupIdOf(id: number, unixMs: number): string {
  return `${String(unixMs).padStart(14, "0")}-${id.toString(16).padStart(8, "0")}`;
}

export function backupItemKeyOf(id: number, suffix: Uint8Array): Uint8Array {
  return recordKey("backupItem", [id], [suffix]);
}

export function itemsOfBackup(reader: DataReader, id: number): ItemSource {
  return {
    list(after, limit) {
      const suffixes = keysAfter(reader, recordKey("backupItem", [id]), after, limit);
      return { suffixes, isLast: suffixes.length < limit };
    },
    read: (suffix) => reader.value(backupItemKeyOf(id, suffix)),
  };
}
