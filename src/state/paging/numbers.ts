// Fixed-width numbers in pages, big endian, so that their byte order is their numeric order. They
// are read without bounds checks: the engine has verified the checksum of every record.

import { joinHalves, writeU32 } from "../../base/index.ts";

const two32 = 0x1_0000_0000;
/** A view costs as much as hashing fewer bytes word by word. */
const lanesBytesMin = 512;

export function getU32(b: Uint8Array, at: number): number {
  return (
    (((b[at] as number) << 24) |
      ((b[at + 1] as number) << 16) |
      ((b[at + 2] as number) << 8) |
      (b[at + 3] as number)) >>>
    0
  );
}

/** Six bytes hold any revision or version that this store can reach (2^48). */
export function getU48(b: Uint8Array, at: number): number {
  return joinHalves(((b[at] as number) << 8) | (b[at + 1] as number), getU32(b, at + 2));
}

export function setU48(b: Uint8Array, at: number, value: number): void {
  const high = value < two32 ? 0 : Math.floor(value / two32);
  b[at] = high >>> 8;
  b[at + 1] = high;
  writeU32(b, at + 2, value >>> 0);
}

/** A quick hash of 32 bits, signed. The data store keeps it on disk, so it never changes. */
export function hashOfPart(bytes: Uint8Array, start: number, end: number): number {
  let hash = end - start;
  let at = start;
  if (end - start >= lanesBytesMin) {
    at = end - ((end - start) % 16);
    hash ^= hashInLanes(new DataView(bytes.buffer, bytes.byteOffset + start, at - start));
  }
  for (; at + 4 <= end; at += 4) {
    hash = mix(hash, getU32(bytes, at));
  }
  for (; at < end; at++) {
    hash = Math.imul(hash ^ (bytes[at] as number), 0x9e37_79b1);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  return hash ^ (hash >>> 13);
}

/** Four words at a time, which the processor works on together. */
function hashInLanes(words: DataView): number {
  let [a, b, c, d] = [1, 2, 3, 4];
  for (let at = 0, end = words.byteLength; at < end; at += 16) {
    a = mix(a, words.getInt32(at, true));
    b = mix(b, words.getInt32(at + 4, true));
    c = mix(c, words.getInt32(at + 8, true));
    d = mix(d, words.getInt32(at + 12, true));
  }
  return mix(mix(mix(mix(0, a), b), c), d);
}

function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x9e37_79b1);
  return product ^ (product >>> 15);
}
