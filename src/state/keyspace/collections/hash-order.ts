// Orders the fields of a hash and the members of a set by a 32-bit hash of their names. So a cursor
// of HSCAN or SSCAN is a number that stays valid through all changes, on every member.
//
//   tag(1) hash(4) name

import { partOf, putBytes, readU32, successor, writeU32 } from "../../../base/index.ts";
import type { ValueRow } from "../../records/contract.ts";
import type { Collection } from "./collection.ts";
import { elementKeys } from "./scratch-keys.ts";
import { hashOf } from "../records.ts";
import type { ByteRun } from "../byte-run.ts";

/** Of the members of sets and of sorted sets. */
export const memberTag = 0x6d;
/** Where the name begins in the key of an element. */
export const nameAt = 5;
/** Exclusive bound of the numbers. */
const numberEnd = 2 ** 32;

/**
 * The key of an element in its collection, valid until the next one is made. Tags keep other
 * records of the collection apart.
 */
export function hashedKey(tag: number, name: Uint8Array): Uint8Array {
  const key = elementKeys.make(nameAt + name.length);
  key[0] = tag;
  writeU32(key, 1, hashOf(name) % numberEnd);
  putBytes(key, nameAt, name);
  return key;
}

export function hashedName(key: Uint8Array): Uint8Array {
  return partOf(key, nameAt);
}

/** The same for a row. */
export function nameOfRow(row: ValueRow): Uint8Array {
  return row.keyFrom?.(nameAt) ?? hashedName(row.key);
}

function boundOf(tag: number, number: number): Uint8Array {
  if (number >= numberEnd) {
    return Uint8Array.of(tag + 1);
  }
  const bound = new Uint8Array(nameAt);
  bound[0] = tag;
  writeU32(bound, 1, number);
  return bound;
}

/** The indexes of the names, about in the order of their keys. */
export function hashOrderOf(names: ByteRun): Float64Array {
  // A double holds the upper bits of a hash and an index, and doubles are sorted by native code.
  const indexEnd = 2 ** 25;
  const order = new Float64Array(names.count);
  names.forEach((name, index) => {
    order[index] = ((hashOf(name) % numberEnd) >>> 4) * indexEnd + index;
  });
  return order.sort().map((entry) => entry - Math.floor(entry / indexEnd) * indexEnd);
}

export interface ScannedNames {
  /** The cursor of the next call; 0 at the end. */
  readonly cursor: number;
  /** As stored; `hashedName` gives the name. */
  readonly keys: readonly Uint8Array[];
}

export interface ScannedRows {
  readonly cursor: number;
  readonly rows: readonly ValueRow[];
}

/**
 * About `limit` elements from a cursor on, 0 for the first; all of a small collection. What is
 * there from the first call to the last one is returned once.
 */
export function scanNames(
  collection: Collection,
  tag: number,
  cursor: number,
  limit: number,
): ScannedNames {
  const count = collection.id === 0 ? Number.MAX_SAFE_INTEGER : limit;
  const keys = collection.keys(count, boundOf(tag, cursor), boundOf(tag, numberEnd));
  const last = keys.at(-1);
  if (last === undefined || keys.length < count) {
    return { cursor: 0, keys };
  }
  const next = readU32(last, 1) + 1;
  // Elements of the same number cannot be told apart by a cursor.
  const rest = collection.keys(Number.MAX_SAFE_INTEGER, successor(last), boundOf(tag, next));
  return { cursor: next === numberEnd ? 0 : next, keys: [...keys, ...rest] };
}

/** The same with the values. */
export function scanByHash(
  collection: Collection,
  tag: number,
  cursor: number,
  limit: number,
): ScannedRows {
  const { cursor: next, keys } = scanNames(collection, tag, cursor, limit);
  return { cursor: next, rows: collection.rows(keys.length, keys[0]) };
}
