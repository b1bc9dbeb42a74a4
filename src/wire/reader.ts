// Protobuf decoding. It throws nothing but DecodeError, whatever the bytes.
//
// - `bytes()` returns views into the input, never copies.
// - Ids of 64 bits are bigint.
// - uint64 counters are numbers; a value beyond 2^53 - 1 is an error.
// - int64 counters are numbers, clamped to +-(2^53 - 1). Clients may send any int64 as a TTL or a
//   limit, and no real counter is that large, so comparisons give the same result.
// - Unknown fields are skipped. A known field with the wrong wire type is an error.
// - Errors have the texts of Go's generated code, since clients may show them.

import { DecodeError, emptyBytes, joinHalves, txnOpsDefault } from "../base/index.ts";

/**
 * Nesting of messages; beyond it is an error, so that hostile input cannot exhaust the stack. A txn
 * in a txn is two levels, and as many are allowed as a txn may have operations.
 */
export const messageDepthMax = 2 * txnOpsDefault + 8;

const utf8Decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const scratch = new DataView(new ArrayBuffer(8));

/** Text shorter than this is decoded byte by byte while it is ASCII, which is faster. */
const shortTextBytesMax = 48;

/** What a message has, for telling an unknown field from a known one that is sent wrongly. */
export interface KnownFields {
  readonly message: string;
  /** By number, as Go names them. */
  readonly names: Readonly<Record<number, string>>;
}

const unexpectedEnd = "unexpected EOF";
const overflow = "proto: integer overflow";

function fail(what: string): never {
  throw new DecodeError(what);
}

export class Reader {
  private source: Uint8Array;
  offset = 0;
  /** End of the message being read; no read passes it. */
  limit: number;
  #depth = 0;
  /** Halves of the varint that `varint64` read last; signed, so that V8 keeps them as integers. */
  #low = 0;
  #high = 0;

  constructor(source: Uint8Array) {
    this.source = source;
    this.limit = source.length;
  }

  /** Turns to other bytes, whatever became of those before. */
  begin(source: Uint8Array): this {
    this.source = source;
    this.offset = 0;
    this.limit = source.length;
    this.#depth = 0;
    return this;
  }

  /** Reads the length of an embedded message and narrows to it; give the result to `leave`. */
  enter(): number {
    const length = this.length();
    const outer = this.limit;
    if (++this.#depth > messageDepthMax) {
      fail("proto: messages nested too deeply");
    }
    this.limit = this.offset + length;
    return outer;
  }

  leave(outer: number): void {
    this.#depth--;
    this.limit = outer;
  }

  /** A field's tag: number << 3 | wire type. */
  tag(): number {
    return this.varint32();
  }

  /** Skips a field that is not in `known`. Throws for one that is: its wire type is another. */
  unknown(tag: number, known: KnownFields): void {
    const number = tag >>> 3;
    const wireType = tag & 7;
    if (wireType === 4) {
      fail(`proto: ${known.message}: wiretype end group for non-group`);
    }
    if (number === 0) {
      fail(`proto: ${known.message}: illegal tag 0 (wire type ${wireType})`);
    }
    const name = known.names[number];
    if (name !== undefined) {
      fail(`proto: wrong wireType = ${wireType} for field ${name}`);
    }
    this.skip(tag);
  }

  /** Skips the value of a field, whatever it is. */
  skip(tag: number): void {
    let groups = 0;
    for (let wireType = tag & 7; ; wireType = this.tag() & 7) {
      switch (wireType) {
        case 0:
          this.varint64();
          break;
        case 1:
          this.#advance(8);
          break;
        case 2:
          this.#advance(this.length());
          break;
        case 3:
          groups++;
          break;
        case 4:
          if (groups === 0) {
            fail("proto: unexpected end of group");
          }
          groups--;
          break;
        case 5:
          this.#advance(4);
          break;
        default:
          fail(`proto: illegal wireType ${wireType}`);
      }
      if (groups === 0) {
        return;
      }
    }
  }

