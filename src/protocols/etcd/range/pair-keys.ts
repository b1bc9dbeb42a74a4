// Extracts the keys of stored pairs, from which a range continues, and their numbers.

import { Reader } from "../../../wire/index.ts";

const keyTag = 0x0a;
const createTag = 0x10;
const modTag = 0x18;
const versionTag = 0x20;

/** The key of an encoded KeyValue. */
export function keyOf(message: Uint8Array): Uint8Array {
  const reader = new Reader(message);
  while (reader.offset < reader.limit) {
    const tag = reader.tag();
    if (tag === keyTag) {
      return reader.bytes();
    }
    reader.skip(tag);
  }
  throw new TypeError("a stored pair without a key");
}

/** The KeyValue in its field (tag, length, KeyValue). */
export function messageOfPair(field: Uint8Array): Uint8Array {
  const reader = new Reader(field);
  reader.tag();
  return reader.bytes();
}

/** How many pairs lie in `fields`, one after the other, and where the last one begins. */
export function countPairs(fields: Uint8Array): { readonly count: number; readonly last: number } {
  const reader = new Reader(fields);
  let count = 0;
  let last = 0;
  while (reader.offset < fields.length) {
    last = reader.offset;
    reader.skip(reader.tag());
    count++;
  }
  return { count, last };
}

/** Walks over pairs that lie one after the other, without an object for each. */
export class PairCursor {
  readonly #fields: Uint8Array;
  readonly #reader: Reader;
  #start = 0;
  createRevision = 0;
  modRevision = 0;
  version = 0;

  constructor(fields: Uint8Array) {
    this.#fields = fields;
    this.#reader = new Reader(fields);
  }

  get field(): Uint8Array {
    return this.#fields.subarray(this.#start, this.#reader.offset);
  }

  /** False at the end, where it stays at the last pair. */
  next(): boolean {
    const reader = this.#reader;
    if (reader.offset === reader.limit) {
      return false;
    }
    this.#start = reader.offset;
    reader.tag();
    const outer = reader.enter();
    // A pair that exists has all three.
    while (reader.offset < reader.limit) {
      const tag = reader.tag();
      if (tag === createTag) {
        this.createRevision = reader.int64();
      } else if (tag === modTag) {
        this.modRevision = reader.int64();
      } else if (tag === versionTag) {
        this.version = reader.int64();
      } else {
        reader.skip(tag);
      }
    }
    reader.leave(outer);
    return true;
  }
}
