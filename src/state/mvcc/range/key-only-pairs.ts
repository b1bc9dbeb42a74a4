// Encodes the pairs of a range without values, many in one array. An array for each would take most
// of the time of such a range.

import { emptyBytes, newOffHeapBytes, varintLength, writeVarint } from "../../../base/index.ts";
import { encodeKeyOnly, keyTag, pairFieldTag, pairLength } from "../history/key-value-codec.ts";
import { type PairNumbers, putPair } from "../history/key-value-codec.ts";
import type { Page } from "../tree/page.ts";

/** For all ranges, since one ends before the next begins. */
const scratch = new Uint8Array(16 * 1024);

export class KeyOnlyPairs {
  readonly #pieces: Uint8Array[];
  #usedBytes = 0;

  /** `pieces` has all pairs after `flush`. */
  constructor(pieces: Uint8Array[]) {
    this.#pieces = pieces;
  }

  /** Returns the size of its field. */
  add(page: Page, slot: number, pair: PairNumbers): number {
    const { create, mod, version, lease } = pair;
    const keyBytes = page.keyLengthAt(slot);
    const length = pairLength(keyBytes, create, mod, version, 0, lease);
    const fieldBytes = 1 + varintLength(length) + length;
    const isApart = keyBytes === 0 || fieldBytes > scratch.length;
    if (isApart || this.#usedBytes + fieldBytes > scratch.length) {
      this.flush();
    }
    if (isApart) {
      this.#pieces.push(encodeKeyOnly(page.keyAt(slot), pair).field);
      return fieldBytes;
    }
    scratch[this.#usedBytes] = pairFieldTag;
    const start = writeVarint(scratch, this.#usedBytes + 1, length);
    scratch[start] = keyTag;
    const keyStart = writeVarint(scratch, start + 1, keyBytes);
    page.copyKey(slot, scratch, keyStart);
    putPair(scratch, keyStart + keyBytes, emptyBytes, create, mod, version, emptyBytes, lease);
    this.#usedBytes += fieldBytes;
    return fieldBytes;
  }

  flush(): void {
    if (this.#usedBytes > 0) {
      const piece = newOffHeapBytes(this.#usedBytes);
      piece.set(scratch.subarray(0, this.#usedBytes));
      this.#pieces.push(piece);
      this.#usedBytes = 0;
    }
  }
}
