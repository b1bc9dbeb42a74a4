// Bytes that are written one after the other. An array for each element of a large value would cost
// several times as much.

import { putBytes } from "../../base/index.ts";
import { lengthBytes } from "./strings.ts";

/** A loop copies a few bytes faster than a call. */
const shortBytesMax = 48;

export class ByteWriter {
  #bytes = new Uint8Array(1024);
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
    const at = this.#extend(1);
    this.#bytes[at] = value;
  }

  bytes(source: Uint8Array, start = 0, end: number = source.length): void {
    const at = this.#extend(end - start);
    const target = this.#bytes;
    if (end - start > shortBytesMax) {
      putBytes(target, at, source.subarray(start, end));
      return;
    }
    for (let from = start; from < end; from++) {
      target[at + from - start] = source[from] as number;
    }
  }

  /** With its length. */
  readonly string = (source: Uint8Array, start: number, end: number): void => {
    this.bytes(lengthBytes(end - start));
    this.bytes(source, start, end);
  };

  /** Little endian, as is `signed`. */
  double(value: number): void {
    const at = this.#extend(8);
    this.#view.setFloat64(at, value, true);
  }

  /** Of 8 bytes. */
  signed(value: bigint): void {
    const at = this.#extend(8);
    this.#view.setBigInt64(at, value, true);
  }

  /** Returns where the room for so many bytes begins. */
  #extend(count: number): number {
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
