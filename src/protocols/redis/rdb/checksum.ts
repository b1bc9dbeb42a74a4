// The CRC of 64 bits with which Redis protects what it writes ("Jones": reflected, starts at 0).
//
// Numbers of 64 bits are slow, so each is held in two halves.

import { writeU32 } from "../../../base/index.ts";

/** The polynomial with its bits reversed. */
const polynomialHigh = 0x95ac9329;
const polynomialLow = 0xac4bc9b5;

/** Slicing by four: the table at 256 * n is for a byte that is followed by n others. */
const highOf = new Int32Array(4 * 256);
const lowOf = new Int32Array(4 * 256);

for (let byte = 0; byte < 256; byte++) {
  let high = 0;
  let low = byte;
  for (let bit = 0; bit < 8; bit++) {
    const isOdd = (low & 1) === 1;
    low = (low >>> 1) | (high << 31);
    high >>>= 1;
    if (isOdd) {
      low ^= polynomialLow;
      high ^= polynomialHigh;
    }
  }
  highOf[byte] = high;
  lowOf[byte] = low;
}

for (let at = 256; at < lowOf.length; at++) {
  const high = highOf[at - 256] as number;
  const low = lowOf[at - 256] as number;
  lowOf[at] = ((low >>> 8) | (high << 24)) ^ (lowOf[low & 0xff] as number);
  highOf[at] = (high >>> 8) ^ (highOf[low & 0xff] as number);
}

/** What the tables have for the four bytes of `word`, together. */
function entriesOf(table: Int32Array, word: number): number {
  return (
    (table[768 + (word & 0xff)] as number) ^
    (table[512 + ((word >>> 8) & 0xff)] as number) ^
    (table[256 + ((word >>> 16) & 0xff)] as number) ^
    (table[word >>> 24] as number)
  );
}

/** Of bytes that come in pieces. */
export class Checksum {
  #high = 0;
  #low = 0;

  update(bytes: Uint8Array): void {
    let high = this.#high;
    let low = this.#low;
    let at = 0;
    for (; at + 4 <= bytes.length; at += 4) {
      const word =
        low ^
        (bytes[at] as number) ^
        ((bytes[at + 1] as number) << 8) ^
        ((bytes[at + 2] as number) << 16) ^
        ((bytes[at + 3] as number) << 24);
      low = high ^ entriesOf(lowOf, word);
      high = entriesOf(highOf, word);
    }
    for (; at < bytes.length; at++) {
      const index = (low ^ (bytes[at] as number)) & 0xff;
      low = ((low >>> 8) | (high << 24)) ^ (lowOf[index] as number);
      high = (high >>> 8) ^ (highOf[index] as number);
    }
    this.#high = high;
    this.#low = low;
  }

  /** 8 bytes, little endian. */
  get bytes(): Uint8Array {
    const checksum = new Uint8Array(8);
    writeU32(checksum, 0, this.#high);
    writeU32(checksum, 4, this.#low);
    return checksum.reverse();
  }
}

/** 8 bytes, little endian. */
export function checksumOf(bytes: Uint8Array): Uint8Array {
  const checksum = new Checksum();
  checksum.update(bytes);
  return checksum.bytes;
}
