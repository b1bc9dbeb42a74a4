// The `TableDescription` of the API. Members that are undefined are left out of the reply.

import {
  type CapacitySettings,
  definedAttributesOf,
  type Index,
  type IndexProjection,
  type KeySchema,
  type SecondaryIndex,
  type TableReport,
  type TableSchema,
  type VectorIndex,
} from "../../../../state/tables/index.ts";
import { backupArn, streamArn, streamLabel } from "../../resource-arns.ts";
import { accountId, isArn, tableArn } from "../../table-names.ts";

/** What AWS reports of a new table that is billed by request. */
const warmUnitsDefault = { readUnits: 12_000, writeUnits: 4_000 };

export function secondsOf(unixMs: number): number {
  return unixMs / 1_000;
}

export function describeKeys({ partitionKey, sortKey }: KeySchema): object[] {
  return [
    ...partitionKey.map(({ name }) => ({ AttributeName: name, KeyType: "HASH" })),
    ...sortKey.map(({ name }) => ({ AttributeName: name, KeyType: "RANGE" })),
  ];
}

export function describeProjection({ type, nonKeyAttributes }: IndexProjection): object {
  return { ProjectionType: type, NonKeyAttributes: unlessEmpty(nonKeyAttributes) };
}

export function unlessEmpty<T>(list: readonly T[]): readonly T[] | undefined {
  return list.length === 0 ? undefined : list;
}

export function describeThroughput(
  { provisioned, onDemand }: CapacitySettings,
  more?: object,
): object {
  return {
    ProvisionedThroughput: {
      ...more,
      ReadCapacityUnits: provisioned?.readUnits ?? 0,
      WriteCapacityUnits: provisioned?.writeUnits ?? 0,
    },
    OnDemandThroughput: onDemand && {
      MaxReadRequestUnits: onDemand.readUnits,
      MaxWriteRequestUnits: onDemand.writeUnits,
    },
  };
}

/** Terraform waits for a warm throughput that is active, also where none was set. */
function describeCapacity(capacity: CapacitySettings): object {
  const { provisioned, warm } = capacity;
  const least = provisioned ?? warmUnitsDefault;
  return {
    ...describeThroughput(capacity, { NumberOfDecreasesToday: 0 }),
    WarmThroughput: {
      ReadUnitsPerSecond: warm?.readUnits ?? least.readUnits,
      WriteUnitsPerSecond: warm?.writeUnits ?? least.writeUnits,
      Status: "ACTIVE",
    },
  };
}

export function describeEncryption(key: string | undefined, region: string): object | undefined {
  if (key === undefined) {
    return undefined;
  }
  const id = key === "" ? "alias/aws/dynamodb" : key;
  const resource = id.startsWith("alias/") ? id : `key/${id}`;
  const arn = isArn(id) ? id : `arn:aws:kms:${region}:${accountId}:${resource}`;
  return { Status: "ENABLED", SSEType: "KMS", KMSMasterKeyArn: arn };
}

function describeState({ state }: Index, { status }: TableReport): object {
  if (state === "active") {
    return { IndexStatus: status === "CREATING" ? status : "ACTIVE" };
  }
  return { IndexStatus: "CREATING", Backfilling: state === "backfilling" };
}

function describeSecondaryIndex(index: SecondaryIndex, report: TableReport): object {
  const isGlobal = index.kind === "global";
  return {
    KeySchema: describeKeys(index),
    ...(isGlobal && { ...describeState(index, report), ...describeCapacity(index.capacity) }),
  };
}

export function describeVectors(index: VectorIndex): object {
  return {
    VectorAttribute: { AttributeName: index.vectorAttribute },
    Dimensions: index.dimensions,
    DistanceFunction: index.distanceFunction,
    SearchSchema: unlessEmpty(
      index.searchSchema.map(({ name, role }) => ({
        AttributeName: name,
        SearchSchemaElementType: role,
      })),
    ),
  };
}

function describeIndexes(
  indexes: readonly Index[],
  report: TableReport,
  region: string,
): readonly object[] | undefined {
  return unlessEmpty(
    indexes.map((index) => ({
      IndexName: index.name,
      IndexArn: `${tableArn(region, report.table.name)}/index/${index.name}`,
      Projection: describeProjection(index.projection),
      ItemCount: report.indexCounts.get(index.id)?.itemCount,
      IndexSizeBytes: report.indexCounts.get(index.id)?.sizeBytes,
      ...(index.kind === "vector"
        ? { ...describeVectors(index), ...describeState(index, report) }
        : describeSecondaryIndex(index, report)),
    })),
  );
}

function describeStream({ name, stream }: TableSchema, region: string): object | undefined {
  return (
    stream && {
      StreamSpecification: stream.isEnabled
        ? { StreamEnabled: true, StreamViewType: stream.viewType }
        : undefined,
      LatestStreamLabel: streamLabel(stream.createdUnixMs),
      LatestStreamArn: streamArn(region, name, stream.createdUnixMs),
    }
  );
}

function describeRestore({ restore }: TableSchema, region: string): object | undefined {
  return (
    restore && {
      SourceTableArn: tableArn(region, restore.sourceTableName),
      SourceBackupArn:
        restore.sourceBackupId &&
        backupArn(region, restore.sourceTableName, restore.sourceBackupId),
      RestoreDateTime: secondsOf(restore.unixMs),
      RestoreInProgress: restore.isInProgress,
    }
  );
}

/** AWS has one only for a table that is billed by request, or once was. */
function describeBilling({ settings }: TableSchema): object | undefined {
  const { capacity, payPerRequestSinceMs: sinceMs } = settings;
  if (sinceMs === undefined) {
    return undefined;
  }
  return {
    BillingMode: capacity.provisioned === undefined ? "PAY_PER_REQUEST" : "PROVISIONED",
    LastUpdateToPayPerRequestDateTime: secondsOf(sinceMs),
  };
}

/** Without the schema: all that DeleteTable answers. */
export function describeBriefly({ table, status, counts }: TableReport, region: string): object {
  const { settings } = table;
  return {
    TableName: table.name,
    TableStatus: status,
    TableArn: tableArn(region, table.name),
    TableId: table.uuid,
    ItemCount: counts.itemCount,
    TableSizeBytes: counts.sizeBytes,
    BillingModeSummary: describeBilling(table),
    ...describeCapacity(settings.capacity),
    ...describeStream(table, region),
    SSEDescription: describeEncryption(settings.encryptionKey, region),
    TableClassSummary: settings.tableClass && { TableClass: settings.tableClass },
    DeletionProtectionEnabled: settings.isProtected,
  };
}

export function describe(report: TableReport, region: string): object {
  const { table } = report;
  const secondary = (kind: SecondaryIndex["kind"]) =>
    table.indexes.filter((it) => it.kind === kind);
  return {
    ...describeBriefly(report, region),
    CreationDateTime: secondsOf(table.createdUnixMs),
    KeySchema: describeKeys(table),
    AttributeDefinitions: definedAttributesOf(table).map(({ name, type }) => ({
      AttributeName: name,
      AttributeType: type,
    })),
    LocalSecondaryIndexes: describeIndexes(secondary("local"), report, region),
    GlobalSecondaryIndexes: describeIndexes(secondary("global"), report, region),
    VectorIndexes: describeIndexes(table.vectorIndexes, report, region),
    RestoreSummary: describeRestore(table, region),
  };
}
