// The images of key entries that a transaction has replaced, so that it can be undone. They are a
// stack: each image is followed by its length, which is 0 for a key that had no entry.

import { keyImageBytesMax, keyPayloadBytes } from "./key-entry.ts";
import { imageLength, type Page } from "./page.ts";
import { copyShort } from "./page-layout.ts";

/** They are kept in pieces: to copy those of a million deletions would take too long. */
const pieceBytes = 64 * 1024;

export class ReplacedImages {
  #piece: Uint8Array = new Uint8Array(pieceBytes);
  #end = 0;
  /** Pieces before that one, each as long as it is filled. */
  readonly #full: Uint8Array[] = [];

  /** Notes the image in a slot; below 0 for a key without an entry. */
  push(page: Page, slot: number): void {
    if (this.#end + keyImageBytesMax >= this.#piece.length) {
      this.#full.push(this.#piece.subarray(0, this.#end));
      this.#piece = new Uint8Array(pieceBytes);
      this.#end = 0;
    }
    const piece = this.#piece;
    const end = this.#end;
    let length = 0;
    if (slot >= 0) {
      const { bytes } = page;
      const at = page.imageAt(slot);
      length = imageLength(keyPayloadBytes, bytes[at] as number);
      copyShort(bytes, at, piece, end, length);
    }
    piece[end + length] = length;
    this.#end = end + length + 1;
  }

  /** The one that was noted last; undefined for a key that had no entry. */
  pop(): Uint8Array | undefined {
    if (this.#end === 0) {
      const full = this.#full.pop() as Uint8Array;
      this.#piece = new Uint8Array(full.buffer);
      this.#end = full.length;
    }
    const length = this.#piece[this.#end - 1] as number;
    this.#end -= length + 1;
    return length === 0 ? undefined : this.#piece.subarray(this.#end, this.#end + length);
  }

  clear(): void {
    this.#end = 0;
    if (this.#full.length > 0) {
      this.#full.length = 0;
    }
  }
}
