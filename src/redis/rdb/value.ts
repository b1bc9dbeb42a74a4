// Values as DUMP and the files of Redis ("RDB") hold them. All forms are read that Redis writes up
// to 7.4, but for what modules keep. The plainest ones are written: every Redis since 4.0 reads
// them, one since 7.0 streams, and one since 7.4 a hash whose fields have deadlines.

import {
  concatBytes,
  emptyBytes,
  equalBytes,
  utf8,
  writeU32,
  finish,
  type Steps,
} from "../../base/index.ts";
import type { HashField, ScoredMember } from "../../types/index.ts";
import { floatOf } from "../commands/arguments.ts";
import { type ByteReader, RdbFormatError } from "./byte-reader.ts";
import { Checksum, checksumOf } from "./checksum.ts";
import { readIntegerSet, readListpack, readZiplist } from "./packed-elements.ts";
import { type RdbStream, rdbStreamBytes, readRdbStream, streamKinds } from "./stream.ts";
import { lengthBytes, readLength, readMany, readString, stringBytes } from "./strings.ts";

export type RdbValue =
  | { readonly type: "string"; readonly text: Uint8Array }
  | { readonly type: "list" | "set"; readonly elements: readonly Uint8Array[] }
  | { readonly type: "hash"; readonly fields: readonly HashField[] }
  | { readonly type: "zset"; readonly members: readonly ScoredMember[] }
  | RdbStream;

/** The first byte of a value. */
export const kinds = {
  string: 0,
  list: 1,
  set: 2,
  zsetWithTexts: 3,
  hash: 4,
  zset: 5,
  listAsZiplist: 10,
  setOfIntegers: 11,
  zsetAsZiplist: 12,
  hashAsZiplist: 13,
  listOfZiplists: 14,
  hashAsListpack: 16,
  zsetAsListpack: 17,
  listOfListpacks: 18,
  setAsListpack: 20,
  hashWithDeadlines: 24,
  hashAsListpackWithDeadlines: 25,
} as const;

/** What Redis 4.0 and later read, what 7.0 and later read, and what 7.4 and later read. */
export const versions = { plain: 8, withStreamCounters: 10, withFieldDeadlines: 12 } as const;

function readTextScore(reader: ByteReader): number {
  const length = reader.byte();
  return length === 254
    ? Number.POSITIVE_INFINITY
    : length === 255
      ? Number.NEGATIVE_INFINITY
      : scoreOf(length === 253 ? utf8("nan") : reader.bytes(length));
}

function scoreOf(text: Uint8Array): number {
  const score = floatOf(text);
  if (score === undefined) {
    throw new RdbFormatError("a score is not a number");
  }
  return score;
}

/** `elements` in groups of `size`. */
function grouped(elements: readonly Uint8Array[], size: number): Uint8Array[][] {
  if (elements.length % size !== 0) {
    throw new RdbFormatError("an element lacks its value");
  }
  return Array.from({ length: elements.length / size }, (_, at) =>
    elements.slice(at * size, (at + 1) * size),
  );
}

function hashOf(elements: readonly Uint8Array[], size: 2 | 3 = 2): RdbValue {
  const fields = grouped(elements, size).map((group) => {
    const [field, value, deadline] = group as [Uint8Array, Uint8Array, Uint8Array?];
    return { field, value, deadlineMs: deadline === undefined ? 0 : scoreOf(deadline) };
  });
  return { type: "hash", fields };
}

function zsetOf(elements: readonly Uint8Array[]): RdbValue {
  const members = grouped(elements, 2).map((group) => {
    const [member, score] = group as [Uint8Array, Uint8Array];
    return { member, score: scoreOf(score) };
  });
  return { type: "zset", members };
}

/** Deadlines count from the first one; 0 is none. */
function readHashWithDeadlines(reader: ByteReader): RdbValue {
  const firstMs = Number(reader.signed(8));
  const fields = readMany(reader, () => {
    const offset = readLength(reader);
    const [field, value] = [readString(reader), readString(reader)];
    return { field, value, deadlineMs: offset === 0 ? 0 : firstMs + offset - 1 };
  });
  return { type: "hash", fields };
}

/** The elements of a node: one alone when it is very large. */
function readNode(reader: ByteReader): Uint8Array[] {
  const isPlain = readLength(reader) === 1;
  const text = readString(reader);
  return isPlain ? [text] : readListpack(text);
}

function readAll(reader: ByteReader): RdbValue {
  const kind = reader.byte();
  const string = () => readString(reader);
  switch (kind) {
    case kinds.string:
      return { type: "string", text: string() };
    case kinds.list:
      return { type: "list", elements: readMany(reader, string) };
    case kinds.listAsZiplist:
      return { type: "list", elements: readZiplist(string()) };
    case kinds.listOfZiplists:
      return { type: "list", elements: readMany(reader, () => readZiplist(string())).flat() };
    case kinds.listOfListpacks:
      return { type: "list", elements: readMany(reader, () => readNode(reader)).flat() };
    case kinds.set:
      return { type: "set", elements: readMany(reader, string) };
    case kinds.setOfIntegers:
      return { type: "set", elements: readIntegerSet(string()) };
    case kinds.setAsListpack:
      return { type: "set", elements: readListpack(string()) };
    case kinds.hash:
      return hashOf(readMany(reader, () => [string(), string()]).flat());
    case kinds.hashAsZiplist:
      return hashOf(readZiplist(string()));
    case kinds.hashAsListpack:
      return hashOf(readListpack(string()));
    case kinds.hashWithDeadlines:
      return readHashWithDeadlines(reader);
    case kinds.hashAsListpackWithDeadlines:
      reader.bytes(8);
      return hashOf(readListpack(string()), 3);
    case kinds.zset:
      return {
        type: "zset",
        members: readMany(reader, () => ({ member: string(), score: reader.double() })),
      };
    case kinds.zsetWithTexts:
      return {
        type: "zset",
        members: readMany(reader, () => ({ member: string(), score: readTextScore(reader) })),
      };
    case kinds.zsetAsZiplist:
      return zsetOf(readZiplist(string()));
    case kinds.zsetAsListpack:
      return zsetOf(readListpack(string()));
    case streamKinds.first:
    case streamKinds.withCounters:
    case streamKinds.withActiveTimes:
      return readRdbStream(reader, kind);
    default:
      throw new RdbFormatError(`values of kind ${kind} are not known`);
  }
}

