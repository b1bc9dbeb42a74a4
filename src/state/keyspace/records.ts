// The key layout of the data types in the data store.
//
//   0x00 0x00                              the clock, and the Unix time if that differs
//                                          (expiry/clock.ts)
//   0x00 0x01                              the next id
//   0x00 0x02 database(2)                  the space of a database, where it is not its own number,
//                                          when it will be emptied, and its reservations
//   0x00 0x03                              the settings of the whole store (apply/data-settings.ts)
//   0x00 0x04                              the databases that are replicas (replica.ts)
//   0x00 0x05                              the restore from the trash that is under way
//   0x01 space(6) hash(6) key              a key: its type, its deadline, and its value or an id
//   0x02 id(8) element                     an element of a large collection, or a chunk of a long
//                                          string
//   0x03 deadline(8) space(6) hash(6) key  a key with a deadline, in the order of deadlines
//   0x04 id(8)                             a large collection that nothing refers to any more
//   0x05 space(6)                          the same for the keys of a database that was emptied
//   0x06 deadline(8) space(6) hash(6) key  a hash in which fields may have expired from then on
//   0x07 id(8) element                     elements of a large collection that nobody asks for any
//                                          more, from this one to the one that is the value
//   0x08 id(8)                             databases in the trash (trash/trash-bin.ts)
//
// Keys are ordered by a hash. So a cursor of SCAN is a number that means the same on every member
// and after any change. Spaces and ids are never used again: whatever refers to one that is gone
// cannot meet what came later.

import {
  byteAt,
  concatBytes,
  joinHalves,
  newBytes,
  partOf,
  putBytes,
  readU32,
  readU64,
  writeU32,
  writeU64,
} from "../../base/index.ts";
import { readDeadline } from "./expiry/stored-deadline.ts";

export const clockKey: Uint8Array = Uint8Array.of(0, 0);
export const nextIdKey: Uint8Array = Uint8Array.of(0, 1);

export const settingsKey: Uint8Array = Uint8Array.of(0, 3);
export const replicaKey: Uint8Array = Uint8Array.of(0, 4);
export const restorationKey: Uint8Array = Uint8Array.of(0, 5);
export const trashPrefix: Uint8Array = Uint8Array.of(8);

const headPrefix = 1;
const elementPrefix = 2;
const deadlinePrefix = 3;
const droppedPrefix = 4;
const emptiedPrefix = 5;
const fieldDeadlinePrefix = 6;
const abandonedPrefix = 7;

/** Prefix and space, then the hash. */
const hashAt = 7;
export const headNameAt: number = hashAt + 6;

/** Exclusive bound of the hashes; they have 48 bits. */
export const hashEnd: number = 2 ** 48;

/** Where values are made, except for huge ones. What was never used of it takes no memory. */
const sharedRecord = new Uint8Array(2 * 1024 * 1024);
/** The view of it. Mostly the next value is as long. */
let lastRecord = sharedRecord;

/**
 * Bytes for a value that is written before another one is made: the store copies what it is given.
 * All of them must be filled in.
 */
export function newRecord(length: number): Uint8Array {
  if (length > sharedRecord.length) {
    return new Uint8Array(length);
  }
  if (lastRecord.length !== length) {
    lastRecord = sharedRecord.subarray(0, length);
  }
  return lastRecord;
}

export function spaceKey(database: number): Uint8Array {
  return Uint8Array.of(0, 2, database >>> 8, database & 0xff);
}

/** A hash of 48 bits; it is stored, so it never changes. */
export function hashOf(key: Uint8Array): number {
  let high = 0xdeadbeef;
  let low = 0x41c6ce57;
  for (let at = 0; at < key.length; at++) {
    const byte = key[at] as number;
    high = Math.imul(high ^ byte, 0x9e3779b1);
    low = Math.imul(low ^ byte, 0x5f356495);
  }
  high = Math.imul(high ^ (high >>> 16), 0x85ebca6b) ^ Math.imul(low ^ (low >>> 13), 0xc2b2ae35);
  low = Math.imul(low ^ (low >>> 16), 0x85ebca6b) ^ Math.imul(high ^ (high >>> 13), 0xc2b2ae35);
  return (high & 0xffff) * 0x1_0000_0000 + (low >>> 0);
}

export function writeU48(bytes: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / 0x1_0000_0000);
  bytes[at] = high >>> 8;
  bytes[at + 1] = high & 0xff;
  writeU32(bytes, at + 2, value % 0x1_0000_0000);
}

export function readU48(bytes: Uint8Array, at: number): number {
  const high = byteAt(bytes, at) * 0x100 + byteAt(bytes, at + 1);
  return joinHalves(high, readU32(bytes, at + 2));
}

/** The record of a key. */
export function headKey(space: number, hash: number, name: Uint8Array): Uint8Array {
  const key = newBytes(headNameAt + name.length);
  key[0] = headPrefix;
  writeU48(key, 1, space);
  writeU48(key, hashAt, hash);
  putBytes(key, headNameAt, name);
  return key;
}

/**
 * The first record of a space whose hash is `hash` or above; `hashEnd` gives the end of the space.
 */
