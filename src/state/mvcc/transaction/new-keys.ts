// Buffers the keys that a transaction writes under a fresh prefix, such as the elements of a new
// collection. A hash tells whether one was written already, so the index need not be searched. When
// somebody wants more than single keys, or the transaction ends, all of them enter the index in
// order, whole pages at a time.
//
// Their events are in history as usual, and that is where their keys and values are read meanwhile.

import { compareBytes, prefixEnd } from "../../../base/index.ts";
import type { NewEvent } from "../history/history-block.ts";
import {
  blockWord,
  endWord,
  fieldWord,
  hashWord,
  insertKeys,
  keyWords,
  sizeWord,
  startWord,
  subWord,
  type WrittenKeys,
  zeroWord,
} from "./key-run.ts";
import { keyStart, type PairReader } from "../history/key-value-codec.ts";
import { hashOf } from "../cache/known-pairs.ts";
import type { PageTree } from "../tree/page-tree.ts";
import { visitEntries } from "../tree/page-walk.ts";

/** The initial capacity. */
const keysMin = 256;

const everyPage = (): boolean => true;

/** The keys written so far that begin with `prefix`. */
class Written implements WrittenKeys {
  readonly prefix: Uint8Array;
  readonly revision: number;
  readonly blocks: Uint8Array[] = [];
  count = 0;
  words = new Int32Array(keysMin * keyWords);
  /** Finds a key by its hash: its index + 1, or 0. At most half full. */
  #slots = new Int32Array(2 * keysMin);

  constructor(prefix: Uint8Array, revision: number) {
    this.prefix = prefix;
    this.revision = revision;
  }

  get commonBytes(): number {
    return this.prefix.length;
  }

  find(hash: number, key: Uint8Array, pair: PairReader): boolean {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = hash & mask; slots[slot] !== 0; slot = (slot + 1) & mask) {
      const at = ((slots[slot] as number) - 1) * keyWords;
      if (this.words[at + hashWord] === hash) {
        const block = this.blocks[this.words[at + blockWord] as number] as Uint8Array;
        pair.read(block, this.words[at + fieldWord] as number);
        if (pair.isOf(key)) {
          return true;
        }
      }
    }
    return false;
  }

  add(hash: number, block: Uint8Array, field: number, newEvent: NewEvent, size: number): void {
    if (this.count * keyWords === this.words.length) {
      this.#grow();
    }
    if (this.blocks.at(-1) !== block) {
      this.blocks.push(block);
    }
    const { key, value, sub } = newEvent;
    const { words } = this;
    const at = this.count * keyWords;
    const start = keyStart(block, field, key.length);
    words[at + hashWord] = hash;
    words[at + blockWord] = this.blocks.length - 1;
    words[at + fieldWord] = field;
    words[at + startWord] = start;
    words[at + endWord] = start + key.length;
    words[at + subWord] = sub;
    words[at + sizeWord] = size;
    words[at + zeroWord] = value[0] === 0 ? 1 : 0;
    this.#place(hash, this.count++);
  }

  #grow(): void {
    const words = new Int32Array(2 * this.words.length);
    words.set(this.words);
    this.words = words;
    this.#slots = new Int32Array(2 * this.#slots.length);
    for (let index = 0; index < this.count; index++) {
      this.#place(words[index * keyWords + hashWord] as number, index);
    }
  }

  #place(hash: number, index: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = hash & mask;
    while (slots[slot] !== 0) {
      slot = (slot + 1) & mask;
    }
    slots[slot] = index + 1;
  }
}

export class NewKeys {
  readonly #tree: PageTree;
  /** Undefined while none are expected. */
  #written: Written | undefined;
  /** Of the key that was searched for last. */
  #hash = 0;

  constructor(tree: PageTree) {
    this.#tree = tree;
  }

  /**
   * Keys that begin with `prefix` are new from now on: there has never been one. Throws
   * MissingRecords if they could not enter the index later.
   */
  expect(prefix: Uint8Array, revision: number): void {
    this.settle();
    // A transaction that was rolled back may have left several pages there, without keys.
    visitEntries(this.#tree, prefix, prefixEnd(prefix), everyPage, everyPage);
    this.#tree.pager.throwIfMissing();
    this.#written = new Written(prefix, revision);
  }

  /** Whether the key is, or would be, one of them. */
  covers(key: Uint8Array): boolean {
    const prefix = this.#written?.prefix;
    if (prefix === undefined || key.length < prefix.length) {
      return false;
    }
    // Prefixes of two collections differ in their last bytes.
    for (let at = prefix.length - 1; at >= 0; at--) {
      if (key[at] !== prefix[at]) {
        return false;
      }
    }
    return true;
  }

  /** Whether a key that is covered was written; `pair` has it then. */
  find(key: Uint8Array, pair: PairReader): boolean {
    const hash = hashOf(key);
    this.#hash = hash;
    return (this.#written as Written).find(hash, key, pair);
  }

  /**
   * Adds the key that `find` has just not found. Its event was appended to history, where it takes
   * this many bytes; its pair is the field at an offset of the block.
   */
  add(block: Uint8Array, field: number, newEvent: NewEvent, size: number): void {
    (this.#written as Written).add(this.#hash, block, field, newEvent, size);
  }

  /** Puts them into the index if some may lie in a range that is to be read. */
  settleWithin(start: Uint8Array, end: Uint8Array): void {
    const prefix = this.#written?.prefix;
    if (
      prefix !== undefined &&
      compareBytes(prefix, end) < 0 &&
      (compareBytes(start, prefix) <= 0 || this.covers(start))
    ) {
      this.settle();
    }
  }

  /** Puts them into the index, and expects no more. */
  settle(): void {
    const written = this.#written;
    this.#written = undefined;
    if (written !== undefined && written.count > 0) {
      insertKeys(this.#tree, written);
    }
  }
}
