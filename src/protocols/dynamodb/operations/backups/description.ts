// How the API describes a backup. Members that are undefined are left out of the reply.

import {
  allIndexesOf,
  type Backup,
  type Index,
  type TableSchema,
} from "../../../../state/tables/index.ts";
import { backupArn } from "../../resource-arns.ts";
import { tableArn } from "../../table-names.ts";
import {
  describeEncryption,
  describeKeys,
  describeProjection,
  describeThroughput,
  describeVectors,
  secondsOf,
  unlessEmpty,
} from "../tables/description.ts";

interface BackupDetails {
  readonly BackupArn: string;
  readonly [member: string]: unknown;
}

export function backupDetailsOf(backup: Backup, region: string): BackupDetails {
  return {
    BackupArn: backupArn(region, backup.tableName, backup.backupId),
    BackupName: backup.name,
    BackupSizeBytes: backup.counts.sizeBytes,
    BackupStatus: backup.status,
    BackupType: "USER",
    BackupCreationDateTime: secondsOf(backup.createdUnixMs),
  };
}

function identify({ name, uuid }: TableSchema, region: string): object {
  return { TableName: name, TableId: uuid, TableArn: tableArn(region, name) };
}

export function backupSummaryOf(backup: Backup, region: string): object {
  return { ...identify(backup.table, region), ...backupDetailsOf(backup, region) };
}

function describeIndex(index: Index): object {
  return {
    IndexName: index.name,
    Projection: describeProjection(index.projection),
    ...(index.kind === "vector" ? describeVectors(index) : { KeySchema: describeKeys(index) }),
    ...(index.kind === "global" && describeThroughput(index.capacity)),
  };
}

function describeFeatures(table: TableSchema, region: string): object {
  const { stream, timeToLive, settings } = table;
  const indexes = (kind: Index["kind"]) =>
    unlessEmpty(allIndexesOf(table).filter((index) => index.kind === kind))?.map(describeIndex);
  return {
    LocalSecondaryIndexes: indexes("local"),
    GlobalSecondaryIndexes: indexes("global"),
    VectorIndexes: indexes("vector"),
    StreamDescription: stream?.isEnabled
      ? { StreamEnabled: true, StreamViewType: stream.viewType }
      : undefined,
    TimeToLiveDescription: timeToLive && {
      TimeToLiveStatus: "ENABLED",
      AttributeName: timeToLive.attribute,
    },
    SSEDescription: describeEncryption(settings.encryptionKey, region),
  };
}

export function backupDescriptionOf(backup: Backup, region: string): object {
  const { table, counts } = backup;
  const { capacity } = table.settings;
  return {
    BackupDetails: backupDetailsOf(backup, region),
    SourceTableDetails: {
      ...identify(table, region),
      TableSizeBytes: counts.sizeBytes,
      ItemCount: counts.itemCount,
      KeySchema: describeKeys(table),
      TableCreationDateTime: secondsOf(table.createdUnixMs),
      BillingMode: capacity.provisioned === undefined ? "PAY_PER_REQUEST" : "PROVISIONED",
      ...describeThroughput(capacity),
    },
    SourceTableFeatureDetails: describeFeatures(table, region),
  };
}
