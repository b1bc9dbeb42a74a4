// Reads `AttributeDefinitions` and `KeySchema`, and joins the two.
//
// AWS checks the shape of a whole request before its meaning. So here and in the other files of
// members, `read...` notes violations, and what throws is called once there are none.

import {
  invalidParameter,
  type KeyAttribute,
  type KeySchema,
  type KeyType,
} from "../../../../state/tables/index.ts";
import { validationError } from "../../errors.ts";
import {
  readString,
  readStructures,
  type Structure,
  type Violations,
} from "../../validation/index.ts";
import { memberPath, readAttributeName } from "./name-members.ts";

/** @limit dynamodb: Attributes in either key of a global index. More are refused. */
export const keyAttributesMax = 4;

export interface KeyElement {
  readonly name: string;
  readonly role: "HASH" | "RANGE";
}

export type AttributeTypes = ReadonlyMap<string, KeyType>;

export function readAttributeDefinitions(
  input: Structure,
  violations: Violations,
): KeyAttribute[] | undefined {
  return readStructures(input, "AttributeDefinitions")?.map((definition, at) => {
    const path = memberPath("attributeDefinitions", at);
    const name = readAttributeName(definition, path, violations);
    const typePath = `${path}.attributeType`;
    const type = violations.oneOf(readString(definition, "AttributeType"), typePath, [
      "B",
      "N",
      "S",
    ]);
    return { name, type: violations.required(type, typePath) };
  });
}

export function attributeTypesOf(definitions: readonly KeyAttribute[]): AttributeTypes {
  const types = new Map<string, KeyType>();
  for (const { name, type } of definitions) {
    if (types.has(name)) {
      throw validationError(`Attribute Name is duplicated: ${name}`);
    }
    types.set(name, type);
  }
  return types;
}

/** `path` is that of the member `KeySchema` itself. */
export function readKeyElements(
  input: Structure,
  path: string,
  lengthMax: number,
  violations: Violations,
): KeyElement[] {
  const list = violations.required(readStructures(input, "KeySchema"), path);
  const elements = (list ?? []).map((element, at): KeyElement => {
    const elementPath = memberPath(path, at);
    const name = readAttributeName(element, elementPath, violations);
    const rolePath = `${elementPath}.keyType`;
    const role = violations.oneOf(readString(element, "KeyType"), rolePath, ["HASH", "RANGE"]);
    return { name, role: violations.required(role, rolePath) };
  });
  if (list?.length === 0) {
    violations.add("[]", path, "Member must have length greater than or equal to 1");
  } else if (elements.length > lengthMax) {
    const shown = elements.map(
      (it) => `KeySchemaElement(attributeName=${it.name}, keyType=${it.role})`,
    );
    const rule = `Member must have length less than or equal to ${lengthMax}`;
    violations.add(`[${shown.join(", ")}]`, path, rule);
  }
  return elements;
}

function checkOrder(elements: readonly KeyElement[], roleMax: number): void {
  const hashCount = elements.filter(({ role }) => role === "HASH").length;
  if (elements[0]?.role !== "HASH") {
    throw validationError("Invalid KeySchema: The first KeySchemaElement is not a HASH key type");
  }
  if (roleMax === 1 && hashCount > 1) {
    throw validationError("Invalid KeySchema: The second KeySchemaElement is not a RANGE key type");
  }
  if (elements.slice(hashCount).some(({ role }) => role === "HASH")) {
    throw validationError("Invalid KeySchema: All HASH key types must precede RANGE key types");
  }
  if (Math.max(hashCount, elements.length - hashCount) > roleMax) {
    throw validationError(
      `Invalid KeySchema: A key has at most ${roleMax} HASH and ${roleMax} RANGE key types`,
    );
  }
}

/** `roleMax` is how many attributes each of the two keys may have. */
export function keySchemaOf(
  elements: readonly KeyElement[],
  types: AttributeTypes,
  roleMax: number,
): KeySchema {
  const names = elements.map(({ name }) => name);
  if (names.some((name) => !types.has(name))) {
    throw invalidParameter(
      "Some index key attributes are not defined in AttributeDefinitions. " +
        `Keys: [${names.join(", ")}], AttributeDefinitions: [${[...types.keys()].join(", ")}]`,
    );
  }
  if (new Set(names).size < names.length) {
    throw validationError(
      "Both the Hash Key and the Range Key element in the KeySchema have the same name",
    );
  }
  checkOrder(elements, roleMax);
  const attributesOf = (role: KeyElement["role"]): KeyAttribute[] =>
    elements
      .filter((element) => element.role === role)
      .map(({ name }) => ({ name, type: types.get(name) as KeyType }));
  return { partitionKey: attributesOf("HASH"), sortKey: attributesOf("RANGE") };
}
