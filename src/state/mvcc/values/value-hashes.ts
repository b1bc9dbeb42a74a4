// A 16-bit hash of each value of one page, by which a search skips the page without reading history
// (search.ts). A change of the page discards them, and they are not stored.

import { hashOfPart } from "../numbers.ts";

/** What they cost besides their bytes, roughly. */
const overheadBytes = 250;

export function shortHashOf(bytes: Uint8Array, start: number, end: number): number {
  return hashOfPart(bytes, start, end) & 0xffff;
}

export class ValueHashes {
  readonly #hashes: Uint16Array;
  #count = 0;
  valueBytes = 0;
  /** The newest change in the page, deletions included. They hold for no earlier revision. */
  readonly newest: number;

  constructor(count: number, newest: number) {
    this.#hashes = new Uint16Array(count);
    this.newest = newest;
  }

  get costBytes(): number {
    return this.#hashes.byteLength + overheadBytes;
  }

  get isComplete(): boolean {
    return this.#count === this.#hashes.length;
  }

  add(bytes: Uint8Array, start: number, end: number): void {
    this.#hashes[this.#count++] = shortHashOf(bytes, start, end);
    this.valueBytes += end - start;
  }

  includes(shortHash: number): boolean {
    return this.#hashes.includes(shortHash);
  }
}
