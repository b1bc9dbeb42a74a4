// A growing buffer that is written from the front. Protobuf is written from the back
// (wire/writer.ts), and Raft's messages into buffers of their exact size, without copying entries.

import { putPart } from "./bytes.ts";

export class ByteWriter {
  #bytes = new Uint8Array(256);
  #view = new DataView(this.#bytes.buffer);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Good until the next write. */
  get written(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  byte(value: number): void {
    const at = this.extend(1);
    this.#bytes[at] = value;
  }

  bytes(source: Uint8Array, start = 0, end: number = source.length): void {
    const at = this.extend(end - start);
    putPart(this.#bytes, at, source, start, end - start);
  }

  /** Text of ASCII characters. */
  ascii(value: string): void {
    const at = this.extend(value.length);
    for (let i = 0; i < value.length; i++) {
      this.#bytes[at + i] = value.charCodeAt(i);
    }
  }

  /** The lower `size` bytes of an integer. */
  integer(value: number | bigint, size: number, isLittleEndian: boolean): void {
    const at = this.extend(size);
    let rest = BigInt.asUintN(64, BigInt(value));
    for (let i = 0; i < size; i++) {
      this.#bytes[isLittleEndian ? at + i : at + size - 1 - i] = Number(rest & 0xffn);
      rest >>= 8n;
    }
  }

  /** Of 8 bytes, little endian. */
  signed(value: bigint): void {
    const at = this.extend(8);
    this.#view.setBigInt64(at, value, true);
  }

  float(value: number, size: 4 | 8, isLittleEndian: boolean): void {
    const at = this.extend(size);
    if (size === 4) {
      this.#view.setFloat32(at, value, isLittleEndian);
    } else {
      this.#view.setFloat64(at, value, isLittleEndian);
    }
  }

  /** Reserves so many bytes, and returns their offset. */
  protected extend(count: number): number {
    const at = this.#length;
    this.#length += count;
    if (this.#length > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(this.#length, 2 * this.#bytes.length));
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#view = new DataView(larger.buffer);
    }
    return at;
  }
}
