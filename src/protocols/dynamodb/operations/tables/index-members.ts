// Reads the definitions of local, global and vector indexes.

import {
  type CapacitySettings,
  type IndexDefinition,
  type IndexProjection,
  invalidParameter,
  type KeySchema,
  type SearchAttribute,
  type SecondaryIndex,
  type VectorIndex,
} from "../../../../state/tables/index.ts";
import {
  readInteger,
  readString,
  readStrings,
  readStructure,
  readStructures,
  type Structure,
  type Violations,
} from "../../validation/index.ts";
import {
  type AttributeTypes,
  keyAttributesMax,
  type KeyElement,
  keySchemaOf,
  readKeyElements,
} from "./key-members.ts";
import { memberPath, readAttributeName, readIndexName } from "./name-members.ts";
import { readCapacity } from "./setting-members.ts";

/** @limit dynamodb: Dimensions of a vector index. More are refused. */
const dimensionsMax = 4096;
const nonKeyAttributesMax = 20;
const searchAttributesMax = 20;

interface ProjectionMembers {
  readonly type: IndexProjection["type"] | undefined;
  readonly nonKeyAttributes: readonly string[] | undefined;
}

interface SecondaryIndexMembers extends Pick<SecondaryIndex, "kind" | "name"> {
  readonly keys: readonly KeyElement[];
  readonly projection: ProjectionMembers;
  readonly capacity: CapacitySettings;
}

interface VectorIndexMembers
  extends Omit<IndexDefinition<VectorIndex>, "projection" | "searchSchema"> {
  readonly projection: ProjectionMembers;
  readonly searchSchema: readonly Omit<SearchAttribute, "type">[];
}

export type IndexMembers = SecondaryIndexMembers | VectorIndexMembers;

function readProjection(
  index: Structure,
  indexPath: string,
  violations: Violations,
): ProjectionMembers {
  const path = `${indexPath}.projection`;
  const projection = violations.required(readStructure(index, "Projection"), path) ?? {};
  const type = readString(projection, "ProjectionType");
  const nonKeyAttributes = readStrings(projection, "NonKeyAttributes");
  const listPath = `${path}.nonKeyAttributes`;
  violations.length(nonKeyAttributes, listPath, 1, nonKeyAttributesMax);
  nonKeyAttributes?.forEach((name, at) =>
    violations.length(name, memberPath(listPath, at), 1, 255),
  );
  return {
    type: violations.oneOf(type, `${path}.projectionType`, ["ALL", "INCLUDE", "KEYS_ONLY"]),
    nonKeyAttributes,
  };
}

function readVectorIndex(
  index: Structure,
  path: string,
  violations: Violations,
): VectorIndexMembers {
  const name = readIndexName(index, path, violations);
  const attributePath = `${path}.vectorAttribute`;
  const attribute = violations.required(readStructure(index, "VectorAttribute"), attributePath);
  const dimensions = violations.required(readInteger(index, "Dimensions"), `${path}.dimensions`);
  violations.range(dimensions, `${path}.dimensions`, 1);
  const distancePath = `${path}.distanceFunction`;
  const distance = violations.oneOf(readString(index, "DistanceFunction"), distancePath, [
    "COSINE",
    "DOT_PRODUCT",
    "EUCLIDEAN",
  ]);
  const elements = readStructures(index, "SearchSchema");
  violations.length(elements, `${path}.searchSchema`, 1, searchAttributesMax);
  const searchSchema = (elements ?? []).map((element, at) => {
    const elementPath = memberPath(`${path}.searchSchema`, at);
    const rolePath = `${elementPath}.searchSchemaElementType`;
    const given = readString(element, "SearchSchemaElementType");
    const role = violations.oneOf(given, rolePath, ["HASH", "INLINE_FILTER"]);
    return {
      name: readAttributeName(element, elementPath, violations),
      role: violations.required(role, rolePath),
    };
  });
  return {
    kind: "vector",
    name,
    vectorAttribute: attribute ? readAttributeName(attribute, attributePath, violations) : "",
    dimensions,
    distanceFunction: violations.required(distance, distancePath),
    searchSchema,
    projection: readProjection(index, path, violations),
  };
}

