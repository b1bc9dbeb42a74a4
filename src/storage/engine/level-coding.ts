// Checksums and varints in the encoding of LevelDB's files.

import { crc32c } from "../../base/index.ts";

const maskDelta = 0xa282ead8;

/** Whether `masked` is the CRC-32C of `bytes`, in the form in which it is stored. */
export function hasChecksum(bytes: Uint8Array, masked: number): boolean {
  const rotated = (masked - maskDelta) >>> 0;
  return crc32c(bytes) === ((rotated >>> 17) | (rotated << 15)) >>> 0;
}

/** Reads varints; past the end they are 0. */
export class Varints {
  readonly #bytes: Uint8Array;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  next(): number {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.#bytes[this.at++] ?? 0;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) {
        return value;
      }
    }
  }
}
