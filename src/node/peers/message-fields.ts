// Reads and writes the fields of messages between members: big endian, with 8 bytes for counters
// and ids.

import {
  assert,
  ByteReader,
  DecodeError,
  emptyBytes,
  newBytes,
  writeU32,
  writeU64,
} from "../../base/index.ts";
import type { LogIndex, MemberId, Term } from "../../base/index.ts";

/** For ids. A view of each message would cost more than all that is written to it. */
const scratch = new DataView(new ArrayBuffer(8));

/** A copy of larger values would cost more, as garbage, than a part of their own in a write. */
const copiedBytesMax = 16 * 1024;

/** What `MessageWriter.attach` needs of the buffer for a value. */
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

/** Unlike ByteWriter it fills a buffer of a known size, and does not copy large values. */
export class MessageWriter {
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
export class MessageReader extends ByteReader {
  constructor(bytes: Uint8Array) {
    super(bytes, DecodeError);
  }

  index(): LogIndex {
    return this.u64() as LogIndex;
  }

  indexAfter(index: LogIndex, distance: number): LogIndex {
    if (index + distance > Number.MAX_SAFE_INTEGER) {
      throw new DecodeError("log index beyond 2^53 - 1");
    }
    return (index + distance) as LogIndex;
  }

  term(): Term {
    return this.u64() as Term;
  }

  memberId(): MemberId {
    return this.bigU64() as MemberId;
  }

  boolean(): boolean {
    const byte = this.byte();
    if (byte > 1) {
      throw new DecodeError(`not a boolean: ${byte}`);
    }
    return byte === 1;
  }
}
