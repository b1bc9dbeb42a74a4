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
  sizeOfValue,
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

function typeIn(value: Structure): AttributeType {
  let type: AttributeType | undefined;
  for (const name in value) {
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
  return type;
}

/**
 * Its calls throw a ValidationException without an envelope, or a SerializationException. It gives
 * up once all that it has read is certainly larger than `bytesMax`, which bounds its work.
 */
export class AttributeReader {
  readonly #layer: Layer;
  #bytesLeft: number;

  constructor(layer: Layer, bytesMax: number) {
    this.#layer = layer;
    this.#bytesLeft = bytesMax;
  }

  value(json: unknown, levelsMax: number): AttributeValue {
    if (levelsMax < 1) {
      throw validationError(tooDeepText);
    }
    const value: Structure = isAbsent(json) ? {} : asStructure(json);
    const type = typeIn(value);
    const contents = this.#contents(type, value[type], levelsMax);
    const isCanonical = contents === value[type] && Object.keys(value).length === 1;
    return (isCanonical ? value : { [type]: contents }) as unknown as AttributeValue;
  }

  /** One of many, which counts as an element of a list does. */
  element(json: unknown, levelsMax: number): AttributeValue {
    this.#spend(1);
    return this.value(json, levelsMax);
  }

  attributes(json: unknown, levelsMax: number): Item {
    const given = asStructure(json);
    if (Object.hasOwn(given, "")) {
      throw validationError("Empty attribute name");
    }
    let copy: Record<string, AttributeValue> | undefined;
    for (const name in given) {
      if (name.length > nameBytesMax / 3 && utf8Length(name) > nameBytesMax) {
        throw invalidParameter("Attribute name is too large, must be less than 65536 bytes");
      }
      this.#spend(1);
      const value = this.value(given[name], levelsMax);
      if (value !== given[name]) {
        copy ??= { ...(given as Item) };
        setAttribute(copy, name, value);
      }
    }
    return copy ?? (given as Item);
  }

  /** Never more than AWS counts for it. */
  #spend(bytes: number): void {
    this.#bytesLeft -= bytes;
    if (this.#bytesLeft < 0) {
      throw itemTooLarge();
    }
  }

  #contents(type: AttributeType, json: unknown, levels: number): unknown {
    switch (type) {
      case "S":
        return asString(json);
      case "N":
        return this.#number(json);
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
        this.#spend(asList(json).length);
        return asList(json).map((element) => this.value(element, levels - 1));
      case "M":
        return this.attributes(json, levels - 1);
      default:
        return this.#set(type, asList(json));
    }
  }

  #number(json: unknown): string {
    const number = (this.#layer === "older" ? parseNumberAsBigDecimal : parseNumber)(
      asString(json),
    );
    if (number !== json) {
      // As a member of a set it has been counted with one byte.
      this.#spend(sizeOfValue({ N: number }) - 1);
    }
    return number;
  }

  #set(type: SetType, given: readonly unknown[]): readonly string[] {
    if (given.length === 0) {
      throw invalidParameter(emptySetTexts[type]);
    }
    // One member may be empty.
    this.#spend(given.length - 1);
    const members =
      type === "NS"
        ? given.map((member) => this.#number(member))
        : given.map(type === "SS" ? asString : readBinary);
    const seen = new Set<string>();
    const repeatedAt = members.findIndex((member, at) => seen.add(member).size === at);
    if (repeatedAt >= 0) {
      throw duplicatesError(type, members, repeatedAt, this.#layer);
    }
    return sortMembers(type, members);
  }
}

export function readAttributeValue(
  json: unknown,
  layer: Layer = "current",
  levelsMax: number = nestingLevelsMax,
): AttributeValue {
  return new AttributeReader(layer, itemBytesMax).value(json, levelsMax);
}

export type DataReader = (json: unknown) => AttributeValue;

/** For values that together get the work of one item, however many they are. */
export function valueReader(
  layer: Layer = "current",
  levelsMax: number = nestingLevelsMax,
): DataReader {
  const reader = new AttributeReader(layer, itemBytesMax);
  return (json) => reader.element(json, levelsMax);
}

/** For all keys of a request. Valid ones are small, so together they get the work of one item. */
export function keyReader(): (json: unknown) => Item {
  const reader = new AttributeReader("current", itemBytesMax);
  return (json) => reader.attributes(json, nestingLevelsMax);
}

/** An item or a key. */
export function readAttributes(json: unknown, layer: Layer = "current"): Item {
  return new AttributeReader(layer, itemBytesMax).attributes(json, nestingLevelsMax);
}
