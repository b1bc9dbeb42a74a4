// CreateTable.

import {
  checkCapacity,
  checkIndexCapacity,
  checkIndexes,
  type IndexDefinition,
  invalidParameter,
  keyAttributesOf,
  type KeySchema,
  type TableDefinition,
  typedAttributesOf,
} from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { validationError } from "../../errors.ts";
import { readBoolean, type Structure, Violations } from "../../validation/index.ts";
import { changeCatalog } from "./change-catalog.ts";
import { describe } from "./description.ts";
import {
  checkLocalIndex,
  indexDefinitionOf,
  type IndexMembers,
  readIndexes,
} from "./index-members.ts";
import {
  type AttributeTypes,
  attributeTypesOf,
  keySchemaOf,
  readAttributeDefinitions,
  readKeyElements,
} from "./key-members.ts";
import { readTargetTable } from "./name-members.ts";
import {
  encryptionKeyOf,
  readBillingMode,
  readCapacity,
  readEncryption,
  readStream,
  refuseMembers,
  tableClassOf,
  viewTypeOf,
} from "./setting-members.ts";
import { checkTags, readTagMembers } from "./tags.ts";

const indexLists = [
  ["global", "GlobalSecondaryIndexes"],
  ["local", "LocalSecondaryIndexes"],
  ["vector", "VectorIndexes"],
] as const;

/** The indexes of a new or restored table. */
export function indexDefinitionsOf(
  members: readonly IndexMembers[],
  table: KeySchema,
  types: AttributeTypes,
  isProvisioned: boolean,
): IndexDefinition[] {
  const indexes = members.map((index) => indexDefinitionOf(index, types));
  for (const index of indexes) {
    if (index.kind === "local") {
      checkLocalIndex(table, index);
    } else if (index.kind === "global") {
      checkIndexCapacity(index, isProvisioned);
    }
  }
  checkIndexes(indexes, isProvisioned);
  return indexes;
}

function refuseUnusedAttributes(
  types: AttributeTypes,
  table: KeySchema,
  indexes: readonly IndexDefinition[],
): void {
  const attributes = [...keyAttributesOf(table), ...indexes.flatMap(typedAttributesOf)];
  const used = new Set(attributes.map(({ name }) => name));
  if (used.size < types.size) {
    throw invalidParameter(
      indexes.length === 0
        ? "Number of attributes in KeySchema does not exactly match number of attributes " +
            "defined in AttributeDefinitions"
        : "Some AttributeDefinitions are not used. AttributeDefinitions: " +
            `[${[...types.keys()].join(", ")}], keys used: [${[...used].join(", ")}]`,
    );
  }
}

export function readDefinition(input: Structure, name: string): TableDefinition {
  const violations = new Violations();
  const attributes = readAttributeDefinitions(input, violations);
  violations.required(attributes, "attributeDefinitions");
  const keys = readKeyElements(input, "keySchema", 2, violations);
  const lists = indexLists.map(([kind, member]) => readIndexes(kind, input, member, violations));
  const isProvisioned = readBillingMode(input, violations) !== "PAY_PER_REQUEST";
  const capacity = readCapacity(input, "", violations);
  const stream = readStream(input, violations);
  const encryption = readEncryption(input, violations);
  const tags = readTagMembers(input, violations) ?? [];
  const isProtected = readBoolean(input, "DeletionProtectionEnabled") ?? false;
  violations.throwIfAny();

  refuseMembers(input, [
    "ResourcePolicy",
    "GlobalTableSourceArn",
    "GlobalTableSettingsReplicationMode",
  ]);
  checkTags(tags);
  const tableClass = tableClassOf(input);
  checkCapacity(capacity, isProvisioned);
  const encryptionKey = encryption && encryptionKeyOf(encryption);
  const streamViewType = stream && viewTypeOf(stream, "created");
  const types = attributeTypesOf(attributes ?? []);
  if (keys.length > types.size) {
    throw validationError("Invalid KeySchema: Some index key attribute have no definition");
  }
  const keySchema = keySchemaOf(keys, types, 1);
  const emptyList = indexLists.find((_, at) => lists[at]?.length === 0);
  if (emptyList !== undefined) {
    throw invalidParameter(`List of ${emptyList[1]} is empty`);
  }
  const members = lists.flatMap((list) => list ?? []);
  const indexes = indexDefinitionsOf(members, keySchema, types, isProvisioned);
  refuseUnusedAttributes(types, keySchema, indexes);
  const settings = { capacity, isProtected, tableClass, encryptionKey };
  return { name, ...keySchema, indexes, settings, streamViewType, tags };
}

export const createTable: Handler = async (input, context) => {
  const definition = readDefinition(input, readTargetTable(input, context.region));
  const report = await changeCatalog(context, { kind: "createTable", ...definition });
  return { TableDescription: describe(report, context.region) };
};
