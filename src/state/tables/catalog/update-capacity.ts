// Changes the billing mode and the throughput of a table and its global indexes. They limit
// nothing here, but tools compare them, so AWS's rules for them hold.

import { invalidParameter, validationError } from "../table-error.ts";
import {
  type CapacitySettings,
  type PartialThroughput,
  type SecondaryIndex,
  type TableSchema,
  withIndex,
} from "./schema.ts";
import { existingIndex } from "./update-indexes.ts";

export type BillingMode = "PROVISIONED" | "PAY_PER_REQUEST";

/** What is absent stays as it is. */
export interface CapacityChange {
  readonly billingMode?: BillingMode | undefined;
  readonly capacity: CapacitySettings;
  readonly indexes: readonly { readonly name: string; readonly capacity: CapacitySettings }[];
}

/** Of a table as it is created, or as a change leaves it. Throws TableError. */
export function checkCapacity(capacity: CapacitySettings, isProvisioned: boolean): void {
  if (isProvisioned && capacity.provisioned === undefined) {
    throw invalidParameter(
      "ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is " +
        "PROVISIONED",
    );
  }
  if (!isProvisioned && capacity.provisioned !== undefined) {
    throw invalidParameter(
      "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is " +
        "PAY_PER_REQUEST",
    );
  }
  if (isProvisioned && capacity.onDemand !== undefined) {
    throw invalidParameter(
      "OnDemandThroughput cannot be specified when BillingMode is PROVISIONED",
    );
  }
}

/** The same for a global index. */
export function checkIndexCapacity(
  { name, capacity }: Pick<SecondaryIndex, "name" | "capacity">,
  isProvisioned: boolean,
): void {
  if (isProvisioned && capacity.provisioned === undefined) {
    throw invalidParameter(`ProvisionedThroughput must be specified for index: ${name}`);
  }
  if (!isProvisioned && capacity.provisioned !== undefined) {
    throw invalidParameter(
      `ProvisionedThroughput should not be specified for index: ${name} when BillingMode is ` +
        "PAY_PER_REQUEST",
    );
  }
}

function merge(
  old: PartialThroughput | undefined,
  change: PartialThroughput | undefined,
): PartialThroughput | undefined {
  return (
    (old ?? change) && {
      readUnits: change?.readUnits ?? old?.readUnits,
      writeUnits: change?.writeUnits ?? old?.writeUnits,
    }
  );
}

/** What belongs to the other billing mode goes, unless the change itself names it. */
export function changedCapacity(
  old: CapacitySettings,
  change: CapacitySettings | undefined,
  isProvisioned: boolean,
): CapacitySettings {
  return {
    provisioned: change?.provisioned ?? (isProvisioned ? old.provisioned : undefined),
    onDemand: merge(isProvisioned ? undefined : old.onDemand, change?.onDemand),
    warm: merge(old.warm, change?.warm),
  };
}

function refuseSameThroughput(table: TableSchema, { capacity, indexes }: CapacityChange): void {
  const old = table.settings.capacity.provisioned;
  const next = capacity.provisioned;
  if (old === undefined || next === undefined || indexes.length > 0) {
    return;
  }
  if (old.readUnits === next.readUnits && old.writeUnits === next.writeUnits) {
    throw validationError(
      "The provisioned throughput for the table will not change. The requested value equals the " +
        `current value. Current ReadCapacityUnits provisioned for the table: ${old.readUnits}. ` +
        `Requested ReadCapacityUnits: ${next.readUnits}. Current WriteCapacityUnits provisioned ` +
        `for the table: ${old.writeUnits}. Requested WriteCapacityUnits: ${next.writeUnits}. ` +
        "Refer to the Amazon DynamoDB Developer Guide for current limits and how to request " +
        "higher limits.",
    );
  }
}

/** Throws TableError. */
export function changeCapacity(
  table: TableSchema,
  change: CapacityChange,
  unixMs: number,
): TableSchema {
  change.indexes.forEach(({ name }) => existingIndex(table, "global", name));
  refuseSameThroughput(table, change);
  const { settings } = table;
  const wasProvisioned = settings.capacity.provisioned !== undefined;
  const isProvisioned = change.billingMode ? change.billingMode === "PROVISIONED" : wasProvisioned;
  const capacity = changedCapacity(settings.capacity, change.capacity, isProvisioned);
  checkCapacity(capacity, isProvisioned);
  const payPerRequestSinceMs =
    wasProvisioned && !isProvisioned ? unixMs : settings.payPerRequestSinceMs;
  let result: TableSchema = { ...table, settings: { ...settings, capacity, payPerRequestSinceMs } };
  for (const old of table.indexes.filter(({ kind }) => kind === "global")) {
    const own = change.indexes.find(({ name }) => name === old.name);
    const index = { ...old, capacity: changedCapacity(old.capacity, own?.capacity, isProvisioned) };
    checkIndexCapacity(index, isProvisioned);
    result = withIndex(result, index);
  }
  return result;
}
