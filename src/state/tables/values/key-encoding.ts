// Key attributes as bytes that sort as DynamoDB sorts the values, and the digest that orders
// partitions. No encoding is a prefix of another, so several can follow each other in one key.

import { md5 } from "@noble/hashes/legacy.js";
import { copyOfPart, utf8, writeU32 } from "../../../base/index.ts";
import type { ScalarValue } from "./attribute-value.ts";
import { fromBase64 } from "./binary.ts";
import { exponentMin, toScientific } from "./numbers.ts";

/** As much of the MD5 as keys hold. */
export const digestBytes = 8;

/** What AWS hashes begins with this text. */
const salted = md5.create().update(utf8("Outliers"));
/** Used again and again: making one takes longer than a digest. */
const hasher = md5.create();
const wholeDigest = new Uint8Array(md5.outputLen);

const [negativeMark, zeroMark, positiveMark] = [1, 2, 3];

function digitPairAt(digits: string, at: number): number {
  const second = at + 1 < digits.length ? digits.charCodeAt(at + 1) - 0x30 : 0;
  return (digits.charCodeAt(at) - 0x30) * 10 + second;
}

/** The sign, the exponent, each pair of digits plus one, and a zero; inverted if negative. */
function encodeNumber(number: string): Uint8Array {
  if (number === "0") {
    return Uint8Array.of(zeroMark);
  }
  const { isNegative, digits, exponent } = toScientific(number);
  const pairs = Math.ceil(digits.length / 2);
  const mask = isNegative ? 0xff : 0;
  const bytes = new Uint8Array(3 + pairs);
  bytes[0] = isNegative ? negativeMark : positiveMark;
  bytes[1] = (exponent - exponentMin) ^ mask;
  for (let pair = 0; pair < pairs; pair++) {
    bytes[2 + pair] = (digitPairAt(digits, 2 * pair) + 1) ^ mask;
  }
  bytes[2 + pairs] = mask;
  return bytes;
}

/** Writes 00 as 00 FF, and leaves `spareBytes` zeros at the end. */
function escapeZeros(bytes: Uint8Array, spareBytes: number): Uint8Array {
  let length = bytes.length + spareBytes;
  for (let at = 0; at < bytes.length; at++) {
    length += Number(bytes[at] === 0);
  }
  const escaped = new Uint8Array(length);
  for (let from = 0, to = 0; from < bytes.length; from++) {
    escaped[to++] = bytes[from] as number;
    if (bytes[from] === 0) {
      escaped[to++] = 0xff;
    }
  }
  return escaped;
}

/** The form in which AWS hashes a number: an exponent of 100, then digits of that base. */
function packNumber(number: string): Uint8Array {
  if (number === "0") {
    return Uint8Array.of(0x80);
  }
  const { isNegative, digits, exponent } = toScientific(number);
  const aligned = exponent % 2 === 0 ? `0${digits}` : digits;
  const power = (exponent >> 1) + 1;
  const bytes = [isNegative ? 63 - power : 192 + power];
  for (let at = 0; at < aligned.length; at += 2) {
    const pair = digitPairAt(aligned, at);
    bytes.push(isNegative ? 101 - pair : pair + 1);
  }
  if (isNegative && bytes.length <= 20) {
    bytes.push(102);
  }
  return Uint8Array.from(bytes);
}

function bytesOf(value: ScalarValue): Uint8Array {
  if ("S" in value) {
    return utf8(value.S);
  }
  return "B" in value ? fromBase64(value.B) : packNumber(value.N);
}

export function encodeKeyValue(value: ScalarValue): Uint8Array {
  if ("N" in value) {
    return encodeNumber(value.N);
  }
  // 00 01 ends it, and sorts below all contents.
  const bytes = escapeZeros(bytesOf(value), 2);
  bytes[bytes.length - 1] = 1;
  return bytes;
}

/** What the encodings of all strings or binaries that begin with `prefix` begin with. */
export function encodeKeyPrefix(prefix: ScalarValue): Uint8Array {
  return escapeZeros(bytesOf(prefix), 0);
}

function digestOfParts(parts: readonly Uint8Array[]): Uint8Array {
  salted._cloneInto(hasher);
  for (const part of parts) {
    hasher.update(part);
  }
  hasher.digestInto(wholeDigest);
  return copyOfPart(wholeDigest, 0, digestBytes);
}

/** Orders the partitions of a table or an index, given the values of their HASH attributes. */
export function partitionDigest(values: readonly ScalarValue[]): Uint8Array {
  const parts = values.map(bytesOf);
  return digestOfParts(parts.length === 1 ? parts : parts.flatMap(withLength));
}

function withLength(bytes: Uint8Array): Uint8Array[] {
  const length = new Uint8Array(4);
  writeU32(length, 0, bytes.length);
  return [length, bytes];
}

/** Orders the entries of an index that have one key, given the table's key attributes it lacks. */
export function tieDigest(values: readonly ScalarValue[]): Uint8Array {
  return digestOfParts(values.map(bytesOf));
}
