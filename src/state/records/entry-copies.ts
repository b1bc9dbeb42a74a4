// Copies of entries, for whoever keeps one while its page may change. They share their buffers.

import { emptyBytes, putPart } from "../../base/index.ts";
import { endOf } from "./page.ts";

const chunkBytes = 16 * 1024;

export class EntryCopies {
  /** Holds the last copy. */
  bytes: Uint8Array = emptyBytes;
  #end = 0;

  /** Copies it up to `end`, and returns where the copy begins in `bytes`. */
  add(page: Uint8Array, entry: number, end: number = endOf(page, entry)): number {
    const length = end - entry;
    if (this.#end + length > this.bytes.length) {
      this.bytes = new Uint8Array(Math.max(chunkBytes, length));
      this.#end = 0;
    }
    putPart(this.bytes, this.#end, page, entry, length);
    this.#end += length;
    return this.#end - length;
  }

  /** Nobody needs the copies any more. */
  clear(): void {
    this.bytes = this.bytes.length > chunkBytes ? emptyBytes : this.bytes;
    this.#end = 0;
  }
}
