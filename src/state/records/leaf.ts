// The payload of an entry in a leaf. A large value lies apart, in a block of its own, so that it is
// neither read nor written with its neighbours.
//
//   revision u48 | value
//   revision u48, plus 2^47 | id u48 | length u32 | hash u32 | the first 9 bytes of the value

import { putBytes, putPart, writeU32 } from "../../base/index.ts";
import { getU32, getU48, hashOfPart, setU48 } from "../paging/index.ts";
import { endOf, entryBytes, keyEndOf, keyStartOf } from "./page.ts";

export const revisionBytes = 6;
const apartFlag = 0x80;
const idAt = revisionBytes;
const lengthAt = idAt + 6;
const hashAt = lengthAt + 4;
/** They tell the type and the deadline of a key. */
export const valueHeadAt: number = hashAt + 4;
export const valueHeadBytes = 9;
export const apartPayloadBytes: number = valueHeadAt + valueHeadBytes;

export function isApart(bytes: Uint8Array, payload: number): boolean {
  return (bytes[payload] as number) >= apartFlag;
}

export function revisionAt(bytes: Uint8Array, payload: number): number {
  const stored = getU48(bytes, payload);
  return isApart(bytes, payload) ? stored - 2 ** 47 : stored;
}

/** Only of a value that lies apart. */
export function valueIdAt(bytes: Uint8Array, payload: number): number {
  return getU48(bytes, payload + idAt);
}

export function valueLengthOf(bytes: Uint8Array, entry: number): number {
  const payload = keyEndOf(bytes, entry);
  return isApart(bytes, payload)
    ? getU32(bytes, payload + lengthAt)
    : endOf(bytes, entry) - payload - revisionBytes;
}

/** What a record counts for, wherever its value lies. */
export function recordBytesOf(bytes: Uint8Array, entry: number): number {
  const keyLength = keyEndOf(bytes, entry) - keyStartOf(bytes, entry);
  return entryBytes(keyLength, revisionBytes + valueLengthOf(bytes, entry));
}

/** What it adds to the digest. */
export function digestOf(bytes: Uint8Array, entry: number): number {
  const payload = keyEndOf(bytes, entry);
  const valueHash = isApart(bytes, payload)
    ? getU32(bytes, payload + hashAt) | 0
    : hashOfPart(bytes, payload + revisionBytes, endOf(bytes, entry));
  const keyHash = hashOfPart(bytes, keyStartOf(bytes, entry), payload);
  return recordDigest(keyHash, valueHash, revisionAt(bytes, payload));
}

export function recordDigest(keyHash: number, valueHash: number, revision: number): number {
  // Not linear, so that two records which have swapped their values differ in the sum.
  const mixed = Math.imul(
    keyHash ^ Math.imul(valueHash + (revision | 0), 0x85eb_ca6b),
    0xc2b2_ae35,
  );
  return Math.imul(mixed ^ (mixed >>> 15), 0x9e37_79b1);
}

export function writeInline(
  bytes: Uint8Array,
  payload: number,
  revision: number,
  value: Uint8Array,
): void {
  setU48(bytes, payload, revision);
  putBytes(bytes, payload + revisionBytes, value);
}

export function writeApart(
  bytes: Uint8Array,
  payload: number,
  revision: number,
  id: number,
  value: Uint8Array,
): void {
  setU48(bytes, payload, revision + 2 ** 47);
  setU48(bytes, payload + idAt, id);
  writeU32(bytes, payload + lengthAt, value.length);
  writeU32(bytes, payload + hashAt, hashOfPart(value, 0, value.length));
  putPart(bytes, payload + valueHeadAt, value, 0, valueHeadBytes);
}
