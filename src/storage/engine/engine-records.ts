// The record format of the engine: a checksum for each value, and links between batches.
// LevelDB as bundled verifies neither tables nor its own log when it reads them. Without these, a
// flipped bit would read as data, or hide a series of batches.
//
//   stored value := crc32(key then value) u32 | value
//                or, for a value in the value log (value-log.ts),
//                   crc32(key then pointer), begun at 1, u32 | pointer
//   pointer      := file u32 | offset u64 | length u32 | crc32(key then value) u32
//   link row     := prefix, "L", batch number u64 -> hash u32 | hash of the link before u32
//                   | oldest link kept u64 | bytes written so far u64
//   file row     := prefix, "V", file of the value log u64 -> its end u64
//   journal row  := prefix, "D", number u64 -> see level-deletions.ts
//
// A checksum that began at 1 never equals one of the same bytes that began at 0, so the two forms
// of a value cannot be confused. The engine's own rows sort after all keys of callers.

import {
  CorruptionError,
  assert,
  bytesToHex,
  newOffHeapBytes,
  readU32,
  readU64,
  writeU32,
  writeU64,
} from "../../base/index.ts";
import { checksum } from "../checksum.ts";
import type { ValuePointer } from "./value-pointers.ts";

export const checksumBytes = 4;

/** Keys at or behind this one belong to the engine. */
export const reservedFrom = new Uint8Array([0xff, 0xff, 0xff, 0xff]);
const journalTag = 0x44;
const linkTag = 0x4c;
const fileTag = 0x56;
/** Length of all of these keys. */
const ownKeyBytes = 13;
const linkValueBytes = 24;
const fileValueBytes = 8;
const pointerBytes = 20;
export const storedPointerBytes: number = checksumBytes + pointerBytes;
const pointerSeed = 1;

/** Where the engine's own rows of each kind are. */
export const linkRange = { from: ownKey(linkTag, 0), to: ownKey(linkTag + 1, 0) } as const;
export const journalRange = { from: ownKey(journalTag, 0), to: ownKey(journalTag + 1, 0) } as const;
export const fileRange = { from: ownKey(fileTag, 0), to: ownKey(fileTag + 1, 0) } as const;

export interface Link {
  /** Number of the batch; the one that made the engine is 0. */
  readonly number: number;
  readonly hash: number;
  readonly previousHash: number;
  /** Links from this number on must all be there. */
  readonly oldest: number;
  /** Bytes written by all batches up to this one. */
  readonly totalBytes: number;
}

export function assertKeyIsFree(key: Uint8Array): void {
  assert(
    !(key[0] === 0xff && key[1] === 0xff && key[2] === 0xff && key[3] === 0xff),
    "keys that begin with ff ff ff ff belong to the engine",
  );
}

/** Writes a checksum and `value` to the beginning of `into`; returns the checksum. */
export function sealValue(key: Uint8Array, value: Uint8Array, into: Uint8Array): number {
  const sum = checksum(value, checksum(key));
  writeU32(into, 0, sum);
  into.set(value, checksumBytes);
  return sum;
}

/** A value that lies in the value log. */
export interface CheckedPointer extends ValuePointer {
  /** Of key and value. */
  readonly sum: number;
}

/** The row for a value that lies in the value log. */
export function sealPointer(key: Uint8Array, pointer: CheckedPointer): Uint8Array {
  const stored = newOffHeapBytes(storedPointerBytes);
  writeU32(stored, 4, pointer.file);
  writeU64(stored, 8, pointer.offset);
  writeU32(stored, 16, pointer.length);
  writeU32(stored, 20, pointer.sum);
  writeU32(stored, 0, checksum(stored.subarray(checksumBytes), checksum(key, pointerSeed)));
  return stored;
}

/** The value within a stored one, as a view, or its pointer. Throws CorruptionError. */
export function openStored(key: Uint8Array, stored: Uint8Array): Uint8Array | CheckedPointer {
  if (stored.length >= checksumBytes) {
    const value = stored.subarray(checksumBytes);
    const sum = readU32(stored, 0);
    if (value.length === pointerBytes && checksum(value, checksum(key, pointerSeed)) === sum) {
      return {
        file: readU32(value, 0),
        offset: readU64(value, 4),
        length: readU32(value, 12),
        sum: readU32(value, 16),
      };
    }
    if (checksum(value, checksum(key)) === sum) {
      return value;
    }
  }
  throw new CorruptionError(
    `the stored value of key ${bytesToHex(key)} does not match its checksum`,
  );
}

/** The value of one of the engine's own rows, which stand in LevelDB whole. */
export function openValue(key: Uint8Array, stored: Uint8Array): Uint8Array {
  const found = openStored(key, stored);
  assert(found instanceof Uint8Array, "the engine's own rows are not in the value log");
  return found;
}

/** Throws CorruptionError when a value from the value log is not the one that was put there. */
export function checkLoggedValue(
  key: Uint8Array,
  pointer: CheckedPointer,
  value: Uint8Array,
): void {
  if (checksum(value, checksum(key)) !== pointer.sum) {
    throw new CorruptionError(
      `the value of key ${bytesToHex(key)}, ${pointer.length} bytes at offset ` +
        `${pointer.offset} of value file ${pointer.file}, does not match its checksum`,
    );
  }
}

/**
 * Hash of a batch, continuing from the link before it. A put adds its checksum, and a deletion the
 * complement of that of its key.
 */
export function hashBatch(checksums: Uint32Array, previousHash: number): number {
  const bytes = new Uint8Array(checksums.buffer, checksums.byteOffset, checksums.byteLength);
  return checksum(bytes, previousHash);
}

function ownKey(tag: number, number: number): Uint8Array {
  const key = new Uint8Array(ownKeyBytes);
  key.set(reservedFrom);
  key[4] = tag;
  writeU64(key, 5, number);
  return key;
}

export function linkKey(number: number): Uint8Array {
  return ownKey(linkTag, number);
}

export function journalKey(number: number): Uint8Array {
  return ownKey(journalTag, number);
}

export function fileKey(number: number): Uint8Array {
  return ownKey(fileTag, number);
}

export function fileEndValue(end: number): Uint8Array {
  const value = new Uint8Array(fileValueBytes);
  writeU64(value, 0, end);
  return value;
}

/** Number and end of a file of the value log. */
export function readFileEnd(key: Uint8Array, value: Uint8Array): readonly [number, number] {
  if (key.length !== ownKeyBytes || value.length !== fileValueBytes) {
    throw new CorruptionError(`not a file of the value log: ${bytesToHex(key)}`);
  }
  return [readU64(key, 5), readU64(value, 0)];
}

export function linkValue(link: Link): Uint8Array {
  const value = new Uint8Array(linkValueBytes);
  writeU32(value, 0, link.hash);
  writeU32(value, 4, link.previousHash);
  writeU64(value, 8, link.oldest);
  writeU64(value, 16, link.totalBytes);
  return value;
}

export function readLink(key: Uint8Array, value: Uint8Array): Link {
  if (key.length !== ownKeyBytes || key[4] !== linkTag || value.length !== linkValueBytes) {
    throw new CorruptionError(`not a batch link: ${bytesToHex(key)}`);
  }
  return {
    number: readU64(key, 5),
    hash: readU32(value, 0),
    previousHash: readU32(value, 4),
    oldest: readU64(value, 8),
    totalBytes: readU64(value, 16),
  };
}