export function headBound(space: number, hash: number): Uint8Array {
  const key = new Uint8Array(headNameAt);
  key[0] = headPrefix;
  if (hash >= hashEnd) {
    writeU48(key, 1, space + 1);
    return partOf(key, 0, hashAt);
  }
  writeU48(key, 1, space);
  writeU48(key, hashAt, hash);
  return key;
}

/** The records of all keys of a space. */
export function spaceRange(space: number): readonly [Uint8Array, Uint8Array] {
  return [headBound(space, 0), headBound(space, hashEnd)];
}

/** The cursors that clients get are multiples of it. */
export const cursorStep: number = 2 ** 17;

/** The first multiple of `step` above the hash of a key. */
export function cursorBehind(head: Uint8Array, step: number): number {
  return (Math.floor(hashOfHead(head) / step) + 1) * step;
}

export function isHead(key: Uint8Array): boolean {
  return key.length >= headNameAt && key[0] === headPrefix;
}

export function nameOfHead(key: Uint8Array): Uint8Array {
  return partOf(key, headNameAt);
}

/** Whether `nameOfHead` gives this name. */
export function isHeadOf(key: Uint8Array, name: Uint8Array): boolean {
  if (key.length !== headNameAt + name.length) {
    return false;
  }
  // Keys of one hash mostly are the same one.
  for (let i = name.length - 1; i >= 0; i--) {
    if (key[headNameAt + i] !== name[i]) {
      return false;
    }
  }
  return true;
}

export function spaceOfHead(key: Uint8Array): number {
  return readU48(key, 1);
}

export function hashOfHead(key: Uint8Array): number {
  return readU48(key, hashAt);
}

/** Where the elements of a collection begin; that of the next id is where they end. */
export function elementBound(id: number): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = elementPrefix;
  writeU64(key, 1, id);
  return key;
}

/** The deadline of the key whose record is `head`. */
export function deadlineKey(deadlineMs: number, head: Uint8Array): Uint8Array {
  return dueKey(deadlinePrefix, deadlineMs, head);
}

/** The same for fields of a hash. */
export function fieldDeadlineKey(deadlineMs: number, head: Uint8Array): Uint8Array {
  return dueKey(fieldDeadlinePrefix, deadlineMs, head);
}

function dueKey(prefix: number, deadlineMs: number, head: Uint8Array): Uint8Array {
  const key = newBytes(8 + head.length);
  // The head's first byte is written over.
  putBytes(key, 8, head);
  key[0] = prefix;
  writeU64(key, 1, deadlineMs);
  return key;
}

/** Deadlines before `endMs`. */
export function deadlineRange(endMs: number): readonly [Uint8Array, Uint8Array] {
  return dueRange(deadlinePrefix, endMs);
}

export function fieldDeadlineRange(endMs: number): readonly [Uint8Array, Uint8Array] {
  return dueRange(fieldDeadlinePrefix, endMs);
}

function dueRange(prefix: number, endMs: number): readonly [Uint8Array, Uint8Array] {
  const end = new Uint8Array(9);
  end[0] = prefix;
  writeU64(end, 1, endMs);
  return [Uint8Array.of(prefix), end];
}

/** Of either kind. */
export function parseDeadline(key: Uint8Array): {
  readonly deadlineMs: number;
  readonly head: Uint8Array;
} {
  const head = key.slice(8);
  head[0] = headPrefix;
  return { deadlineMs: readDeadline(key, 1), head };
}

export function droppedKey(id: number): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = droppedPrefix;
  writeU64(key, 1, id);
  return key;
}

export function emptiedKey(space: number): Uint8Array {
  const key = new Uint8Array(7);
  key[0] = emptiedPrefix;
  writeU48(key, 1, space);
  return key;
}

/** Of the collection `id`, from the element `start` on. */
export function abandonedKey(id: number, start: Uint8Array): Uint8Array {
  const key = new Uint8Array(9 + start.length);
  key[0] = abandonedPrefix;
  writeU64(key, 1, id);
  key.set(start, 9);
  return key;
}

/** `key` and `value` are of a record of abandoned elements. */
export function parseAbandoned(
  key: Uint8Array,
  value: Uint8Array,
): { readonly start: Uint8Array; readonly end: Uint8Array } {
  const prefix = elementBound(readU64(key, 1));
  return {
    start: concatBytes([prefix, partOf(key, 9)]),
    end: concatBytes([prefix, value]),
  };
}

/** The records of all keys, of all databases. */
export const headsRange: readonly [Uint8Array, Uint8Array] = [
  Uint8Array.of(headPrefix),
  Uint8Array.of(headPrefix + 1),
];
/** All deadlines of keys. */
export const deadlinesRange: readonly [Uint8Array, Uint8Array] = [
  Uint8Array.of(deadlinePrefix),
  Uint8Array.of(deadlinePrefix + 1),
];
export const abandonedRange: readonly [Uint8Array, Uint8Array] = [
  Uint8Array.of(abandonedPrefix),
  Uint8Array.of(abandonedPrefix + 1),
];
export const droppedRange: readonly [Uint8Array, Uint8Array] = [
  Uint8Array.of(droppedPrefix),
  Uint8Array.of(droppedPrefix + 1),
];
export const emptiedRange: readonly [Uint8Array, Uint8Array] = [
  Uint8Array.of(emptiedPrefix),
  Uint8Array.of(emptiedPrefix + 1),
];
