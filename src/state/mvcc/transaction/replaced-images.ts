// The undo log of a transaction: the images of the key entries that it has replaced. They are a
// stack: each image is followed by its length, which is 0 for a key that had no entry. For most
// deletions the first byte is enough, since their events tell the rest.

import { putPart } from "../../../base/index.ts";
import type { NewEvent } from "../history/history-block.ts";
import { keyImageBytesMax, keyPayloadBytes } from "../tree/key-entry.ts";
import { imageLength, type Page } from "../tree/page.ts";
import type { StoreState } from "../state.ts";

/** They are kept in pieces: to copy those of a million writes would take too long. */
const pieceBytes = 64 * 1024;

/** A deletion's event names what it changes in the entry, except for anchors and a number. */
export function areFlagsEnough({ deleted, level, before }: NewEvent): boolean {
  return deleted && level === 0 && before.number === 0;
}

/**
 * The image that an entry had before the event `sub` of the open transaction, from what was `noted`
 * of it. The entry was located at the slot, and is as that event left it.
 */
export function wholeImage(
  { keys, entry, head, history, revision }: StoreState,
  noted: Uint8Array,
  slot: number,
  sub: number,
): Uint8Array {
  if (noted.length > 1) {
    return noted;
  }
  history.seek(revision + 1, sub);
  head.read(history.block, history.index);
  entry.read(keys.page, slot);
  entry.lease = head.previousLease;
  const { depth, previousRevision, previousSub, previousSize } = head;
  entry.advance((depth - 1) >>> 0, 0, previousRevision, previousSub, previousSize);
  const image = new Uint8Array(imageLength(keyPayloadBytes, noted[0] as number));
  entry.write(image);
  image.set(noted);
  return image;
}

export class ReplacedImages {
  #piece: Uint8Array = new Uint8Array(pieceBytes);
  #end = 0;
  /** Pieces before that one, each as long as it is filled. */
  readonly #full: Uint8Array[] = [];

  /** Notes the image in a slot; below 0 for a key without an entry. */
  push(page: Page, slot: number, isFlagsOnly = false): void {
    if (isFlagsOnly) {
      this.pushFlags(page.bytes[page.imageAt(slot)] as number);
      return;
    }
    this.#reserve();
    const piece = this.#piece;
    const end = this.#end;
    let length = 0;
    if (slot >= 0) {
      const { bytes } = page;
      const at = page.imageAt(slot);
      length = imageLength(keyPayloadBytes, bytes[at] as number);
      putPart(piece, end, bytes, at, length);
    }
    piece[end + length] = length;
    this.#end = end + length + 1;
  }

  /** Notes the first byte of an image, where that is enough. */
  pushFlags(flags: number): void {
    this.#reserve();
    this.#piece[this.#end++] = flags;
    this.#piece[this.#end++] = 1;
  }

  #reserve(): void {
    if (this.#end + keyImageBytesMax >= this.#piece.length) {
      this.#full.push(this.#piece.subarray(0, this.#end));
      this.#piece = new Uint8Array(pieceBytes);
      this.#end = 0;
    }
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
