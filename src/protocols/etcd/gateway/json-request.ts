// Decodes JSON requests by the rules of Go's protojson, which etcd's gateway uses. Fields have the
// names of the .proto files or their camelCase form. Numbers may be strings, base64 may be
// URL-safe, and enums are names or numbers. Unknown fields and unknown enum names are ignored.
// Duplicate fields, and two fields of which only one may be set, are errors.

import { ownValue } from "../../../base/index.ts";
import {
  enumDescriptors,
  type FieldDescriptor,
  messageDepthMax,
  sharedWriter as writer,
} from "../../../wire/index.ts";
import { JsonError, JsonNumber, JsonObject, type JsonValue, wholeNumber } from "./json-text.ts";
import { type Message, messageOf } from "./message-table.ts";

/** Encodes JSON as a message of the given full name. Throws JsonError. */
export function jsonToMessage(type: string, json: JsonValue): Uint8Array {
  writer.begin();
  writeMessage(messageOf(type), asObject(json, "the request"), 0);
  return writer.finish();
}

/** Writes from the last field to the first, since the writer fills its buffer backwards. */
function writeMessage(message: Message, json: JsonObject, depth: number): void {
  if (depth > messageDepthMax) {
    throw new JsonError("nested too deeply");
  }
  const given = knownFields(message, json).sort(([a], [b]) => b.number - a.number);
  for (const [field, value] of given) {
    if (!field.repeated) {
      writeField(field, value, depth);
      continue;
    }
    if (!Array.isArray(value)) {
      throw new JsonError(`${field.name} must be a list`);
    }
    for (let i = value.length - 1; i >= 0; i--) {
      writeField(field, value[i] as JsonValue, depth);
    }
  }
}

/** The fields that are set. */
function knownFields(message: Message, json: JsonObject): [FieldDescriptor, JsonValue][] {
  const known: [FieldDescriptor, JsonValue][] = [];
  const seen = new Set<number | string>();
  for (const [name, value] of json.fields) {
    const field = message.byName.get(name);
    if (field === undefined) {
      continue;
    }
    const { number, oneof } = field;
    if (seen.has(number)) {
      throw new JsonError(`duplicate field ${JSON.stringify(name)}`);
    }
    seen.add(number);
    if (value === null) {
      continue;
    }
    if (oneof !== undefined) {
      if (seen.has(oneof)) {
        throw new JsonError(`${JSON.stringify(name)}: oneof ${oneof} is already set`);
      }
      seen.add(oneof);
    }
    known.push([field, value]);
  }
  return known;
}

function writeField(field: FieldDescriptor, value: JsonValue, depth: number): void {
  const { number, type, name } = field;
  switch (type) {
    case "bool":
      if (typeof value !== "boolean") {
        throw new JsonError(`${name} must be true or false`);
      }
      writer.bool(value);
      writer.tag(number * 8);
      return;
    case "string":
      if (typeof value !== "string") {
        throw new JsonError(`${name} must be a string`);
      }
      writer.string(value);
      writer.tag(number * 8 + 2);
      return;
    case "bytes":
      writer.bytes(asBytes(value, name));
      writer.tag(number * 8 + 2);
      return;
    case "int64":
    case "uint64":
    case "int32":
    case "uint32":
      writer.big64(asInteger(value, field));
      writer.tag(number * 8);
      return;
    case "fixed64":
      writer.fixed64(asInteger(value, field));
      writer.tag(number * 8 + 1);
      return;
    default:
      writeEnumOrMessage(field, value, depth);
  }
}

function writeEnumOrMessage(field: FieldDescriptor, value: JsonValue, depth: number): void {
  const values = enumDescriptors[field.type];
  if (values !== undefined) {
    const number = typeof value === "string" ? numberOf(values, value) : enumNumber(value, field);
    if (number !== undefined) {
      writer.int64(number);
      writer.tag(field.number * 8);
    }
    return;
  }
  const mark = writer.mark();
  writeMessage(messageOf(field.type), asObject(value, field.name), depth + 1);
  writer.lengthSince(mark);
  writer.tag(field.number * 8 + 2);
}

function numberOf(values: Readonly<Record<string, number>>, name: string): number | undefined {
  return ownValue(values, name);
}

function enumNumber(value: JsonValue, { name }: FieldDescriptor): number {
  const number = value instanceof JsonNumber ? wholeNumber(value.text) : undefined;
  if (number === undefined || BigInt.asIntN(32, number) !== number) {
    throw new JsonError(`${name}: no such value`);
  }
  return Number(number);
}

function asObject(value: JsonValue, name: string): JsonObject {
  if (!(value instanceof JsonObject)) {
    throw new JsonError(`${name} must be an object`);
  }
  return value;
}

/** With padding or without. */
const base64Text = /^(?:[A-Za-z0-9+/]*|[A-Za-z0-9_-]*)={0,2}$/;

function asBytes(value: JsonValue, name: string): Uint8Array {
  if (typeof value === "string") {
    const bytes = Buffer.from(value, "base64");
    // Node.js skips invalid characters. Encoding again is far faster than checking each one.
    if (bytes.toString("base64") === value || isBase64(value)) {
      return bytes;
    }
  }
  throw new JsonError(`${name} must be base64`);
}

/** Go skips line breaks, but counts them when it decides whether to expect padding. */
function isBase64(lines: string): boolean {
  const text = lines.replace(/[\r\n]+/g, "");
  // One digit alone is no byte.
  const isWhole =
    lines.length % 4 === 0 ? text.length % 4 === 0 : text.length % 4 !== 1 && !text.endsWith("=");
  return isWhole && base64Text.test(text);
}

function asInteger(value: JsonValue, { name, type }: FieldDescriptor): bigint {
  const text = value instanceof JsonNumber ? value.text : value;
  const integer = typeof text === "string" ? wholeNumber(text) : undefined;
  if (integer === undefined) {
    throw new JsonError(`${name} must be a whole number`);
  }
  const bits = type.endsWith("32") ? 32 : 64;
  const cut = type.startsWith("int") ? BigInt.asIntN(bits, integer) : BigInt.asUintN(bits, integer);
  if (cut !== integer) {
    throw new JsonError(`${name} is out of range`);
  }
  return integer;
}
