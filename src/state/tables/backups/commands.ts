// The commands on backups and point-in-time recovery, as they stand in the log, and how each is
// applied.

import { findTable, findTableById, nextId } from "../catalog/catalog.ts";
import { createTable, type TableDefinition } from "../catalog/create-table.ts";
import {
  type IndexDefinition,
  type RestoreSummary,
  statusOf,
  type TableSchema,
} from "../catalog/schema.ts";
import { reportTable, type TableReport } from "../catalog/table-report.ts";
import type { Counts } from "../items/counts.ts";
import { scheduleDrop } from "../maintenance/drop-records.ts";
import { itemsInStep } from "../maintenance/item-batches.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { TableError } from "../table-error.ts";
import { type Backup, backupIdOf, backups, type TableImage } from "./backups.ts";
import { type Copy, isBeingCopied } from "./copies.ts";
import { beginCopy } from "./copy-items.ts";
import { countsAt } from "./history.ts";
import {
  enableRecovery,
  endRecovery,
  historyEndOf,
  historyPositionOf,
  type RecoveryWindow,
  recoveryWindowOf,
} from "./recovery.ts";
import {
  type BackupArn,
  copiedBytesOf,
  existingBackup,
  imageOf,
  sourceTable,
  tableNotFound,
} from "./sources.ts";

interface Requests {
  createBackup: { readonly name: string };
  deleteBackup: BackupArn;
  updateRecovery: { readonly isEnabled: boolean; readonly periodDays?: number | undefined };
  restoreBackup: BackupArn & { readonly target: TableDefinition };
  restoreToTime: {
    /** Of the table that `target` was derived from. */
    readonly tableId: number;
    /** Undefined for the latest restorable time. */
    readonly unixMs?: number | undefined;
    readonly target: TableDefinition;
  };
}

/** Refuses a restore into a table that is being restored. The front end words it, with an ARN. */
interface TargetInUse {
  readonly occupant: TableSchema;
}

/** Refuses a restore to that time. The front end words it, with dates. */
interface OutsideWindow {
  readonly unixMs: number;
  readonly missedWindow: RecoveryWindow;
}

export interface BackupResults {
  createBackup: Backup;
  deleteBackup: Backup;
  updateRecovery: RecoveryWindow | undefined;
  restoreBackup: TableReport | TargetInUse;
  restoreToTime: TableReport | TargetInUse | OutsideWindow;
}

export type BackupCommandKind = keyof Requests;

interface CommonMembers {
  /** That of the source. */
  readonly tableName: string;
  /** What the proposing member had left of its quota; undefined without one. */
  readonly roomBytes?: number | undefined;
}

export type BackupCommand<Kind extends BackupCommandKind = BackupCommandKind> = {
  [K in Kind]: { readonly kind: K } & CommonMembers & Requests[K];
}[Kind];

type Apply<Kind extends BackupCommandKind> = (
  transaction: TableTransaction,
  command: BackupCommand<Kind>,
  now: Now,
) => BackupResults[Kind];

/** For a copy of items of these counts, with these of the table's indexes. */
function sizesOfCopy(
  image: TableImage,
  indexes: readonly IndexDefinition[],
  counts: Counts,
): Pick<Copy, "pageItems" | "itemsLeft" | "reservedBytes"> {
  return {
    pageItems: itemsInStep(counts),
    itemsLeft: counts.itemCount,
    reservedBytes: copiedBytesOf(image, indexes, counts),
  };
}

/** One that is being restored has only a part of its items. */
function completeTable(transaction: TableTransaction, name: string): TableSchema {
  const table = sourceTable(transaction, name);
  if (statusOf(table) === "CREATING") {
    const message = `Backups are being enabled for the table: ${name}. Please retry later`;
    throw new TableError("ContinuousBackupsUnavailableException", message);
  }
  return table;
}

function completeBackup(transaction: TableTransaction, name: BackupArn): Backup {
  const backup = existingBackup(transaction, name);
  if (backup.status === "CREATING") {
    throw new TableError("BackupInUseException", `Backup is being created: ${name.arn}`);
  }
  return backup;
}

const createBackup: Apply<"createBackup"> = (transaction, command, now) => {
  const { tableName, name, roomBytes } = command;
  const image = imageOf(transaction, completeTable(transaction, tableName));
  const id = nextId(transaction);
  const backupName = { tableName, backupId: backupIdOf(id, now.unixMs) };
  const backup: Backup = {
    ...backupName,
    ...image,
    id,
    name,
    createdUnixMs: now.unixMs,
    status: "CREATING",
  };
  backups.put(transaction, backup);
  const copy: Copy = {
    sourceId: image.table.id,
    targetId: id,
    position: historyEndOf(transaction, image.table.id),
    backup: backupName,
    ...sizesOfCopy(image, [], image.counts),
  };
  beginCopy(transaction, copy, roomBytes, now);
  return backups.find(transaction, backupName) ?? backup;
};

