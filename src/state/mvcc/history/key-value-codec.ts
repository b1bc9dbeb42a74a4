// Encodes mvccpb.KeyValue when a key is put. Replies then contain these bytes as they are.
//
//   key = 1 (bytes), create_revision = 2, mod_revision = 3, version = 4 (int64), value = 5 (bytes),
//   lease = 6 (int64); fields in this order, without zero and empty ones, as etcd's encoder does
//
// The KeyValue of a delete event has only key and mod_revision.

import {
  newOffHeapBytes,
  noLease,
  skipEqual,
  varintLength,
  writeVarint,
} from "../../../base/index.ts";
import type { LeaseId } from "../../../base/index.ts";
import type { StoredKeyValue } from "../contract.ts";
import { leaseVarintLength, putLeaseVarint, VarintReader } from "../numbers.ts";

export const keyTag = 0x0a;
const createTag = 0x10;
export const modTag = 0x18;
const versionTag = 0x20;
const valueTag = 0x2a;
const leaseTag = 0x30;
/** Field 2 of a message, length-delimited: where kvs, kv and prev_kv stand. */
export const pairFieldTag = 0x12;

export interface PairNumbers {
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly lease: LeaseId;
}

function bytesFieldLength(length: number): number {
  return length === 0 ? 0 : 1 + varintLength(length) + length;
}

/** Length of an encoded KeyValue. */
export function pairLength(
  keyBytes: number,
  create: number,
  mod: number,
  version: number,
  valueBytes: number,
  lease: LeaseId,
): number {
  return (
    bytesFieldLength(keyBytes) +
    (create === 0 ? 0 : 1 + varintLength(create)) +
    (mod === 0 ? 0 : 1 + varintLength(mod)) +
    (version === 0 ? 0 : 1 + varintLength(version)) +
    bytesFieldLength(valueBytes) +
    (lease === noLease ? 0 : 1 + leaseVarintLength(lease))
  );
}

/** Copies short arrays faster than `set` does. */
export function copyInto(target: Uint8Array, at: number, source: Uint8Array): number {
  const length = source.length;
  if (length > 48) {
    target.set(source, at);
  } else {
    for (let i = 0; i < length; i++) {
      target[at + i] = source[i] as number;
    }
  }
  return at + length;
}

/** Writes a KeyValue; returns the position behind it. */
export function putPair(
  b: Uint8Array,
  start: number,
  key: Uint8Array,
  create: number,
  mod: number,
  version: number,
  value: Uint8Array,
  lease: LeaseId,
): number {
  let at = start;
  if (key.length > 0) {
    b[at++] = keyTag;
    at = writeVarint(b, at, key.length);
    at = copyInto(b, at, key);
  }
  if (create !== 0) {
    b[at++] = createTag;
    at = writeVarint(b, at, create);
  }
  if (mod !== 0) {
    b[at++] = modTag;
    at = writeVarint(b, at, mod);
  }
  if (version !== 0) {
    b[at++] = versionTag;
    at = writeVarint(b, at, version);
  }
  if (value.length > 0) {
    b[at++] = valueTag;
    at = writeVarint(b, at, value.length);
    at = copyInto(b, at, value);
  }
  if (lease !== noLease) {
    b[at++] = leaseTag;
    at = putLeaseVarint(b, at, lease);
  }
  return at;
}

/** An encoded pair inside a block; the views are made when asked for. */
export class PairView implements StoredKeyValue {
  readonly #bytes: Uint8Array;
  readonly #start: number;
  readonly #end: number;
  #field: Uint8Array | undefined;

  /** The field (tag 0x12, length, KeyValue) lies at start..end of `bytes`. */
  constructor(bytes: Uint8Array, start: number, end: number) {
    this.#bytes = bytes;
    this.#start = start;
    this.#end = end;
  }

  get field(): Uint8Array {
    this.#field ??= this.#bytes.subarray(this.#start, this.#end);
    return this.#field;
  }

  get message(): Uint8Array {
    return this.#bytes.subarray(messageStart(this.#bytes, this.#start), this.#end);
  }
}

/** The pairs whose fields lie in `bytes`, one after the other. */
export function splitPairs(bytes: Uint8Array): PairView[] {
  const pairs: PairView[] = [];
  const reader = new VarintReader(bytes, 0);
  while (reader.at < bytes.length) {
    const start = reader.at++;
    const length = reader.next();
    pairs.push(new PairView(bytes, start, reader.skip(length)));
  }
  return pairs;
}

