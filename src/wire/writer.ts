// Protobuf encoding from the last field to the first. When a length prefix is written, its message
// is already complete, so nothing is measured in advance or moved.
//
// Between `begin` and `finish` fields are written in descending order. `finish` returns a view of
// the buffer that is never written again. The view keeps its buffer alive (at most 64 KiB, or about
// twice the message), so copy small pieces that are kept for long.
//
// Messages are often wrapped: a request in the call of an operation, and that in a command for the
// log. The message that was finished last is not copied when the next one ends with it.

import { emptyBytes, varintLength, writeVarint } from "../base/index.ts";

const slabBytes = 64 * 1024;
/** In front of a large message or field, for small fields and for what wraps it. */
const headroomBytes = 1024;
const shortTextLengthMax = 32;
const encoder = new TextEncoder();
const scratch = new DataView(new ArrayBuffer(8));

export class Writer {
  #slab: Uint8Array = emptyBytes;
  /** First written byte of the slab. */
  #position = 0;
  /** One past the last byte of the message under way. */
  #end = 0;
  /** Where the message begins that was finished last. */
  #last = 0;
  /** Finished, in buffers of their own, and with nothing in front of them yet. */
  readonly #largeMessages = new WeakSet<Uint8Array>();

  /** Makes room for a message of about so many bytes, which is begun next. */
  expect(length: number): void {
    if (length > this.#position) {
      this.begin();
      this.#replace(Math.max(length + headroomBytes, slabBytes));
    }
  }

  /** Starts a message; one that was begun and not finished is forgotten. */
  begin(): void {
    this.#end = this.#position;
  }

  finish(): Uint8Array {
    const message =
      this.#position === this.#end ? emptyBytes : this.#slab.subarray(this.#position, this.#end);
    this.#last = this.#position;
    if (this.#slab.length > slabBytes) {
      // Small messages begin a new slab, and do not keep this one.
      this.#largeMessages.add(message);
      this.#slab = emptyBytes;
      this.#position = 0;
      this.#last = 0;
    }
    this.#end = this.#position;
    return message;
  }

  /** Bytes written since `begin`; the difference of two marks is the length of what lies between. */
  mark(): number {
    return this.#end - this.#position;
  }