/** `path` is that of `index`. */
export function readIndex(
  kind: IndexMembers["kind"],
  index: Structure,
  path: string,
  violations: Violations,
): IndexMembers {
  if (kind === "vector") {
    return readVectorIndex(index, path, violations);
  }
  const keysMax = kind === "global" ? 2 * keyAttributesMax : 2;
  return {
    kind,
    name: readIndexName(index, path, violations),
    keys: readKeyElements(index, `${path}.keySchema`, keysMax, violations),
    projection: readProjection(index, path, violations),
    capacity: kind === "global" ? readCapacity(index, path, violations) : {},
  };
}

/** The list in the member of that name. */
export function readIndexes(
  kind: IndexMembers["kind"],
  input: Structure,
  member: string,
  violations: Violations,
): IndexMembers[] | undefined {
  const path = member.charAt(0).toLowerCase() + member.slice(1);
  return readStructures(input, member)?.map((index, at) =>
    readIndex(kind, index, memberPath(path, at), violations),
  );
}

function projectionOf({ type, nonKeyAttributes }: ProjectionMembers): IndexProjection {
  if (type === undefined) {
    throw invalidParameter("Unknown ProjectionType: null");
  }
  if ((type === "INCLUDE") !== (nonKeyAttributes !== undefined)) {
    const is = nonKeyAttributes === undefined ? "is not" : "is";
    throw invalidParameter(`ProjectionType is ${type}, but NonKeyAttributes ${is} specified`);
  }
  if (nonKeyAttributes && new Set(nonKeyAttributes).size < nonKeyAttributes.length) {
    throw invalidParameter("Duplicate attribute names in NonKeyAttributes");
  }
  return { type, nonKeyAttributes: nonKeyAttributes ?? [] };
}

function vectorIndexOf(members: VectorIndexMembers, types: AttributeTypes): IndexDefinition {
  if (members.dimensions > dimensionsMax) {
    throw invalidParameter(
      `Number of dimensions must be between 1 and ${dimensionsMax} inclusive.`,
    );
  }
  const searchSchema = members.searchSchema.map((element) => {
    const type = types.get(element.name);
    if (type === undefined) {
      throw invalidParameter("One element in SearchSchema is not defined in attribute definitions");
    }
    return { ...element, type };
  });
  if (new Set(searchSchema.map(({ name }) => name)).size < searchSchema.length) {
    throw invalidParameter("Duplicate attribute names in SearchSchema");
  }
  if (searchSchema.filter(({ role }) => role === "HASH").length > 1) {
    throw invalidParameter("SearchSchema has more than one HASH element");
  }
  return { ...members, searchSchema, projection: projectionOf(members.projection) };
}

export function indexDefinitionOf(members: IndexMembers, types: AttributeTypes): IndexDefinition {
  if (members.kind === "vector") {
    return vectorIndexOf(members, types);
  }
  const { kind, name, keys, capacity } = members;
  const keySchema = keySchemaOf(keys, types, kind === "global" ? keyAttributesMax : 1);
  return { kind, name, ...keySchema, projection: projectionOf(members.projection), capacity };
}

/** What a local index must have in common with its table. */
export function checkLocalIndex(table: KeySchema, index: IndexDefinition<SecondaryIndex>): void {
  const [own, tables] = [index, table].map(({ partitionKey }) => partitionKey[0]?.name);
  if (table.sortKey.length === 0) {
    throw invalidParameter(
      "Table KeySchema does not have a range key, which is required when specifying a " +
        "LocalSecondaryIndex",
    );
  }
  if (index.sortKey.length === 0) {
    throw invalidParameter(`Index KeySchema does not have a range key for index: ${index.name}`);
  }
  if (own !== tables) {
    throw invalidParameter(
      "Index KeySchema does not have the same leading hash key as table KeySchema for index: " +
        `${index.name}. index hash key: ${own}, table hash key: ${tables}`,
    );
  }
}
