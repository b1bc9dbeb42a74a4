// Unsigned LEB128, as in protobuf, LevelDB and WebAssembly: seven bits in each byte, the lowest
// first, and the high bit set in all but the last.

import { byteAt } from "./bytes.ts";

/** In bytes. */
export function varintLength(value: number): number {
  let length = 1;
  for (let bound = 0x80; value >= bound; bound *= 0x80) {
    length++;
  }
  return length;
}

/** Writes a safe integer, and returns the position behind it. */
export function writeVarint(bytes: Uint8Array, from: number, value: number): number {
  let rest = value;
  let at = from;
  while (rest >= 0x8000_0000) {
    bytes[at++] = (rest % 0x80) | 0x80;
    rest = Math.floor(rest / 0x80);
  }
  while (rest >= 0x80) {
    bytes[at++] = rest | 0x80;
    rest >>>= 7;
  }
  bytes[at++] = rest;
  return at;
}

/** Throws ReadError past the end. */
export function readVarint(bytes: Uint8Array, from: number): number {
  let value = 0;
  for (let at = from, unit = 1; ; at++, unit *= 0x80) {
    const byte = byteAt(bytes, at);
    value += (byte & 0x7f) * unit;
    if (byte < 0x80) {
      return value;
    }
  }
}

export function varints(...values: readonly number[]): Uint8Array {
  const record = new Uint8Array(values.reduce((sum, value) => sum + varintLength(value), 0));
  values.reduce((at, value) => writeVarint(record, at, value), 0);
  return record;
}

/** What `varints` has written. */
export function readVarints(record: Uint8Array): number[] {
  const values: number[] = [];
  for (let at = 0; at < record.length;) {
    const value = readVarint(record, at);
    values.push(value);
    at += varintLength(value);
  }
  return values;
}