  /** Moves down by `length` bytes and returns where they start. */
  #reserve(length: number): number {
    if (length > this.#position) {
      this.#grow(length);
    }
    this.#position -= length;
    return this.#position;
  }

  #byte(value: number): void {
    // Reserving may replace the slab, so it must come before the slab is looked at.
    const at = this.#reserve(1);
    this.#slab[at] = value;
  }

  #grow(length: number): void {
    this.#replace(Math.max(2 * this.mark() + length + headroomBytes, slabBytes));
  }

  /** Goes on in a new slab. */
  #replace(length: number): void {
    const written = this.#end - this.#position;
    const slab = new Uint8Array(length);
    slab.set(this.#slab.subarray(this.#position, this.#end), slab.length - written);
    this.#slab = slab;
    this.#end = slab.length;
    this.#position = slab.length - written;
  }

  /** A field's tag, or any number below 2^14 (hot path of tags and short lengths). */
  tag(tag: number): void {
    if (tag < 0x80) {
      this.#byte(tag);
    } else {
      this.uint64(tag);
    }
  }

  /** The length of everything since `mark` was taken. */
  lengthSince(mark: number): void {
    this.uint64(this.mark() - mark);
  }

  /**
   * A whole number, 0 to 2^53 - 1 (uint32, uint64 counters, lengths). A larger one is written as
   * the largest: readers would refuse it, and in the log that stops every member.
   */
  uint64(value: number): void {
    if (value < 0x80) {
      this.#byte(value);
      return;
    }
    if (value < 0x8000_0000) {
      const at = this.#reserve(varintLength(value));
      writeVarint(this.#slab, at, value);
      return;
    }
    const bounded = Number.isFinite(value) ? Math.min(value, Number.MAX_SAFE_INTEGER) : value;
    this.#varint64(bounded >>> 0, Math.floor(bounded / 0x1_0000_0000) >>> 0);
  }

  /** int32, enums and int64 counters: a safe integer; a negative one takes ten bytes. */
  int64(value: number): void {
    if (value >= 0) {
      this.uint64(value);
    } else {
      this.#varint64(value >>> 0, Math.floor(value / 0x1_0000_0000) >>> 0);
    }
  }

  /** A 64-bit identity, signed or not. */
  big64(value: bigint): void {
    scratch.setBigUint64(0, value, true);
    this.#varint64(scratch.getUint32(0, true), scratch.getUint32(4, true));
  }

  #varint64(low: number, high: number): void {
    let size = 1;
    if (high === 0) {
      size = low < 0x80 ? 1 : low < 0x4000 ? 2 : low < 0x20_0000 ? 3 : low < 0x1000_0000 ? 4 : 5;
    } else {
      size = high < 0x8 ? 5 : high < 0x400 ? 6 : high < 0x2_0000 ? 7 : high < 0x100_0000 ? 8 : 9;
      size = high >= 0x8000_0000 ? 10 : size;
    }
    let at = this.#reserve(size);
    const last = at + size - 1;
    const slab = this.#slab;
    let lowRest = low;
    let highRest = high;
    while (at < last) {
      slab[at++] = (lowRest & 0x7f) | 0x80;
      lowRest = ((lowRest >>> 7) | (highRest << 25)) >>> 0;
      highRest >>>= 7;
    }
    slab[at] = lowRest;
  }

  fixed64(value: bigint): void {
    scratch.setBigUint64(0, value, true);
    const at = this.#reserve(8);
    for (let i = 0; i < 8; i++) {
      this.#slab[at + i] = scratch.getUint8(i);
    }
  }

  bool(value: boolean): void {
    this.#byte(value ? 1 : 0);
  }

  /** Bytes as they are, without a length. */
  raw(bytes: Uint8Array): void {
    if (this.#end === this.#position && this.#isLast(bytes)) {
      this.#position = this.#last;
      this.#end = this.#last + bytes.length;
      return;
    }
    if (bytes.length > this.#position && this.mark() === 0 && this.#largeMessages.delete(bytes)) {
      this.#slab = new Uint8Array(bytes.buffer);
      this.#position = bytes.byteOffset;
      this.#end = bytes.byteOffset + bytes.length;
      this.#last = 0;
      return;
    }
    const at = this.#reserve(bytes.length);
    this.#slab.set(bytes, at);
  }

  /** Whether these are the message that was finished last. */
  #isLast(bytes: Uint8Array): boolean {
    // V8 makes an object for the buffer of a short array when it is asked for.
    return this.#last > 0 && bytes.byteOffset === this.#last && bytes.buffer === this.#slab.buffer;
  }

  /** Length and bytes. */
  bytes(bytes: Uint8Array): void {
    this.raw(bytes);
    this.uint64(bytes.length);
  }

  /** Length and text as UTF-8; a lone surrogate becomes U+FFFD. */
  string(text: string): void {
    if (text.length > shortTextLengthMax || !this.#ascii(text)) {
      this.bytes(encoder.encode(text));
    }
  }

  /** The same for short names, without a buffer for each. False for text that is not ASCII. */
  #ascii(text: string): boolean {
    const { length } = text;
    const at = this.#reserve(length);
    const slab = this.#slab;
    for (let i = 0; i < length; i++) {
      const unit = text.charCodeAt(i);
      if (unit >= 0x80) {
        this.#position += length;
        return false;
      }
      slab[at + i] = unit;
    }
    this.uint64(length);
    return true;
  }
}

/** The writer that every `encode` of this process uses: encoding never waits or calls back. */
export const sharedWriter = new Writer();
