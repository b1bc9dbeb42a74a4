// Reads the 8 bytes of a deadline.

import { joinHalves, readU32 } from "../../../base/index.ts";

/**
 * Memcached clients could store times beyond 2^53 before release 0.2. These are read as the numbers
 * that were written, so that the row of such a deadline is found again.
 */
export function readDeadline(bytes: Uint8Array, at: number): number {
  return joinHalves(readU32(bytes, at), readU32(bytes, at + 4));
}
