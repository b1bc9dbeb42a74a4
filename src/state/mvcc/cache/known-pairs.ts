// Caches the location of the newest pair of recently read keys. A read that finds its key here
// needs neither the index nor the block tree, whose searches cost it more than all the rest.
//
// The table has locations in blocks that are in memory, by a hash of the key. The bytes there tell
// whether the location is the key's. That nothing newer was written is up to the writer: it updates
// the location of a key that it puts, and has that of a deleted one forgotten. Blocks are numbered
// here. One that leaves memory, or of which events are rolled back, loses its number, and nothing
// finds a location in it any more.

import type { HistoryBlock } from "../history/history-block.ts";
import type { PairReader } from "../history/key-value-codec.ts";
import { hashOfPart } from "../../paging/index.ts";

/** Places that a hash may have. */
const bucketPlaces = 4;
/** Number of the block; offset of the pair there, below the rest of the hash. */
const placeWords = 2;
const bucketWords = bucketPlaces * placeWords;
const offsetBits = 20;
const offsetMask = 2 ** offsetBits - 1;

/** A longer key is found in the index sooner than it is hashed, and each write would hash it. */
const keyBytesMax = 4096;

const placesMin = 1024;
/** The table grows this much at once, and begins empty then. */
const growth = 4;
/** Of the memory for all caches, what a place costs at most. */
const budgetBytesPerPlace = 512;
const blocksShare = 1 / 4;
const numberMax = 0xffff_ffff;

export class KnownPairs {
  readonly #placesMax: number;
  #table = new Uint32Array(0);
  #bucketMask = 0;
  #blocks: (HistoryBlock | undefined)[] = [];
  #lastNumber = 0;
  /** Places that others have pushed out since the table grew. */
  #pushedOut = 0;

  constructor(memoryBudgetBytes: number) {
    this.#placesMax = Math.max(placesMin, memoryBudgetBytes / budgetBytesPerPlace);
  }

  get memoryBytes(): number {
    return this.#table.byteLength + this.#blocks.length * 8;
  }

  /** Whether the newest pair of `key` is known; `pair` has it then. */
  find(key: Uint8Array, pair: PairReader): boolean {
    const table = this.#table;
    if (!this.#mayKnow(key)) {
      return false;
    }
    const hash = hashOf(key);
    const start = (hash & this.#bucketMask) * bucketWords;
    for (let at = start; at < start + bucketWords; at += placeWords) {
      const place = table[at + 1] as number;
      const found = isOf(place, hash) ? this.#blockOf(table[at] as number) : undefined;
      if (found !== undefined) {
        pair.read(found.bytes, place & offsetMask);
        if (pair.isOf(key)) {
          found.touched = true;
          return true;
        }
      }
    }
    return false;
  }

  /** The newest pair of `key` is the field at `offset` of the block. */
  note(key: Uint8Array, block: HistoryBlock, offset: number): void {
    if (key.length <= keyBytesMax) {
      this.#place(hashOf(key), block, offset);
    }
  }

  /** As `note`, after a put: only a key that had a place gets the new one. */
  move(key: Uint8Array, block: HistoryBlock, offset: number): void {
    if (this.#mayKnow(key)) {
      const hash = hashOf(key);
      if (this.#clear(hash)) {
        this.#place(hash, block, offset);
      }
    }
  }

  /** The key is deleted. */
  forget(key: Uint8Array): void {
    if (this.#mayKnow(key)) {
      this.#clear(hashOf(key));
    }
  }

  /** Cheaper than forgetting very many keys one by one. */
  forgetAll(): void {
    if (this.#table.length > 0) {
      this.#begin(0);
    }
  }

  #mayKnow(key: Uint8Array): boolean {
    return this.#table.length > 0 && key.length <= keyBytesMax;
  }

  #place(hash: number, block: HistoryBlock, offset: number): void {
    if (offset > offsetMask) {
      return;
    }
    if (
      this.#table.length === 0 ||
      (this.#pushedOut > this.#table.length / bucketWords && this.#canGrow)
    ) {
      this.#begin(Math.max(placesMin, (this.#table.length / placeWords) * growth));
    }
    const number = this.#numberOf(block);
    const table = this.#table;
    const start = (hash & this.#bucketMask) * bucketWords;
    const last = start + bucketWords - placeWords;
    // The others move up as far as the first free place, or the oldest one goes.
    let free = start;
    while (free < last && table[free] !== 0) {
      free += placeWords;
    }
    const replaced = table[free] as number;
    this.#pushedOut += replaced === 0 || this.#blockOf(replaced) === undefined ? 0 : 1;
    for (let at = free - 1; at >= start; at--) {
      table[at + placeWords] = table[at] as number;
    }
    table[start] = number;
    table[start + 1] = (hash & ~offsetMask) | offset;
  }

  /** Frees the places that may be of a key with this hash. Returns whether there was one. */
  #clear(hash: number): boolean {
    const table = this.#table;
    const start = (hash & this.#bucketMask) * bucketWords;
    let hadPlace = false;
    for (let at = start; at < start + bucketWords; at += placeWords) {
      if (isOf(table[at + 1] as number, hash)) {
        hadPlace ||= table[at] !== 0;
        table[at] = 0;
      }
    }
    return hadPlace;
  }

  /** The block leaves memory, or events of it are rolled back. */
  drop(block: HistoryBlock | undefined): void {
    if (block !== undefined && this.#blockOf(block.number) === block) {
      this.#blocks[block.number & (this.#blocks.length - 1)] = undefined;
    }
  }

  get #canGrow(): boolean {
    return (this.#table.length / placeWords) * growth <= this.#placesMax;
  }

  #begin(places: number): void {
    this.#table = new Uint32Array(places * placeWords);
    this.#bucketMask = places / bucketPlaces - 1;
    this.#blocks = new Array<HistoryBlock | undefined>(places * blocksShare).fill(undefined);
    this.#lastNumber = 0;
    this.#pushedOut = 0;
  }

  #blockOf(number: number): HistoryBlock | undefined {
    const block = this.#blocks[number & (this.#blocks.length - 1)];
    return block?.number === number ? block : undefined;
  }

  /** A new one if it has none, or if another block has taken its place. */
  #numberOf(block: HistoryBlock): number {
    if (block.number === 0 || this.#blockOf(block.number) !== block) {
      if (this.#lastNumber === numberMax) {
        this.#begin(this.#table.length / placeWords);
      }
      block.number = ++this.#lastNumber;
      this.#blocks[block.number & (this.#blocks.length - 1)] = block;
    }
    return block.number;
  }
}

/** Whether a place may be that of a key with this hash. */
function isOf(place: number, hash: number): boolean {
  return ((place ^ hash) & ~offsetMask) === 0;
}

export function hashOf(key: Uint8Array): number {
  return hashOfPart(key, 0, key.length);
}
