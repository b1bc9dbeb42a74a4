// Reads and writes fixed binary formats: big endian, with 8 bytes for counters and ids.

import {
  DecodeError,
  assert,
  emptyBytes,
  joinHalves,
  newBytes,
  readU32,
  writeU32,
  writeU64,
} from "../../base/index.ts";
import type { LogIndex, MemberId, Term } from "../../base/index.ts";

/** For ids. A view of each message would cost more than all that is written to it. */
const scratch = new DataView(new ArrayBuffer(8));

/** A copy of larger values would cost more, as garbage, than a part of their own in a write. */
const copiedBytesMax = 16 * 1024;

/** What `ByteSink.attach` needs of the buffer for a value. */
export function attachedSizeBytes({ length }: Uint8Array): number {
  return length > copiedBytesMax ? 0 : length;
}

/** Messages of these sizes share an allocation. Smaller ones would keep too much with them. */
const slicedBytesMin = 1024;
const slicedBytesMax = 32 * 1024;
const slabBytes = 4 * slicedBytesMax;
/** What is left of it. */
let slab = emptyBytes;

function newMessageBytes(length: number): Uint8Array {
  if (length <= slicedBytesMin || length > slicedBytesMax) {
    return newBytes(length);
  }
  const free = length <= slab.length ? slab : new Uint8Array(slabBytes);
  slab = free.subarray(length);
  return free.subarray(0, length);
}

/** Fills a buffer whose size is known beforehand. */
export class ByteSink {
  readonly #bytes: Uint8Array;
  #offset = 0;
  /** All before `#partOffset`, and the values that were not copied. */
  #parts: Uint8Array[] | undefined;
  #partOffset = 0;

  constructor(sizeBytes: number) {
    this.#bytes = newMessageBytes(sizeBytes);
  }

  u8(value: number): void {
    this.#bytes[this.#offset] = value;
    this.#offset += 1;
  }

  u32(value: number): void {
    writeU32(this.#bytes, this.#offset, value);
    this.#offset += 4;
  }

  counter(value: number): void {
    writeU64(this.#bytes, this.#offset, value);
    this.#offset += 8;
  }

  id(value: bigint): void {
    scratch.setBigUint64(0, value);
    this.u32(scratch.getUint32(0));
    this.u32(scratch.getUint32(4));
  }

  boolean(value: boolean): void {
    this.u8(value ? 1 : 0);
  }

  bytes(value: Uint8Array): void {
    this.#bytes.set(value, this.#offset);
    this.#offset += value.length;
  }

  /** As `bytes`, but a large value is not copied, and must not change. Needs `finishParts`. */
  attach(value: Uint8Array): void {
    if (value.length <= copiedBytesMax) {
      this.bytes(value);
      return;
    }
    this.#parts ??= [];
    this.#parts.push(this.#bytes.subarray(this.#partOffset, this.#offset), value);
    this.#partOffset = this.#offset;
  }

  finishParts(): Uint8Array[] {
    const bytes = this.finish();
    return this.#parts === undefined ? [bytes] : [...this.#parts, bytes.subarray(this.#partOffset)];
  }

  finish(): Uint8Array {
    assert(this.#offset === this.#bytes.length, "a message fills its buffer");
    return this.#bytes;
  }
}

/** Reads what a peer sent; a read past the end and a value out of range throw DecodeError. */
export class ByteCursor {
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  u8(): number {
    return this.#bytes[this.#take(1)] as number;
  }

  u32(): number {
    return readU32(this.#bytes, this.#take(4));
  }

  counter(): number {
    const at = this.#take(8);
    const high = readU32(this.#bytes, at);
    if (high > 0x1f_ffff) {
      throw new DecodeError("counter beyond 2^53 - 1");
    }
    return joinHalves(high, readU32(this.#bytes, at + 4));
  }

  index(): LogIndex {
    return this.counter() as LogIndex;
  }

  indexAfter(index: LogIndex, distance: number): LogIndex {
    if (index + distance > Number.MAX_SAFE_INTEGER) {
      throw new DecodeError("log index beyond 2^53 - 1");
    }
    return (index + distance) as LogIndex;
  }

  term(): Term {
    return this.counter() as Term;
  }

  memberId(): MemberId {
    scratch.setUint32(0, this.u32());
    scratch.setUint32(4, this.u32());
    return scratch.getBigUint64(0) as MemberId;
  }

  boolean(): boolean {
    const byte = this.u8();
    if (byte > 1) {
      throw new DecodeError(`not a boolean: ${byte}`);
    }
    return byte === 1;
  }

  /** A view of the next `length` bytes. */
  bytes(length: number): Uint8Array {
    const at = this.#take(length);
    return this.#bytes.subarray(at, at + length);
  }

  /** Nothing may be left. */
  end(): void {
    if (this.#offset !== this.#bytes.length) {
      throw new DecodeError(`${this.#bytes.length - this.#offset} bytes too many`);
    }
  }

  #take(length: number): number {
    const at = this.#offset;
    if (length > this.#bytes.length - at) {
      throw new DecodeError("cut off");
    }
    this.#offset = at + length;
    return at;
  }
}
