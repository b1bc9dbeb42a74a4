// Values as DUMP and the files of Redis ("RDB") hold them. All forms are read that Redis writes up
// to 8.12 and Valkey up to 9.2, but for `otherKinds`. The plainest ones are written: every Redis
// since 4.0 reads them, one since 7.0 streams, and one since 7.4 a hash whose fields have
// deadlines.

import { concatBytes, emptyBytes, equalBytes, utf8, writeU32 } from "../../../base/index.ts";
import type { HashField, ScoredMember } from "../../../state/keyspace/index.ts";
import { floatOf } from "../commands/arguments/arguments.ts";
import { RdbReader, RdbFormatError } from "./rdb-reader.ts";
import { Checksum, checksumOf } from "./checksum.ts";
import { type Elements, readElements } from "./elements.ts";
import { readTemplateHash, templateKinds } from "./hash-templates.ts";
import { readIntegerSet, readListpack, readZiplist, readZipmap } from "./packed-elements.ts";
import { readRoaringBitmap } from "./roaring-bitmap.ts";
import { type RdbStream, rdbStreamBytes, readRdbStream, streamKinds } from "./stream.ts";
import {
  lengthBytes,
  readLength,
  readMany,
  readNodes,
  readPacked,
  readString,
  stringBytes,
} from "./strings.ts";
import {
  moduleKind,
  moduleValueBytes,
  type RdbModuleValue,
  readModuleValue,
} from "./module-values.ts";

export type RdbValue =
  | { readonly type: "string"; readonly text: Uint8Array }
  | { readonly type: "list" | "set"; readonly elements: Elements<Uint8Array> }
  | { readonly type: "hash"; readonly fields: Elements<HashField> }
  | { readonly type: "zset"; readonly members: Elements<ScoredMember> }
  | RdbStream
  | RdbModuleValue;

/** The first byte of a value. */
export const kinds = {
  string: 0,
  list: 1,
  set: 2,
  zsetWithTexts: 3,
  hash: 4,
  zset: 5,
  hashAsZipmap: 9,
  listAsZiplist: 10,
  setOfIntegers: 11,
  zsetAsZiplist: 12,
  hashAsZiplist: 13,
  listOfZiplists: 14,
  hashAsListpack: 16,
  zsetAsListpack: 17,
  listOfListpacks: 18,
  setAsListpack: 20,
  valkeyHashWithDeadlines: 22,
  hashWithDeadlines: 24,
  hashAsListpackWithDeadlines: 25,
  bitmap: 33,
  setAsListpackWithDeadlines: 34,
  // The release candidates of Redis 7.4 write these with the numbers 22 and 23.
  earlyHashWithDeadlines: -22,
  earlyHashAsListpackWithDeadlines: -23,
} as const;

/** Those that are not read, or only for some types. */
export const otherKinds = {
  earlyModuleValue: 6,
  moduleValue: moduleKind,
  valkeyPathHash: 23,
  array: 28,
  setWithDeadlines: 35,
} as const;

/** What Redis 4.0 and later read, what 7.0 and later read, and what 7.4 and later read. */
export const versions = { plain: 8, withStreamCounters: 10, withFieldDeadlines: 12 } as const;

const firstValkeyVersion = 80;
/** Beyond it, Redis and Valkey give the same numbers to different kinds. */
const lastSharedKind = streamKinds.withActiveTimes;

const valkeyKinds: readonly number[] = [kinds.valkeyHashWithDeadlines, otherKinds.valkeyPathHash];

export function isOfValkey(version: number): boolean {
  return version >= firstValkeyVersion;
}

/** What the number means in that version of the format; undefined for nothing that is known. */
export function kindIn(version: number, kind: number): number | undefined {
  if (kind <= lastSharedKind || isOfValkey(version) === valkeyKinds.includes(kind)) {
    return kind;
  }
  return version === versions.withFieldDeadlines ? -kind : undefined;
}

/** What a dump that was refused is one of. Undefined if its kind does not tell. */
export function unreadableValues(dumped: Uint8Array): string | undefined {
  const [kind = -1] = dumped;
  switch (kindIn(versionOfDump(dumped), kind)) {
    case otherKinds.earlyModuleValue:
    case otherKinds.moduleValue:
      return "such values of Redis modules";
    case otherKinds.array:
      return "arrays";
    case otherKinds.valkeyPathHash:
      return "path hashes";
    case otherKinds.setWithDeadlines:
    case kinds.setAsListpackWithDeadlines:
      return "sets whose members expire";
    case kinds.bitmap:
      return "bitmaps beyond 512 MiB";
    default:
      return undefined;
  }
}

