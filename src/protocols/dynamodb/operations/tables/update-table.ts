// UpdateTable.

import {
  type CapacitySettings,
  invalidParameter,
  oneIndexAtATime,
  type TableChange,
} from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { validationError } from "../../errors.ts";
import {
  readBoolean,
  readStructure,
  readStructures,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { changeCatalog } from "./change-catalog.ts";
import { describe } from "./description.ts";
import { indexDefinitionOf, type IndexMembers, readIndex } from "./index-members.ts";
import { attributeTypesOf, readAttributeDefinitions } from "./key-members.ts";
import { memberPath, readIndexName, readTargetTable } from "./name-members.ts";
import {
  encryptionKeyOf,
  hasCapacity,
  readBillingMode,
  readCapacity,
  readEncryption,
  readStream,
  refuseMembers,
  tableClassOf,
  viewTypeOf,
} from "./setting-members.ts";

const updateLists = [
  ["global", "GlobalSecondaryIndexUpdates", "globalSecondaryIndexUpdates"],
  ["vector", "VectorIndexUpdates", "vectorIndexUpdates"],
] as const;

interface IndexUpdates {
  readonly created: IndexMembers[];
  readonly deleted: NonNullable<TableChange["droppedIndex"]>[];
  readonly updated: { readonly name: string; readonly capacity: CapacitySettings }[];
  /** Whether an element of the lists has no action. */
  hasEmpty: boolean;
}

function readIndexUpdates(input: Structure, violations: Violations): IndexUpdates {
  const updates: IndexUpdates = { created: [], deleted: [], updated: [], hasEmpty: false };
  for (const [kind, member, listPath] of updateLists) {
    for (const [at, element] of (readStructures(input, member) ?? []).entries()) {
      const path = memberPath(listPath, at);
      const create = readStructure(element, "Create");
      const drop = readStructure(element, "Delete");
      const update = kind === "global" ? readStructure(element, "Update") : undefined;
      if (create !== undefined) {
        updates.created.push(readIndex(kind, create, `${path}.create`, violations));
      }
      if (drop !== undefined) {
        updates.deleted.push({ kind, name: readIndexName(drop, `${path}.delete`, violations) });
      }
      if (update !== undefined) {
        const name = readIndexName(update, `${path}.update`, violations);
        updates.updated.push({
          name,
          capacity: readCapacity(update, `${path}.update`, violations),
        });
      }
      updates.hasEmpty ||= (create ?? drop ?? update) === undefined;
    }
  }
  return updates;
}

function checkIndexUpdates({ created, deleted, updated, hasEmpty }: IndexUpdates): void {
  if (hasEmpty) {
    throw invalidParameter(
      "One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, " +
        "GlobalSecondaryIndexUpdate.Delete must not be null",
    );
  }
  if (created.length + deleted.length > 1) {
    throw oneIndexAtATime();
  }
  const names = new Set<string>();
  for (const { name } of [...created, ...deleted, ...updated]) {
    if (names.has(name)) {
      throw invalidParameter(
        "Only one global secondary index update per index is allowed simultaneously. " +
          `Index: ${name}`,
      );
    }
    names.add(name);
  }
  const unchanged = updated.find(({ capacity }) => !hasCapacity(capacity));
  if (unchanged !== undefined) {
    throw invalidParameter(`A throughput must be specified to update index: ${unchanged.name}`);
  }
}

function readChange(input: Structure): TableChange {
  const violations = new Violations();
  const attributes = readAttributeDefinitions(input, violations);
  const billingMode = readBillingMode(input, violations);
  const capacity = readCapacity(input, "", violations);
  const indexes = readIndexUpdates(input, violations);
  const stream = readStream(input, violations);
  const encryption = readEncryption(input, violations);
  const isProtected = readBoolean(input, "DeletionProtectionEnabled");
  violations.throwIfAny();

  refuseMembers(input, [
    "ReplicaUpdates",
    "MultiRegionConsistency",
    "GlobalTableWitnessUpdates",
    "GlobalTableSettingsReplicationMode",
  ]);
  const tableClass = tableClassOf(input);
  checkIndexUpdates(indexes);
  const types = attributeTypesOf(attributes ?? []);
  const [created] = indexes.created;
  const hasCapacityChange =
    billingMode !== undefined || hasCapacity(capacity) || indexes.updated.length > 0;
  return {
    capacity: hasCapacityChange ? { billingMode, capacity, indexes: indexes.updated } : undefined,
    addedIndex: created && indexDefinitionOf(created, types),
    droppedIndex: indexes.deleted[0],
    stream: stream && { viewType: viewTypeOf(stream, "updated") },
    encryption: encryption && { key: encryptionKeyOf(encryption) },
    isProtected,
    tableClass,
  };
}

export const updateTable: Handler = async (input, context) => {
  const name = readTargetTable(input, context.region);
  const change = readChange(input);
  if (Object.values(change).every((part) => part === undefined)) {
    throw validationError(
      "At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, " +
        "GlobalSecondaryIndexUpdates or SSESpecification or ReplicaUpdates is required",
    );
  }
  const report = await changeCatalog(context, { kind: "updateTable", name, ...change });
  return { TableDescription: describe(report, context.region) };
};
