// The ARNs of streams and backups. Each begins with that of its table.

import type { BackupArn, StreamName } from "../../state/tables/index.ts";
import { validationError } from "./errors.ts";
import { arnViolationOf, resolveTableName, tableArn } from "./table-names.ts";

const streamArnFormat = /^(arn:[^/]+\/[^/]+)\/stream\/([^/]+)$/;
const backupArnFormat = /^(arn:[^/]+\/[^/]+)\/backup\/(\d{14}-[0-9a-f]{8})$/;

export function streamLabel(createdUnixMs: number): string {
  return new Date(createdUnixMs).toISOString().slice(0, -1);
}

export function streamArn(region: string, tableName: string, createdUnixMs: number): string {
  return `${tableArn(region, tableName)}/stream/${streamLabel(createdUnixMs)}`;
}

export function backupArn(region: string, tableName: string, backupId: string): string {
  return `${tableArn(region, tableName)}/backup/${backupId}`;
}

function split(arn: string, format: RegExp, region: string, refusal: string): [string, string] {
  const [, table = "", label = ""] = format.exec(arn) ?? [];
  if (arnViolationOf(table, region) !== undefined) {
    throw validationError(refusal);
  }
  return [resolveTableName(table), label];
}

/** A label that is no time gives a name that no stream has. */
export function parseStreamArn(arn: string, region: string): StreamName {
  const [tableName, label] = split(arn, streamArnFormat, region, "Invalid StreamArn");
  const unixMs = Date.parse(`${label}Z`);
  return { tableName, createdUnixMs: unixMs > 0 && streamLabel(unixMs) === label ? unixMs : 0 };
}

export function parseBackupArn(arn: string, region: string): BackupArn {
  const [tableName, backupId] = split(arn, backupArnFormat, region, "Invalid Backup ARN");
  return { arn, tableName, backupId };
}
