// Checks the attribute values of a request in document order, and makes them canonical. What is
// canonical already is returned as it is, without a copy.

import {
  type AttributeType,
  attributeTypes,
  type AttributeValue,
  invalidParameter,
  type Item,
  itemBytesMax,
  itemTooLarge,
  nestingLevelsMax,
  parseNumber,
  parseNumberAsBigDecimal,
  setAttribute,
  type SetType,
  sortMembers,
  utf8Length,
  validationError,
} from "../../../state/tables/index.ts";
import { serializationError } from "../errors.ts";
import { asBoolean, asList, asString, asStructure, isAbsent, type Structure } from "./members.ts";

/**
 * AWS has two generations of validation, which word some errors differently. The older one reads
 * Scan, PartiQL's parameters, and what the current one cannot parse (layers.ts).
 */
export type Layer = "current" | "older";

/** @limit dynamodb: Length of an attribute's name. The request is refused. */
const nameBytesMax = 65_535;

const types: ReadonlySet<string> = new Set(attributeTypes);
const base64Syntax = /^[A-Za-z0-9+/]*(?:[AQgw]==|[AEIMQUYcgkosw048]=)?$/;

const tooDeepText =
  "Nesting Levels have exceeded supported limits: " +
  "Attributes in the item have nested levels beyond supported limit";
const exactlyOneText = "must contain exactly one of the supported datatypes";

function readBinary(json: unknown): string {
  if (typeof json !== "string") {
    throw serializationError("only base-64-encoded strings are convertible to bytes");
  }
  if (json.length % 4 !== 0) {
    throw serializationError(
      `Base64 encoded length is expected a multiple of 4 bytes but found: ${json.length}`,
    );
  }
  if (!base64Syntax.test(json)) {
    throw serializationError("Invalid last non-pad Base64 character dectected");
  }
  return json;
}

/** Each takes a byte at least, so there is no need to look at more. */
function readElements(json: unknown): readonly unknown[] {
  const elements = asList(json);
  if (elements.length > itemBytesMax) {
    throw itemTooLarge();
  }
  return elements;
}

function readDecimal(json: unknown, layer: Layer): string {
  return (layer === "older" ? parseNumberAsBigDecimal : parseNumber)(asString(json));
}

/** The current layer has sorted the members before the first one that is repeated. */
function duplicatesError(
  type: SetType,
  members: readonly string[],
  repeatedAt: number,
  layer: Layer,
): Error {
  if (type === "NS") {
    return layer === "older"
      ? validationError("Input collection contains duplicates")
      : invalidParameter("Input collection contains duplicates.");
  }
  const listed =
    layer === "older"
      ? members.join(", ")
      : [...sortMembers(type, members.slice(0, repeatedAt)), ...members.slice(repeatedAt)]
          .map((member) => JSON.stringify(member))
          .join(type === "SS" ? ", " : ",");
  const kind = type === "SS" ? "" : "of type BS";
  return invalidParameter(`Input collection [${listed}]${kind} contains duplicates.`);
}

const emptySetTexts = {
  SS: "An string set  may not be empty",
  NS: "An number set  may not be empty",
  BS: "Binary sets should not be empty",
} as const;

function readSet(type: SetType, json: unknown, layer: Layer): readonly string[] {
  const readMember = { SS: asString, NS: readDecimal, BS: readBinary }[type];
  const members = readElements(json).map((member) => readMember(member, layer));
  if (members.length === 0) {
    throw invalidParameter(emptySetTexts[type]);
  }
  const seen = new Set<string>();
  const repeatedAt = members.findIndex((member, at) => seen.add(member).size === at);
  if (repeatedAt >= 0) {
    throw duplicatesError(type, members, repeatedAt, layer);
  }
  return sortMembers(type, members);
}

function readContents(type: AttributeType, json: unknown, layer: Layer, levels: number): unknown {
  switch (type) {
    case "S":
      return asString(json);
    case "N":
      return readDecimal(json, layer);
    case "B":
      return readBinary(json);
    case "BOOL":
      return asBoolean(json);
    case "NULL":
      if (!asBoolean(json)) {
        throw invalidParameter("Null attribute value types must have the value of true");
      }
      return true;
    case "L":
      return readElements(json).map((element) => readAttributeValue(element, layer, levels - 1));
    case "M":
      return readAttributes(json, layer, levels - 1);
    default:
      return readSet(type, json, layer);
  }
}

/** Throws a ValidationException without an envelope, or a SerializationException. */
export function readAttributeValue(
  json: unknown,
  layer: Layer = "current",
  levelsMax: number = nestingLevelsMax,
): AttributeValue {
  if (levelsMax < 1) {
    throw validationError(tooDeepText);
  }
  const value: Structure = isAbsent(json) ? {} : asStructure(json);
  let type: AttributeType | undefined;
  let memberCount = 0;
  for (const name in value) {
    memberCount++;
    if (types.has(name) && value[name] !== null) {
      if (type !== undefined) {
        throw validationError(
          `Supplied AttributeValue has more than one datatypes set, ${exactlyOneText}`,
        );
      }
      type = name as AttributeType;
    }
  }
  if (type === undefined) {
    throw validationError(`Supplied AttributeValue is empty, ${exactlyOneText}`);
  }
  const contents = readContents(type, value[type], layer, levelsMax);
  const isCanonical = memberCount === 1 && contents === value[type];
  return (isCanonical ? value : { [type]: contents }) as unknown as AttributeValue;
}

/** An item, a key, or the contents of a map. */
export function readAttributes(
  json: unknown,
  layer: Layer = "current",
  levelsMax: number = nestingLevelsMax,
): Item {
  const given = asStructure(json);
  if (Object.hasOwn(given, "")) {
    throw validationError("Empty attribute name");
  }
  let copy: Record<string, AttributeValue> | undefined;
  for (const name in given) {
    if (name.length > nameBytesMax / 3 && utf8Length(name) > nameBytesMax) {
      throw invalidParameter("Attribute name is too large, must be less than 65536 bytes");
    }
    const value = readAttributeValue(given[name], layer, levelsMax);
    if (value !== given[name]) {
      copy ??= { ...(given as Item) };
      setAttribute(copy, name, value);
    }
  }
  return copy ?? (given as Item);
}
