// RestoreTableFromBackup and RestoreTableToPointInTime.

import type { DataReader } from "../../../../state/keyspace/index.ts";
import {
  existingBackup,
  type RecoveryWindow,
  sourceTable,
  type TableDefinition,
  type TableSchema,
} from "../../../../state/tables/index.ts";
import type { Handler, RequestContext } from "../../context.ts";
import { DynamoDbError, validationError } from "../../errors.ts";
import { backupArn } from "../../resource-arns.ts";
import { isAbsent, readBoolean, readUnixMs, type Structure } from "../../validation/index.ts";
import { describe } from "../tables/description.ts";
import { readTargetTable } from "../tables/name-members.ts";
import { readBackupArn } from "./backups.ts";
import { changeBackups } from "./change-backups.ts";
import { readRestoreMembers, restoredTableOf, type RestoreMembers } from "./restored-table.ts";

interface RestorePlan {
  readonly tableId: number;
  readonly target: TableDefinition;
}

function planRestore(
  { executor, caller }: RequestContext,
  tableName: string,
  members: RestoreMembers,
  findSource: (data: DataReader) => TableSchema,
): RestorePlan | Promise<RestorePlan> {
  return executor.read(caller, [tableName], (data) => {
    const table = findSource(data);
    return { tableId: table.id, target: restoredTableOf(table, members) };
  });
}

/** It names only the backup of the request, as the caller may not know of others. */
function targetInUse({ name, restore }: TableSchema, region: string, arn?: string): DynamoDbError {
  const isSame =
    restore?.sourceBackupId !== undefined &&
    backupArn(region, restore.sourceTableName, restore.sourceBackupId) === arn;
  const message = isSame
    ? `Table: ${name} is already being restored from backup: ${arn}`
    : `Table is in the process of being created: ${name}`;
  return new DynamoDbError("TableInUseException", message);
}

export const restoreTableFromBackup: Handler = async (input, context) => {
  const { region } = context;
  const members = readRestoreMembers(input);
  const name = readBackupArn(input, region);
  const { target } = await planRestore(
    context,
    name.tableName,
    members,
    (data) => existingBackup(data, name).table,
  );
  const command = { kind: "restoreBackup", ...name, target } as const;
  const result = await changeBackups(context, command);
  if ("occupant" in result) {
    throw targetInUse(result.occupant, region, name.arn);
  }
  return { TableDescription: describe(result, region) };
};

function readSourceTable(input: Structure, region: string): string {
  const hasArn = !isAbsent(input["SourceTableArn"]);
  if (hasArn !== isAbsent(input["SourceTableName"])) {
    throw validationError(
      "Invalid Request: Either one of SourceTableArn or SourceTableName must be specified, but " +
        "not both",
    );
  }
  return readTargetTable(input, region, hasArn ? "SourceTableArn" : "SourceTableName");
}

/** Undefined for the latest restorable time. */
function readRestoreTime(input: Structure): number | undefined {
  const unixMs = readUnixMs(input, "RestoreDateTime");
  const usesLatest = readBoolean(input, "UseLatestRestorableTime") === true;
  if (usesLatest && unixMs !== undefined) {
    throw validationError(
      "Invalid Request: Both RestoreDateTime and UseLatestRestorableTime cannot be set for " +
        "point-in-time restore request. Please specify either RestoreDateTime time or " +
        "UseLatestRestorableTime",
    );
  }
  if (!usesLatest && unixMs === undefined) {
    throw validationError(
      "Invalid Request: Either one of RestoreDateTime or UseLatestRestorableTime must be " +
        "specified, but not both",
    );
  }
  return unixMs;
}

function outsideWindow(tableName: string, unixMs: number, window: RecoveryWindow): DynamoDbError {
  const quoted = (ms: number): string => `'${new Date(ms).toISOString().replace(".000Z", "Z")}'`;
  return new DynamoDbError(
    "InvalidRestoreTimeException",
    `RestoreDateTime ${quoted(unixMs)} must be within EarliestRestorableDateTime ` +
      `${quoted(window.earliestUnixMs)} and LatestRestorableDateTime ` +
      `${quoted(window.latestUnixMs)} for table '${tableName}'`,
  );
}

export const restoreTableToPointInTime: Handler = async (input, context) => {
  const { region } = context;
  const members = readRestoreMembers(input);
  const tableName = readSourceTable(input, region);
  const unixMs = readRestoreTime(input);
  const { tableId, target } = await planRestore(context, tableName, members, (data) =>
    sourceTable(data, tableName),
  );
  const command = { kind: "restoreToTime", tableName, tableId, unixMs, target } as const;
  const result = await changeBackups(context, command);
  if ("occupant" in result) {
    throw targetInUse(result.occupant, region);
  }
  if ("missedWindow" in result) {
    throw outsideWindow(tableName, result.unixMs, result.missedWindow);
  }
  return { TableDescription: describe(result, region) };
};
