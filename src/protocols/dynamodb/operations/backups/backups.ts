// CreateBackup, DescribeBackup, ListBackups and DeleteBackup.

import {
  type Backup,
  type BackupArn,
  backups,
  existingBackup,
} from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { parseBackupArn } from "../../resource-arns.ts";
import {
  isAbsent,
  readInteger,
  readString,
  readUnixMs,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { listResources, pageResourcesMax } from "../list-resources.ts";
import { checkName, readTargetTable } from "../tables/name-members.ts";
import { changeBackups } from "./change-backups.ts";
import { backupDescriptionOf, backupDetailsOf, backupSummaryOf } from "./description.ts";

const backupTypes = ["USER", "SYSTEM", "AWS_BACKUP", "ALL"];

export function readBackupArn(input: Structure, region: string): BackupArn {
  const violations = new Violations();
  const arn = violations.required(readString(input, "BackupArn"), "backupArn");
  violations.length(arn, "backupArn", 37, 1024);
  violations.throwIfAny();
  return parseBackupArn(arn, region);
}

export const createBackup: Handler = async (input, context) => {
  const { region } = context;
  const tableName = readTargetTable(input, region);
  const violations = new Violations();
  const name = violations.required(readString(input, "BackupName"), "backupName");
  checkName(violations, name, "backupName");
  violations.throwIfAny();
  const backup = await changeBackups(context, { kind: "createBackup", tableName, name });
  return { BackupDetails: backupDetailsOf(backup, region) };
};

export const describeBackup: Handler = (input, { executor, caller, region }) => {
  const name = readBackupArn(input, region);
  return executor.read(caller, [name.tableName], (data) => ({
    BackupDescription: backupDescriptionOf(existingBackup(data, name), region),
  }));
};

export const deleteBackup: Handler = async (input, context) => {
  const name = readBackupArn(input, context.region);
  const backup = await changeBackups(context, { kind: "deleteBackup", ...name });
  return { BackupDescription: backupDescriptionOf(backup, context.region) };
};

export const listBackups: Handler = async (input, context) => {
  const { region } = context;
  const tableName = isAbsent(input["TableName"]) ? undefined : readTargetTable(input, region);
  const violations = new Violations();
  const limit = readInteger(input, "Limit") ?? pageResourcesMax;
  const start = readString(input, "ExclusiveStartBackupArn");
  const fromMs = readUnixMs(input, "TimeRangeLowerBound") ?? 0;
  const toMs = readUnixMs(input, "TimeRangeUpperBound") ?? Number.POSITIVE_INFINITY;
  const type = violations.oneOf(readString(input, "BackupType"), "backupType", backupTypes);
  violations.range(limit, "limit", 1, pageResourcesMax);
  violations.length(start, "exclusiveStartBackupArn", 37, 1024);
  violations.throwIfAny();
  const hasUsers = type !== "SYSTEM" && type !== "AWS_BACKUP";
  const { found, last } = await listResources(context, backups, {
    tableName,
    after: start === undefined ? undefined : parseBackupArn(start, region),
    limit,
    matches: ({ createdUnixMs }: Backup) =>
      hasUsers && createdUnixMs >= fromMs && createdUnixMs < toMs,
  });
  return {
    BackupSummaries: found.map((backup) => backupSummaryOf(backup, region)),
    LastEvaluatedBackupArn: last && backupDetailsOf(last, region).BackupArn,
  };
};