const deleteBackup: Apply<"deleteBackup"> = (transaction, command, now) => {
  const backup = completeBackup(transaction, command);
  const { id, restoredTableId } = backup;
  const restored = restoredTableId && findTableById(transaction, restoredTableId);
  if (isBeingCopied(transaction, id) || (restored && statusOf(restored) === "CREATING")) {
    const message = `Backup is being used to restore table: ${command.arn}`;
    throw new TableError("BackupInUseException", message);
  }
  backups.remove(transaction, backup);
  scheduleDrop(transaction, [id], ["backupItem"], now);
  return { ...backup, status: "DELETED" };
};

const updateRecovery: Apply<"updateRecovery"> = (transaction, command, now) => {
  const { id } = completeTable(transaction, command.tableName);
  if (command.isEnabled) {
    enableRecovery(transaction, id, command.periodDays, now);
  } else {
    endRecovery(transaction, id, now);
  }
  return recoveryWindowOf(transaction, id, now);
};

interface RestoreSource extends Pick<Copy, "sourceId" | "position"> {
  readonly image: TableImage;
  readonly summary: Omit<RestoreSummary, "isInProgress">;
}

/** Reports the table as it is before the first item, as AWS does. */
function beginRestore(
  transaction: TableTransaction,
  { sourceId, position, image, summary }: RestoreSource,
  { target, roomBytes }: BackupCommand<"restoreBackup" | "restoreToTime">,
  now: Now,
): TableReport | TargetInUse {
  const existing = findTable(transaction, target.name);
  if (existing?.restore !== undefined && statusOf(existing) === "CREATING") {
    return { occupant: existing };
  }
  if (existing !== undefined) {
    throw new TableError("TableAlreadyExistsException", `Table already exists: ${target.name}`);
  }
  const restore = { ...summary, isInProgress: true };
  const table = createTable(transaction, { ...target, restore }, now);
  const report = reportTable(transaction, table);
  const counts = position ? countsAt(transaction, sourceId, position) : image.counts;
  const sizes = sizesOfCopy(image, target.indexes, counts);
  beginCopy(transaction, { sourceId, targetId: table.id, position, ...sizes }, roomBytes, now);
  return report;
}

const restoreBackup: Apply<"restoreBackup"> = (transaction, command, now) => {
  const backup = completeBackup(transaction, command);
  const { id, tableName, backupId, createdUnixMs } = backup;
  const summary = { sourceTableName: tableName, sourceBackupId: backupId, unixMs: createdUnixMs };
  const source = { sourceId: id, image: backup, summary };
  const result = beginRestore(transaction, source, command, now);
  if ("table" in result) {
    backups.put(transaction, { ...backup, restoredTableId: result.table.id });
  }
  return result;
};

const restoreToTime: Apply<"restoreToTime"> = (transaction, command, now) => {
  const { tableName, tableId, unixMs } = command;
  const table = sourceTable(transaction, tableName);
  if (table.id !== tableId) {
    throw tableNotFound(tableName);
  }
  const window = recoveryWindowOf(transaction, tableId, now);
  if (window === undefined) {
    const message = `Point in time recovery is not enabled for table '${tableName}'`;
    throw new TableError("PointInTimeRecoveryUnavailableException", message);
  }
  let position = historyEndOf(transaction, tableId);
  if (unixMs !== undefined) {
    const found = historyPositionOf(transaction, tableId, unixMs, now);
    if (found === undefined || unixMs < window.earliestUnixMs) {
      return { unixMs, missedWindow: window };
    }
    position = found;
  }
  const source = {
    sourceId: tableId,
    position,
    image: imageOf(transaction, table),
    summary: { sourceTableName: tableName, unixMs: unixMs ?? window.latestUnixMs },
  };
  return beginRestore(transaction, source, command, now);
};

const commands: { readonly [Kind in BackupCommandKind]: Apply<Kind> } = {
  createBackup,
  deleteBackup,
  updateRecovery,
  restoreBackup,
  restoreToTime,
};

export const backupCommandKinds: readonly string[] = Object.keys(commands);

/** Throws TableError, after which the transaction must be rolled back. */
export function applyBackupCommand<Kind extends BackupCommandKind>(
  transaction: TableTransaction,
  command: BackupCommand<Kind>,
  now: Now,
): BackupResults[Kind] {
  return commands[command.kind](transaction, command, now);
}
