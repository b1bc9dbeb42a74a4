// Whole numbers of any size as bytes: seven bits in each, the lowest first, all but the last
// flagged.

import { byteAt } from "../../base/index.ts";

export function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest > 127; rest = Math.floor(rest / 128)) {
    bytes++;
  }
  return bytes;
}

/** Returns where the next byte goes. */
export function writeVarint(bytes: Uint8Array, from: number, value: number): number {
  let at = from;
  let rest = value;
  while (rest > 127) {
    bytes[at++] = (rest % 128) + 128;
    rest = Math.floor(rest / 128);
  }
  bytes[at++] = rest;
  return at;
}

export function readVarint(bytes: Uint8Array, from: number): number {
  let value = 0;
  for (let at = from, unit = 1; ; at++, unit *= 128) {
    const byte = byteAt(bytes, at);
    value += (byte & 0x7f) * unit;
    if (byte < 128) {
      return value;
    }
  }
}

export function varints(...values: readonly number[]): Uint8Array {
  const record = new Uint8Array(values.reduce((sum, value) => sum + varintBytes(value), 0));
  values.reduce((at, value) => writeVarint(record, at, value), 0);
  return record;
}

export function readVarints(record: Uint8Array): number[] {
  const values: number[] = [];
  for (let at = 0; at < record.length;) {
    const value = readVarint(record, at);
    values.push(value);
    at += varintBytes(value);
  }
  return values;
}
