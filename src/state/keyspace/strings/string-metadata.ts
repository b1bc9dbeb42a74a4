// Memcached's metadata of a string. It precedes the value in the record, and only where there is
// any, so that other strings do not pay for it: one byte that says what follows, the client's flags
// (4 bytes), and a cas (8 bytes).

import { byteAt, readU32, readU64, writeU32, writeU64 } from "../../../base/index.ts";

/** 64 bits that tell a value from the others of its key. A bigint only beyond the safe integers. */
export type Cas = number | bigint;

export function casOf(value: bigint): Cas {
  return value > Number.MAX_SAFE_INTEGER ? value : Number(value);
}

/** 8 bytes, big endian. */
export function readCas(bytes: Uint8Array, at: number): Cas {
  const high = readU32(bytes, at);
  return high < 2 ** 21
    ? readU64(bytes, at)
    : (BigInt(high) << 32n) | BigInt(readU32(bytes, at + 4));
}

export function writeCas(bytes: Uint8Array, at: number, cas: Cas): void {
  if (typeof cas === "bigint") {
    writeU32(bytes, at, Number(cas >> 32n));
    writeU32(bytes, at + 4, Number(BigInt.asUintN(32, cas)));
  } else {
    writeU64(bytes, at, cas);
  }
}

export interface StringMetadata {
  /** 32 bits that clients choose, and get back with the value. */
  readonly flags: number;
  /**
   * The one that a client has chosen, or the revision that wrote the value if the record was
   * rewritten since. Otherwise 0: the revision of the record is the cas.
   */
  readonly cas: Cas;
  /** The value is out of date, and whoever reads it should know. */
  readonly isStale: boolean;
  /** A client was asked to write a new value; others need not. */
  readonly isClaimed: boolean;
}

/** Of strings that have none. */
export const noMetadata: StringMetadata = { flags: 0, cas: 0, isStale: false, isClaimed: false };

const flagsBit = 1;
const casBit = 2;
const staleBit = 4;
const claimedBit = 8;

export function metadataSize(metadata: StringMetadata): number {
  if (metadata === noMetadata) {
    return 0;
  }
  const { flags, cas, isStale, isClaimed } = metadata;
  const size = (flags === 0 ? 0 : 4) + (cas === 0 ? 0 : 8);
  return size > 0 || isStale || isClaimed ? size + 1 : 0;
}

/** It takes `metadataSize` bytes. */
export function writeMetadata(record: Uint8Array, start: number, metadata: StringMetadata): void {
  const { flags, cas, isStale, isClaimed } = metadata;
  let at = start + 1;
  if (flags !== 0) {
    writeU32(record, at, flags);
    at += 4;
  }
  if (cas !== 0) {
    writeCas(record, at, cas);
  }
  record[start] =
    (flags === 0 ? 0 : flagsBit) |
    (cas === 0 ? 0 : casBit) |
    (isStale ? staleBit : 0) |
    (isClaimed ? claimedBit : 0);
}

export function readMetadata(record: Uint8Array, start: number): StringMetadata {
  const bits = byteAt(record, start);
  const hasFlags = (bits & flagsBit) !== 0;
  return {
    flags: hasFlags ? readU32(record, start + 1) : 0,
    cas: (bits & casBit) === 0 ? 0 : readCas(record, start + (hasFlags ? 5 : 1)),
    isStale: (bits & staleBit) !== 0,
    isClaimed: (bits & claimedBit) !== 0,
  };
}