function sizeOf(value: RdbValue): number {
  switch (value.type) {
    case "string":
    case "stream":
      return 1;
    case "hash":
      return value.fields.length;
    case "zset":
      return value.members.length;
    default:
      return value.elements.length;
  }
}

/** The kind, then the value. Throws RdbFormatError. */
export function readRdbValue(reader: ByteReader): RdbValue {
  const value = readAll(reader);
  if (sizeOf(value) === 0) {
    throw new RdbFormatError("an empty collection has no key");
  }
  if (value.type === "zset" && value.members.some(({ score }) => Number.isNaN(score))) {
    throw new RdbFormatError("a score is not a number");
  }
  if (
    value.type === "hash" &&
    value.fields.some(({ deadlineMs }) => deadlineMs < 0 || !Number.isSafeInteger(deadlineMs))
  ) {
    throw new RdbFormatError("a deadline is no time");
  }
  return value;
}

const double = new DataView(new ArrayBuffer(8));

/** To ask small arrays for their buffers would take much longer. */
function doubleBytes(value: number): Uint8Array {
  double.setFloat64(0, value, true);
  const bytes = new Uint8Array(8);
  writeU32(bytes, 0, double.getUint32(0));
  writeU32(bytes, 4, double.getUint32(4));
  return bytes;
}

/** What stands before the number of a hash's fields. `firstMs` is their first deadline, or 0. */
export function hashHeadBytes(firstMs: number): Uint8Array {
  if (firstMs === 0) {
    return Uint8Array.of(kinds.hash);
  }
  const head = new Uint8Array(9);
  head[0] = kinds.hashWithDeadlines;
  new DataView(head.buffer).setBigUint64(1, BigInt(firstMs), true);
  return head;
}

/** What stands before each field of such a hash. */
export function deadlineBytes(deadlineMs: number, firstMs: number): Uint8Array {
  return firstMs === 0 ? emptyBytes : lengthBytes(deadlineMs === 0 ? 0 : deadlineMs - firstMs + 1);
}

function hashBytes(fields: readonly HashField[]): Uint8Array[] {
  const deadlines = fields.map(({ deadlineMs }) => deadlineMs).filter((deadline) => deadline !== 0);
  const firstMs = deadlines.reduce((first, each) => Math.min(first, each), deadlines[0] ?? 0);
  return [
    hashHeadBytes(firstMs),
    lengthBytes(fields.length),
    ...fields.flatMap(({ field, value, deadlineMs }) => [
      deadlineBytes(deadlineMs, firstMs),
      ...stringBytes(field),
      ...stringBytes(value),
    ]),
  ];
}

/** What `readRdbValue` reads. */
export function rdbValueBytes(value: RdbValue): Uint8Array {
  switch (value.type) {
    case "string":
      return concatBytes([Uint8Array.of(kinds.string), ...stringBytes(value.text)]);
    case "hash":
      return concatBytes(hashBytes(value.fields));
    case "stream":
      return rdbStreamBytes(value);
    case "zset":
      return concatBytes([
        Uint8Array.of(kinds.zset),
        lengthBytes(value.members.length),
        ...value.members.flatMap(({ member, score }) => [
          lengthBytes(member.length),
          member,
          doubleBytes(score),
        ]),
      ]);
    default:
      return concatBytes([
        Uint8Array.of(kinds[value.type]),
        lengthBytes(value.elements.length),
        ...value.elements.flatMap(stringBytes),
      ]);
  }
}

/** What DUMP answers and RESTORE takes: a value, the version of its format and a checksum. */
export function dumpOf(value: Uint8Array, version: number): Uint8Array {
  return finish(dumpInSteps([value], version));
}

/** The same for a value in parts. */
export function* dumpInSteps(parts: readonly Uint8Array[], version: number): Steps<Uint8Array> {
  const foot = new Uint8Array(footBytes);
  foot[0] = version;
  const bytes = concatBytes([...parts, foot]);
  const end = bytes.length - checksumBytes;
  const checksum = new Checksum();
  for (let at = 0; at < end; at += stepBytes) {
    yield;
    checksum.update(bytes.subarray(at, Math.min(end, at + stepBytes)));
  }
  bytes.set(checksum.bytes, end);
  return bytes;
}

const stepBytes = 1024 * 1024;
const checksumBytes = 8;
/** The version of the format (2 bytes, little endian) and the checksum of all before it. */
const footBytes = 2 + checksumBytes;

/** What `dumpOf` was given; undefined when the checksum is wrong. */
export function contentOfDump(dumped: Uint8Array): Uint8Array | undefined {
  const end = dumped.length - checksumBytes;
  return dumped.length >= footBytes &&
    equalBytes(checksumOf(dumped.subarray(0, end)), dumped.subarray(end))
    ? dumped.subarray(0, -footBytes)
    : undefined;
}