  #advance(length: number): void {
    if (length > this.limit - this.offset) {
      fail(unexpectedEnd);
    }
    this.offset += length;
  }

  /** A length prefix, checked against what is left. */
  length(): number {
    const length = this.varint32();
    if (length > this.limit - this.offset) {
      fail(unexpectedEnd);
    }
    return length;
  }

  /** A varint that must fit 32 bits unsigned (tags and lengths). */
  private varint32(): number {
    if (this.offset < this.limit) {
      const first = this.source[this.offset]!;
      if (first < 0x80) {
        this.offset++;
        return first;
      }
    }
    this.varint64();
    if (this.#high !== 0) {
      fail(overflow);
    }
    return this.#low >>> 0;
  }

  /** Reads up to 10 bytes into the two halves. */
  private varint64(): void {
    const source = this.source;
    const limit = this.limit;
    let offset = this.offset;
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (offset >= limit) {
        fail(unexpectedEnd);
      }
      const byte = source[offset++]!;
      const bits = byte & 0x7f;
      if (shift < 28) {
        low |= bits << shift;
      } else if (shift === 28) {
        low |= bits << 28;
        high = bits >>> 4;
      } else if (shift < 63) {
        high |= bits << (shift - 32);
      } else if (byte > 1) {
        fail(overflow);
      } else {
        high |= bits << 31;
      }
      if (byte < 0x80) {
        this.offset = offset;
        this.#low = low;
        this.#high = high;
        return;
      }
    }
    fail(overflow);
  }

  bool(): boolean {
    this.varint64();
    return (this.#low | this.#high) !== 0;
  }

  /** int32 and enums: 64 bits on the wire, cut to the lower 32. */
  int32(): number {
    this.varint64();
    return this.#low;
  }

  uint32(): number {
    this.varint64();
    return this.#low >>> 0;
  }

  /** An int64 counter, clamped to the safe range. */
  int64(): number {
    if (this.offset < this.limit) {
      const first = this.source[this.offset]!;
      if (first < 0x80) {
        this.offset++;
        return first;
      }
    }
    this.varint64();
    const value = joinHalves(this.#high, this.#low >>> 0);
    if (value > Number.MAX_SAFE_INTEGER) {
      return Number.MAX_SAFE_INTEGER;
    }
    return value < -Number.MAX_SAFE_INTEGER ? -Number.MAX_SAFE_INTEGER : value;
  }

  /** A uint64 counter; beyond 2^53 - 1 is an error. */
  uint64(): number {
    this.varint64();
    if (this.#high >>> 0 > 0x1f_ffff) {
      fail("proto: counter beyond 2^53 - 1");
    }
    return joinHalves(this.#high, this.#low >>> 0);
  }

  int64Big(): bigint {
    this.varint64();
    scratch.setUint32(0, this.#low, true);
    scratch.setUint32(4, this.#high, true);
    return scratch.getBigInt64(0, true);
  }

  uint64Big(): bigint {
    this.varint64();
    scratch.setUint32(0, this.#low, true);
    scratch.setUint32(4, this.#high, true);
    return scratch.getBigUint64(0, true);
  }

  fixed64Big(): bigint {
    const at = this.offset;
    this.#advance(8);
    for (let i = 0; i < 8; i++) {
      scratch.setUint8(i, this.source[at + i]!);
    }
    return scratch.getBigUint64(0, true);
  }

  /** A view into the input. */
  bytes(): Uint8Array {
    const length = this.length();
    if (length === 0) {
      return emptyBytes;
    }
    const start = this.offset;
    this.offset = start + length;
    return this.source.subarray(start, start + length);
  }

  /** Text; malformed UTF-8 is an error, as proto3 demands. */
  string(): string {
    const length = this.length();
    const start = this.offset;
    const end = start + length;
    this.offset = end;
    if (length <= shortTextBytesMax) {
      let text = "";
      let i = start;
      while (i < end) {
        const byte = this.source[i]!;
        if (byte >= 0x80) {
          break;
        }
        text += String.fromCharCode(byte);
        i++;
      }
      if (i === end) {
        return text;
      }
    }
    try {
      return utf8Decoder.decode(this.source.subarray(start, end));
    } catch {
      return fail("string field contains invalid UTF-8");
    }
  }
}

/** The reader that every `decode` of this process uses: decoding never waits or calls back. */
export const sharedReader = new Reader(emptyBytes);
