// A long string stored in chunks, so that APPEND, SETRANGE and SETBIT cost only what they change.
// It is sparse: bytes that were never written are zero, and take no space.
//
// A chunk is an element of a large collection, under its number (4 bytes). The collection's counter
// is the length of the string. What a stored chunk lacks at its end is zero.

import { readU32, writeU32 } from "../../../base/index.ts";
import type { Collection, CollectionState } from "../collections/collection.ts";
import { TooMuchWork, type Work } from "../work.ts";

export const stringChunkBytes = 2048;
/**
 * More is never put together: that would keep a member busy for seconds, and fill its memory.
 * @limit redis: Length of a string that is read as a whole. `GET` and `DUMP` fail; use `GETRANGE`.
 */
export const joinedBytesMax: number = 64 * 1024 * 1024;
/** Changed chunks that wait to be stored. */
const changedMax = 64;
/** To look for the chunks of a range, also where it has none. */
const stepsPerSearch = 300;

export interface StringPart {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** Whether so many bytes of a string can be used only part by part. */
export function isHuge(lengthBytes: number, work: Work): boolean {
  return lengthBytes > joinedBytesMax && work.isOfRedis;
}

export class LongString implements CollectionState {
  readonly #chunks: Collection;
  readonly #work: Work;
  /** By number. Each is as long as a chunk may be. */
  readonly #changed = new Map<number, Uint8Array>();

  constructor(chunks: Collection, work: Work) {
    this.#work = work;
    this.#chunks = chunks;
  }

  get length(): number {
    return this.#chunks.counter;
  }

  /** At most. */
  get chunkCount(): number {
    return this.#chunks.size + this.#changed.size;
  }

  /** At most so many bytes are in chunks. */
  get storedBytes(): number {
    return Math.min(this.length, this.chunkCount * stringChunkBytes);
  }

  /** The bytes from `start` up to `end`, which is not beyond the length. */
  read(start: number, end: number): Uint8Array {
    this.#checkRead(end - start);
    this.#work.read(0, end - start);
    const bytes = new Uint8Array(end - start);
    const put = (number: number, chunk: Uint8Array): void => {
      const at = number * stringChunkBytes - start;
      const part = chunk.subarray(Math.max(0, -at), Math.max(0, bytes.length - at));
      bytes.set(part, Math.max(0, at));
    };
    const first = Math.floor(start / stringChunkBytes);
    const last = Math.floor((end - 1) / stringChunkBytes);
    if (first === last) {
      put(first, this.#changed.get(first) ?? this.#stored(first));
      return bytes;
    }
    for (const { key, value } of this.#chunks.walk(keyOf(first), keyOf(last + 1))) {
      put(readU32(key, 0), value);
    }
    this.#changed.forEach((chunk, number) => {
      if (number >= first && number <= last) {
        put(number, chunk);
      }
    });
    return bytes;
  }

  /** What chunks have from `start` up to `end`, in order. All else is zero. */
  *writtenParts(start: number, end: number): Generator<StringPart, void, undefined> {
    this.#work.spend(stepsPerSearch);
    this.store();
    const [first, next] = [Math.floor(start / stringChunkBytes), Math.ceil(end / stringChunkBytes)];
    if (isHuge(end - start, this.#work)) {
      this.#checkRead(this.#chunks.count(keyOf(first), keyOf(next)) * stringChunkBytes);
    }
    for (const { key, value } of this.#chunks.walk(keyOf(first), keyOf(next))) {
      const at = readU32(key, 0) * stringChunkBytes;
      const offset = Math.max(at, start);
      const bytes = value.subarray(offset - at, end - at);
      if (bytes.length > 0) {
        yield { offset, bytes };
      }
    }
  }

  /** Before anything is loaded. */
  #checkRead(sizeBytes: number): void {
    if (isHuge(sizeBytes, this.#work)) {
      throw new TooMuchWork("too much of a string is read at once");
    }
  }

  /** Writes `part` at an offset, which may be beyond the end. */
  write(offset: number, part: Uint8Array): void {
    const end = offset + part.length;
    this.#chunks.counter = Math.max(this.length, end);
    this.#chunks.isChanged = true;
    this.#chunks.state = this;
    for (let from = offset; from < end;) {
      const number = Math.floor(from / stringChunkBytes);
      const start = number * stringChunkBytes;
      const to = Math.min(end, start + stringChunkBytes);
      this.#changedChunk(number).set(part.subarray(from - offset, to - offset), from - start);
      from = to;
    }
  }

  store(): void {
    this.#changed.forEach((chunk, number) => {
      const left = this.length - number * stringChunkBytes;
      this.#chunks.set(keyOf(number), left < stringChunkBytes ? chunk.subarray(0, left) : chunk);
    });
    this.#changed.clear();
  }

  #stored(number: number): Uint8Array {
    return this.#chunks.get(keyOf(number)) ?? new Uint8Array();
  }

  #changedChunk(number: number): Uint8Array {
    let chunk = this.#changed.get(number);
    if (chunk === undefined) {
      if (this.#changed.size === changedMax) {
        this.store();
      }
      this.#work.read(0, stringChunkBytes);
      chunk = new Uint8Array(stringChunkBytes);
      chunk.set(this.#stored(number));
      this.#changed.set(number, chunk);
    }
    return chunk;
  }
}

function keyOf(number: number): Uint8Array {
  const key = new Uint8Array(4);
  writeU32(key, 0, number);
  return key;
}
