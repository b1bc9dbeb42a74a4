// A bounds-checked cursor over bytes, for binary formats. Protobuf has a reader of its own, which
// nests limits and words its errors as Go does (wire/reader.ts).

import { joinHalves, ReadError, readU32 } from "./bytes.ts";
import { readVarint } from "./varint.ts";

/** A view of each input would cost more than most of them take to read. */
const scratch = new DataView(new ArrayBuffer(8));

export class ByteReader {
  /** The position of the next byte. */
  at = 0;
  readonly #bytes: Uint8Array;
  readonly #Failure: new (
    message: string,
  ) => Error;

  /** Input that ends too early, or is out of range, throws a `Failure`. */
  constructor(bytes: Uint8Array, Failure: new (message: string) => Error = ReadError) {
    this.#bytes = bytes;
    this.#Failure = Failure;
  }

  /** How many bytes are not read yet. */
  get left(): number {
    return this.#bytes.length - this.at;
  }

  /** Those, as a view. */
  get rest(): Uint8Array {
    return this.#bytes.subarray(this.at);
  }

  /** Returns where the skipped bytes begin. */
  skip(length: number): number {
    const from = this.at;
    if (length > this.#bytes.length - from) {
      throw new this.#Failure("it ends too early");
    }
    this.at = from + length;
    return from;
  }

  /** A view. */
  bytes(length: number): Uint8Array {
    const from = this.skip(length);
    return this.#bytes.subarray(from, from + length);
  }

  byte(): number {
    return this.#bytes[this.skip(1)] as number;
  }

  /** Big endian. */
  u32(): number {
    return readU32(this.#bytes, this.skip(4));
  }

  /** Big endian, and a safe integer. */
  u64(): number {
    const from = this.skip(8);
    const high = readU32(this.#bytes, from);
    if (high > 0x1f_ffff) {
      throw new this.#Failure("counter beyond 2^53 - 1");
    }
    return joinHalves(high, readU32(this.#bytes, from + 4));
  }

  /** Big endian. */
  bigU64(): bigint {
    scratch.setUint32(0, this.u32());
    scratch.setUint32(4, this.u32());
    return scratch.getBigUint64(0);
  }

  /** Little endian; exact up to 2^53. */
  unsigned(length: number): number {
    const from = this.skip(length);
    let value = 0;
    for (let at = from + length - 1; at >= from; at--) {
      value = value * 256 + (this.#bytes[at] as number);
    }
    return value;
  }

  /** Of 1 to 8 bytes, little endian. */
  signed(length: number): bigint {
    const value = this.bytes(length).reduceRight((sum, byte) => sum * 256n + BigInt(byte), 0n);
    return BigInt.asIntN(8 * length, value);
  }

  /** Little endian. */
  double(): number {
    scratch.setUint32(0, this.u32());
    scratch.setUint32(4, this.u32());
    return scratch.getFloat64(0, true);
  }

  /** As varint.ts has them; exact up to 2^53. */
  varint(): number {
    const from = this.at;
    while (this.byte() >= 0x80) {
      // Its end is found first, since other writers may pad it.
    }
    return readVarint(this.#bytes, from);
  }

  /** Throws unless all was read. */
  end(): void {
    if (this.left !== 0) {
      throw new this.#Failure(`${this.left} bytes too many`);
    }
  }
}
