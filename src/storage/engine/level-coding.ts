// Checksums in the encoding of LevelDB's files.

import { crc32c } from "../../base/index.ts";

const maskDelta = 0xa282ead8;

/** Whether `masked` is the CRC-32C of `bytes`, in the form in which it is stored. */
export function hasChecksum(bytes: Uint8Array, masked: number): boolean {
  const rotated = (masked - maskDelta) >>> 0;
  return crc32c(bytes) === ((rotated >>> 17) | (rotated << 15)) >>> 0;
}
