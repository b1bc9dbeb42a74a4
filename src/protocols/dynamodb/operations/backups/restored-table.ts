// Derives the definition of a restored table from its source and the overrides of the request. As
// at AWS it has no tags, stream, time to live, recovery or deletion protection.

import { isDeepStrictEqual } from "node:util";
import {
  allIndexesOf,
  type BillingMode,
  type CapacitySettings,
  changedCapacity,
  checkCapacity,
  checkIndexCapacity,
  checkIndexes,
  definedAttributesOf,
  type Index,
  type IndexDefinition,
  invalidParameter,
  type TableDefinition,
  type TableSchema,
} from "../../../../state/tables/index.ts";
import { readString, type Structure, Violations } from "../../validation/index.ts";
import { indexDefinitionOf, type IndexMembers, readIndexes } from "../tables/index-members.ts";
import { attributeTypesOf } from "../tables/key-members.ts";
import { checkName } from "../tables/name-members.ts";
import {
  encryptionKeyOf,
  type EncryptionMembers,
  readBillingMode,
  readCapacity,
  readEncryption,
} from "../tables/setting-members.ts";

export interface RestoreMembers {
  readonly name: string;
  readonly billingMode: BillingMode | undefined;
  readonly capacity: CapacitySettings;
  readonly encryption: EncryptionMembers | undefined;
  /** Without a list, all indexes of that kind are restored. */
  readonly indexes: Readonly<Record<Index["kind"], readonly IndexMembers[] | undefined>>;
}

export function readRestoreMembers(input: Structure): RestoreMembers {
  const violations = new Violations();
  const name = violations.required(readString(input, "TargetTableName"), "targetTableName");
  checkName(violations, name, "targetTableName");
  const members = {
    name,
    billingMode: readBillingMode(input, violations, "BillingModeOverride"),
    capacity: readCapacity(input, "", violations, "Override"),
    encryption: readEncryption(input, violations, "SSESpecificationOverride"),
    indexes: {
      global: readIndexes("global", input, "GlobalSecondaryIndexOverride", violations),
      local: readIndexes("local", input, "LocalSecondaryIndexOverride", violations),
      vector: readIndexes("vector", input, "VectorIndexOverride", violations),
    },
  };
  violations.throwIfAny();
  return members;
}

/** All of an index that an override must repeat. */
function structureOf(index: IndexDefinition): object {
  const { type, nonKeyAttributes } = index.projection;
  const projection = { type, nonKeyAttributes: nonKeyAttributes.toSorted() };
  return { ...index, projection, capacity: undefined };
}

function indexesOf(
  source: TableSchema,
  overrides: RestoreMembers["indexes"],
  isProvisioned: boolean,
): IndexDefinition[] {
  const own = allIndexesOf(source).map(
    ({ id: _id, state: _state, ...index }): IndexDefinition => index,
  );
  const types = attributeTypesOf(definedAttributesOf(source));
  const chosen = Object.values(overrides)
    .flatMap((list) => list ?? [])
    .map((members) => indexDefinitionOf(members, types));
  for (const index of chosen) {
    if (!own.some((other) => isDeepStrictEqual(structureOf(other), structureOf(index)))) {
      throw invalidParameter(
        `Index ${index.name} does not match an index of the source table. Indexes can be ` +
          "excluded from a restore, but not added or changed",
      );
    }
  }
  const kept = own
    .filter(({ kind }) => overrides[kind] === undefined)
    .map((index) =>
      index.kind === "global"
        ? { ...index, capacity: changedCapacity(index.capacity, undefined, isProvisioned) }
        : index,
    );
  return [...kept, ...chosen];
}

/** Throws TableError or DynamoDbError. */
export function restoredTableOf(source: TableSchema, members: RestoreMembers): TableDefinition {
  const { partitionKey, sortKey, settings } = source;
  const { name, billingMode, encryption } = members;
  const isProvisioned =
    billingMode === undefined
      ? settings.capacity.provisioned !== undefined
      : billingMode === "PROVISIONED";
  const capacity = changedCapacity(settings.capacity, members.capacity, isProvisioned);
  checkCapacity(capacity, isProvisioned);
  const indexes = indexesOf(source, members.indexes, isProvisioned);
  for (const index of indexes) {
    if (index.kind === "global") {
      checkIndexCapacity(index, isProvisioned);
    }
  }
  checkIndexes(indexes, isProvisioned);
  const encryptionKey = encryption ? encryptionKeyOf(encryption) : settings.encryptionKey;
  return {
    name,
    partitionKey,
    sortKey,
    indexes,
    settings: { capacity, encryptionKey, tableClass: settings.tableClass, isProtected: false },
    tags: [],
  };
}
