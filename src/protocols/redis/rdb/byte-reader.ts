// Reads bytes one after the other, and the numbers among them.

/** What was read is not what Redis writes. */
export class RdbFormatError extends Error {
  override name = "RdbFormatError";
}

/** Hears of what is about to be unpacked, and may throw to end that. */
export interface UnpackingMeter {
  /** Elements are unpacked and checked as they are walked, which is possible once. */
  readonly isLazy?: boolean;
  unpack(elements: number, bytes: number): void;
}

export class ByteReader {
  readonly meter: UnpackingMeter | undefined;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array, meter?: UnpackingMeter) {
    this.meter = meter;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get left(): number {
    return this.#bytes.length - this.#at;
  }

  /** What is not read yet, as a view. */
  get rest(): Uint8Array {
    return this.#bytes.subarray(this.#at);
  }

  /** The next bytes, as a view. Throws RdbFormatError when there are fewer. */
  bytes(length: number): Uint8Array {
    const from = this.#advance(length);
    return this.#bytes.subarray(from, from + length);
  }

  byte(): number {
    return this.#view.getUint8(this.#advance(1));
  }

  /** Little endian; exact up to 2^53. */
  unsigned(length: number): number {
    return this.bytes(length).reduceRight((value, byte) => value * 256 + byte, 0);
  }

  /** Of 1 to 8 bytes, little endian. */
  signed(length: number): bigint {
    const value = this.bytes(length).reduceRight((sum, byte) => sum * 256n + BigInt(byte), 0n);
    return BigInt.asIntN(8 * length, value);
  }

  double(): number {
    return this.#view.getFloat64(this.#advance(8), true);
  }

  #advance(length: number): number {
    if (length > this.left) {
      throw new RdbFormatError("it ends too early");
    }
    const from = this.#at;
    this.#at += length;
    return from;
  }
}
