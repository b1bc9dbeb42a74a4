// Reads the members of a request by their JSON types. One of another type is AWS's
// SerializationException; one that is null counts as absent.

import { ownValue } from "../../../base/index.ts";
import { type DynamoDbError, serializationError } from "../errors.ts";

/** A JSON object whose members are unchecked. */
export type Structure = Readonly<Record<string, unknown>>;

/** The last moment that a `Date` can hold. */
const unixMsMax = 8.64e15;

function tokenOf(value: unknown): string {
  if (typeof value === "string") {
    return "STRING_VALUE";
  }
  return typeof value === "number" ? "NUMBER_VALUE" : `${String(value).toUpperCase()}_VALUE`;
}

function misplacedContainer(value: object): DynamoDbError {
  return serializationError(
    Array.isArray(value)
      ? "Start of list found where not expected"
      : "Start of structure or map found where not expected",
  );
}

function notScalar(value: unknown, javaType: string): DynamoDbError {
  return typeof value === "object" && value !== null
    ? misplacedContainer(value)
    : serializationError(`${tokenOf(value)} cannot be converted to ${javaType}`);
}

function notContainer(value: unknown): DynamoDbError {
  return typeof value === "object" && value !== null
    ? misplacedContainer(value)
    : serializationError("Unexpected field type");
}

export function isAbsent(value: unknown): value is null | undefined {
  return value === undefined || value === null;
}

export function asString(value: unknown): string {
  if (typeof value !== "string") {
    throw notScalar(value, "String");
  }
  return value;
}

export function asBoolean(value: unknown): boolean {
  if (typeof value !== "boolean") {
    throw notScalar(value, "Boolean");
  }
  return value;
}

export function asNumber(value: unknown): number {
  if (typeof value !== "number" || !Number.isFinite(value)) {
    throw notScalar(value, "Double");
  }
  return value;
}

/** Of a timestamp, which is in seconds. One beyond all dates becomes the nearest. */
function asUnixMs(value: unknown): number {
  if (typeof value !== "number") {
    throw notScalar(value, "Date");
  }
  return Math.max(-unixMsMax, Math.min(unixMsMax, Math.round(value * 1000)));
}

/** A fraction is cut off, as AWS does. */
export function asInteger(value: unknown): number {
  if (typeof value !== "number" || !Number.isFinite(value)) {
    throw notScalar(value, "Integer");
  }
  return Math.trunc(value);
}

export function asList(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) {
    throw notContainer(value);
  }
  return value;
}

/** Also a map. */
export function asStructure(value: unknown): Structure {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw notContainer(value);
  }
  return value as Structure;
}

function readerOf<T>(as: (value: unknown) => T): (input: Structure, name: string) => T | undefined {
  return (input, name) => {
    const value = ownValue(input, name);
    return isAbsent(value) ? undefined : as(value);
  };
}

export const readString = readerOf(asString);
export const readBoolean = readerOf(asBoolean);
export const readNumber = readerOf(asNumber);
export const readInteger = readerOf(asInteger);
export const readUnixMs = readerOf(asUnixMs);
export const readList = readerOf(asList);
export const readStructure = readerOf(asStructure);
export const readStrings = readerOf((value) => asList(value).map(asString));
export const readStructures = readerOf((value) => asList(value).map(asStructure));