/** Where the KeyValue of a field at `start` begins. */
export function messageStart(bytes: Uint8Array, start: number): number {
  let at = start + 1;
  while ((bytes[at] as number) >= 0x80) {
    at++;
  }
  return at + 1;
}

/** Where a key of this many bytes begins in the field at `start`. */
export function keyStart(bytes: Uint8Array, start: number, keyBytes: number): number {
  return messageStart(bytes, start) + 1 + varintLength(keyBytes);
}

/** A pair without its value, made from what the index knows. */
export function encodeKeyOnly(key: Uint8Array, pair: PairNumbers): StoredKeyValue {
  const length = pairLength(key.length, pair.create, pair.mod, pair.version, 0, pair.lease);
  const field = newOffHeapBytes(1 + varintLength(length) + length);
  field[0] = pairFieldTag;
  const start = writeVarint(field, 1, length);
  putPair(field, start, key, pair.create, pair.mod, pair.version, noBytes, pair.lease);
  return new PairView(field, 0, field.length);
}

const noBytes = new Uint8Array(0);

/** A decoded KeyValue: numbers, and where key and value lie. Reused from pair to pair. */
export class PairReader {
  bytes: Uint8Array = noBytes;
  keyStart = 0;
  keyEnd = 0;
  create = 0;
  mod = 0;
  version = 0;
  valueStart = 0;
  valueEnd = 0;
  lease: LeaseId = noLease;
  #start = 0;
  readonly #reader = new VarintReader(noBytes, 0);

  /** Reads the field (tag 0x12, length, KeyValue) at `start`. */
  read(bytes: Uint8Array, start: number): void {
    this.bytes = bytes;
    this.#start = start;
    this.create = 0;
    this.mod = 0;
    this.version = 0;
    this.lease = noLease;
    this.keyStart = this.keyEnd = this.valueStart = this.valueEnd = start;
    const reader = this.#reader;
    reader.bytes = bytes;
    reader.at = start + 1;
    const length = reader.next();
    const end = reader.at + length;
    while (reader.at < end) {
      this.#readField(reader);
    }
  }

  /** As `read`, but only `key`, `value` and their positions are valid afterwards. */
  readKeyAndValue(bytes: Uint8Array, start: number): void {
    const reader = this.#reader;
    this.bytes = reader.bytes = bytes;
    reader.at = start + 1;
    const end = reader.next() + reader.at;
    this.keyStart = this.keyEnd = this.valueStart = this.valueEnd = start;
    for (let at = reader.at; at < end;) {
      const tag = bytes[at];
      const valueAt = messageStart(bytes, at);
      if (tag !== keyTag && tag !== valueTag) {
        at = valueAt;
        continue;
      }
      reader.at = at + 1;
      at = valueAt + reader.next();
      if (tag === keyTag) {
        this.keyStart = valueAt;
        this.keyEnd = at;
      } else {
        this.valueStart = valueAt;
        this.valueEnd = at;
      }
    }
  }

  get key(): Uint8Array {
    return this.bytes.subarray(this.keyStart, this.keyEnd);
  }

  get value(): Uint8Array {
    return this.bytes.subarray(this.valueStart, this.valueEnd);
  }

  /** The pair as it is encoded. Stays valid when the next one is read. */
  view(): PairView {
    return new PairView(this.bytes, this.#start, this.#reader.at);
  }

  isOf(key: Uint8Array): boolean {
    const { bytes, keyStart, keyEnd } = this;
    if (keyEnd - keyStart !== key.length) {
      return false;
    }
    for (let i = skipEqual(bytes, keyStart, key, 0, key.length); i < key.length; i++) {
      if (bytes[keyStart + i] !== key[i]) {
        return false;
      }
    }
    return true;
  }

  #readField(reader: VarintReader): void {
    const tag = reader.bytes[reader.at++] as number;
    switch (tag) {
      case keyTag: {
        const length = reader.next();
        this.keyStart = reader.at;
        this.keyEnd = reader.skip(length);
        break;
      }
      case valueTag: {
        const length = reader.next();
        this.valueStart = reader.at;
        this.valueEnd = reader.skip(length);
        break;
      }
      case createTag:
        this.create = reader.next();
        break;
      case modTag:
        this.mod = reader.next();
        break;
      case versionTag:
        this.version = reader.next();
        break;
      default:
        this.lease = reader.nextLease();
    }
  }
}