function readTextScore(reader: RdbReader): number {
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
function* grouped(elements: Iterable<Uint8Array>, size: number): Generator<Uint8Array[], void> {
  let group: Uint8Array[] = [];
  for (const element of elements) {
    if (group.push(element) === size) {
      yield group;
      group = [];
    }
  }
  if (group.length > 0) {
    throw new RdbFormatError("an element lacks its value");
  }
}

function* fieldsOf(elements: Iterable<Uint8Array>, size: 2 | 3 = 2): Generator<HashField, void> {
  for (const group of grouped(elements, size)) {
    const [field, value, deadline] = group as [Uint8Array, Uint8Array, Uint8Array?];
    yield { field, value, deadlineMs: deadline === undefined ? 0 : scoreOf(deadline) };
  }
}

function* membersOf(elements: Iterable<Uint8Array>): Generator<ScoredMember, void> {
  for (const group of grouped(elements, 2)) {
    const [member, score] = group as [Uint8Array, Uint8Array];
    yield { member, score: scoreOf(score) };
  }
}

/** Redis keeps this form when the last deadline of a set is removed. */
function* lastingMembersOf(elements: Iterable<Uint8Array>): Generator<Uint8Array, void> {
  for (const group of grouped(elements, 2)) {
    const [member, deadline] = group as [Uint8Array, Uint8Array];
    if (scoreOf(deadline) !== 0) {
      throw new RdbFormatError("a member of a set has a deadline");
    }
    yield member;
  }
}

function readField(reader: RdbReader, deadlineMs = 0): HashField {
  return { field: readString(reader), value: readString(reader), deadlineMs };
}

/** Deadlines count from the first one; 0 is none. */
function readFieldsWithDeadlines(reader: RdbReader): Iterable<HashField> {
  const firstMs = Number(reader.signed(8));
  return readMany(reader, () => {
    const offset = readLength(reader);
    return readField(reader, offset === 0 ? 0 : firstMs + offset - 1);
  });
}

/** The deadline follows the value; -1 is none. */
function readValkeyField(reader: RdbReader): HashField {
  const { field, value } = readField(reader);
  const deadlineMs = Math.min(Number(reader.signed(8)), Number.MAX_SAFE_INTEGER);
  return { field, value, deadlineMs: deadlineMs === -1 ? 0 : deadlineMs };
}

type Read<T> = (reader: RdbReader) => Iterable<T>;

const strings: Read<Uint8Array> = (reader) => readMany(reader, readString);
const listpack: Read<Uint8Array> = (reader) => readListpack(readPacked(reader));
const ziplist: Read<Uint8Array> = (reader) => readZiplist(readPacked(reader));

/** The elements of a node: one alone when it is very large. */
function readNode(reader: RdbReader): Iterable<Uint8Array> {
  return readLength(reader) === 1 ? [readString(reader)] : listpack(reader);
}

const listpackWithDeadlines: Read<HashField> = (reader) => fieldsOf(listpack(reader), 3);

const hashForms = new Map<number, Read<HashField>>([
  [templateKinds.packed, (from) => readTemplateHash(from, templateKinds.packed)],
  [templateKinds.plain, (from) => readTemplateHash(from, templateKinds.plain)],
  [kinds.hash, (from) => readMany(from, readField)],
  [kinds.hashAsZipmap, (from) => fieldsOf(readZipmap(readPacked(from)))],
  [kinds.hashAsZiplist, (from) => fieldsOf(ziplist(from))],
  [kinds.hashAsListpack, (from) => fieldsOf(listpack(from))],
  [kinds.valkeyHashWithDeadlines, (from) => readMany(from, readValkeyField)],
  [kinds.hashWithDeadlines, readFieldsWithDeadlines],
  [kinds.earlyHashWithDeadlines, (from) => readMany(from, () => readField(from, readLength(from)))],
  [kinds.earlyHashAsListpackWithDeadlines, listpackWithDeadlines],
]);

function readHash(reader: RdbReader, read: Read<HashField>): RdbValue {
  const fields = readElements(reader, read, ({ deadlineMs }) => {
    if (deadlineMs < 0 || !Number.isSafeInteger(deadlineMs)) {
      throw new RdbFormatError("a deadline is no time");
    }
  });
  return { type: "hash", fields };
}

function readSortedSet(reader: RdbReader, read: Read<ScoredMember>): RdbValue {
  const members = readElements(reader, read, ({ score }) => {
    if (Number.isNaN(score)) {
      throw new RdbFormatError("a score is not a number");
    }
  });
  return { type: "zset", members };
}

function scoredBy(readScore: (reader: RdbReader) => number): Read<ScoredMember> {
  return (reader) =>
    readMany(reader, () => ({ member: readString(reader), score: readScore(reader) }));
}

function readAll(reader: RdbReader, version: number): RdbValue {
  const kind = reader.byte();
  const known = kindIn(version, kind);
  const fields = known === undefined ? undefined : hashForms.get(known);
  if (fields !== undefined) {
    return readHash(reader, fields);
  }
  switch (known) {
    case kinds.string:
      return { type: "string", text: readString(reader) };
    case kinds.bitmap:
      return { type: "string", text: readRoaringBitmap(reader) };
    case kinds.list:
      return { type: "list", elements: readElements(reader, strings) };
    case kinds.listAsZiplist:
      return { type: "list", elements: readElements(reader, ziplist) };
    case kinds.listOfZiplists:
      return { type: "list", elements: readElements(reader, (from) => readNodes(from, ziplist)) };
    case kinds.listOfListpacks:
      return { type: "list", elements: readElements(reader, (from) => readNodes(from, readNode)) };
    case kinds.set:
      return { type: "set", elements: readElements(reader, strings) };
    case kinds.setOfIntegers:
      return {
        type: "set",
        elements: readElements(reader, (from) => readIntegerSet(readPacked(from))),
      };
    case kinds.setAsListpack:
      return { type: "set", elements: readElements(reader, listpack) };
    case kinds.setAsListpackWithDeadlines:
      reader.bytes(8);
      return {
        type: "set",
        elements: readElements(reader, (from) => lastingMembersOf(listpack(from))),
      };
    case kinds.hashAsListpackWithDeadlines:
      reader.bytes(8);
      return readHash(reader, listpackWithDeadlines);
    case kinds.zset:
      return readSortedSet(
        reader,
        scoredBy((from) => from.double()),
      );
    case kinds.zsetWithTexts:
      return readSortedSet(reader, scoredBy(readTextScore));
    case kinds.zsetAsZiplist:
      return readSortedSet(reader, (from) => membersOf(ziplist(from)));
    case kinds.zsetAsListpack:
      return readSortedSet(reader, (from) => membersOf(listpack(from)));
    case streamKinds.first:
    case streamKinds.withCounters:
    case streamKinds.withActiveTimes:
    case streamKinds.withProducers:
    case streamKinds.withReleased:
      return readRdbStream(reader, kind);
    case moduleKind:
      return readModuleValue(reader);
    default:
      throw new RdbFormatError(`values of kind ${kind} are not known`);
  }
}

function sizeOf(value: RdbValue): number {
  switch (value.type) {
    case "string":
    case "stream":
    case "json":
    case "bloom":
      return 1;
    case "hash":
      return value.fields.length;
    case "zset":
      return value.members.length;
    default:
      return value.elements.length;
  }
}

/** The kind, then the value. `version` is that of the format. Throws RdbFormatError. */
export function readRdbValue(reader: RdbReader, version: number): RdbValue {
  const value = readAll(reader, version);
  if (sizeOf(value) === 0) {
    throw new RdbFormatError("an empty collection has no key");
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
      return concatBytes(hashBytes([...value.fields]));
    case "stream":
      return rdbStreamBytes(value);
    case "json":
    case "bloom":
      return moduleValueBytes(value);
    case "zset":
      return concatBytes([
        Uint8Array.of(kinds.zset),
        lengthBytes(value.members.length),
        ...[...value.members].flatMap(({ member, score }) => [
          lengthBytes(member.length),
          member,
          doubleBytes(score),
        ]),
      ]);
    default:
      return concatBytes([
        Uint8Array.of(kinds[value.type]),
        lengthBytes(value.elements.length),
        ...[...value.elements].flatMap(stringBytes),
      ]);
  }
}

/** What DUMP answers and RESTORE takes: a value, the version of its format and a checksum. */
export function dumpOf(value: Uint8Array, version: number): Uint8Array {
  const foot = new Uint8Array(footBytes);
  foot[0] = version;
  const bytes = concatBytes([value, foot]);
  const end = bytes.length - checksumBytes;
  const checksum = new Checksum();
  checksum.update(bytes.subarray(0, end));
  bytes.set(checksum.bytes, end);
  return bytes;
}

const checksumBytes = 8;
/** The version of the format (2 bytes, little endian) and the checksum of all before it. */
const footBytes = 2 + checksumBytes;

export function versionOfDump(dumped: Uint8Array): number {
  return new RdbReader(dumped.subarray(-footBytes)).unsigned(2);
}

/** What `dumpOf` was given; undefined when the checksum is wrong. */
export function contentOfDump(dumped: Uint8Array): Uint8Array | undefined {
  const end = dumped.length - checksumBytes;
  return dumped.length >= footBytes &&
    equalBytes(checksumOf(dumped.subarray(0, end)), dumped.subarray(end))
    ? dumped.subarray(0, -footBytes)
    : undefined;
}
