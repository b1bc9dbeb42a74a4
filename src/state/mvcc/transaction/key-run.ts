// Bulk-inserts a sorted run of new keys into the index. Their events are in history.

import { compareBytes } from "../../../base/index.ts";
import { KeyEntry, keyImageBytesMax, keyPayloadBytes } from "../tree/key-entry.ts";
import { getU48 } from "../numbers.ts";
import { buildPages, type EntryRun } from "../tree/page-builder.ts";
import type { PageTree } from "../tree/page-tree.ts";

/** So full are new pages, as those that are split when an entry was added at their end. */
const fullShare = 0.9;
/** Fewer keys enter the index one by one. */
const runKeysMin = 32;

/**
 * What is known of a new key, in words of 32 bits: the block with its event, where the field with
 * the pair and the key itself begin there, and where the key ends.
 */
export const keyWords = 8;
export const blockWord = 0;
export const fieldWord = 1;
export const startWord = 2;
export const endWord = 3;
/** The event's index in the revision, its bytes, and whether its value begins with a zero byte. */
export const subWord = 4;
export const sizeWord = 5;
export const zeroWord = 6;
/** Of the key, for whoever looks for it. */
export const hashWord = 7;

/** Some keys, each of which was written once, all at one revision. */
export interface WrittenKeys {
  readonly revision: number;
  /** Bytes that all keys have in common at their beginning. */
  readonly commonBytes: number;
  readonly count: number;
  readonly blocks: readonly Uint8Array[];
  readonly words: Int32Array;
}

class KeyRun implements EntryRun {
  readonly count: number;
  readonly commonBytes: number;
  bytes: Uint8Array = new Uint8Array(0);
  keyStart = 0;
  keyEnd = 0;
  readonly #keys: WrittenKeys;
  readonly #order: Uint32Array;
  /** Without the number that a value may begin with: then the value itself tells it. */
  readonly #entry = new KeyEntry(true);
  readonly #image = new Uint8Array(keyImageBytesMax);
  /** Of the key that was looked at last, in the words. */
  #at = 0;

  constructor(keys: WrittenKeys) {
    this.#keys = keys;
    this.count = keys.count;
    this.commonBytes = keys.commonBytes;
    this.#order = orderOf(keys);
    const entry = this.#entry;
    entry.clear();
    entry.deleted = false;
    entry.create = keys.revision;
    entry.version = 1;
  }

  look(index: number): void {
    const { blocks, words } = this.#keys;
    const at = (this.#order[index] as number) * keyWords;
    this.#at = at;
    this.bytes = blocks[words[at + blockWord] as number] as Uint8Array;
    this.keyStart = words[at + startWord] as number;
    this.keyEnd = words[at + endWord] as number;
  }

  get key(): Uint8Array {
    return this.bytes.slice(this.keyStart, this.keyEnd);
  }

  /** The index behind the keys from `from` on that are below `bound`: mostly all are. */
  endBefore(bound: Uint8Array | undefined, from: number): number {
    const isBelow = (index: number): boolean => {
      this.look(index);
      return bound === undefined || compareBytes(this.key, bound) < 0;
    };
    if (isBelow(this.count - 1)) {
      return this.count;
    }
    let end = from;
    while (isBelow(end)) {
      end++;
    }
    return end;
  }

  get image(): Uint8Array {
    const entry = this.#entry;
    const { revision, words } = this.#keys;
    const at = this.#at;
    entry.beginsWithZero = words[at + zeroWord] === 1;
    entry.advance(1, 0, revision, words[at + subWord] as number, words[at + sizeWord] as number);
    entry.write(this.#image);
    return this.#image;
  }
}

/**
 * The indexes of the keys in their order. A number holds what a key begins with, as far as that
 * fits, and its index: plain numbers are sorted several times as fast as anything else.
 */
function orderOf(keys: WrittenKeys): Uint32Array {
  const { count } = keys;
  const indexes = 2 ** Math.ceil(Math.log2(count + 1));
  const dropped = Math.max(1, indexes / 2 ** 5);
  const numbers = new Float64Array(count);
  for (let key = 0; key < count; key++) {
    numbers[key] = Math.floor(headOf48(keys, key) / dropped) * indexes + key;
  }
  numbers.sort();
  const order = new Uint32Array(count);
  let before = -1;
  let alike = 0;
  for (let at = 0; at < count; at++) {
    const number = numbers[at] as number;
    const head = Math.floor(number / indexes);
    order[at] = number - head * indexes;
    if (head !== before) {
      sortAlike(keys, order, alike, at);
      before = head;
      alike = at;
    }
  }
  sortAlike(keys, order, alike, count);
  return order;
}

/** Sorts keys that begin alike. */
function sortAlike(keys: WrittenKeys, order: Uint32Array, from: number, to: number): void {
  if (to - from > 1) {
    order.subarray(from, to).sort((a, b) => compareKeys(keys, a, b));
  }
}

function compareKeys({ blocks, words }: WrittenKeys, a: number, b: number): number {
  const [one, other] = [a * keyWords, b * keyWords];
  const left = blocks[words[one + blockWord] as number] as Uint8Array;
  const right = blocks[words[other + blockWord] as number] as Uint8Array;
  const leftStart = words[one + startWord] as number;
  const rightStart = words[other + startWord] as number;
  const leftBytes = (words[one + endWord] as number) - leftStart;
  const rightBytes = (words[other + endWord] as number) - rightStart;
  for (let at = 0; at < leftBytes && at < rightBytes; at++) {
    const order = (left[leftStart + at] as number) - (right[rightStart + at] as number);
    if (order !== 0) {
      return order;
    }
  }
  return leftBytes - rightBytes;
}

/** The six bytes of a key behind what all have in common, as a number; zeros behind a short one. */
function headOf48({ blocks, words, commonBytes }: WrittenKeys, key: number): number {
  const word = key * keyWords;
  const bytes = blocks[words[word + blockWord] as number] as Uint8Array;
  const start = (words[word + startWord] as number) + commonBytes;
  const end = words[word + endWord] as number;
  if (end - start >= 6) {
    return getU48(bytes, start);
  }
  let head = 0;
  for (let at = start; at < start + 6; at++) {
    head = head * 256 + (at < end ? (bytes[at] as number) : 0);
  }
  return head;
}

/** Puts keys into the index where there are none between them. The pages there are in memory. */
export function insertKeys(tree: PageTree, keys: WrittenKeys): void {
  const run = new KeyRun(keys);
  const pageBytes = tree.pager.limits.pageSizeBytesMax * fullShare;
  for (let index = 0; index < run.count;) {
    run.look(index++);
    const key = run.key;
    tree.set(tree.locate(key), key, run.image, keys.revision);
    if (run.count < runKeysMin) {
      continue;
    }
    // The page gets what fits behind its last key, and the others get pages of their own.
    const next = tree.locate(key) + 1;
    if (next < tree.page.count) {
      tree.cut(next);
      tree.locate(key);
    }
    if (tree.page.usedBytes >= pageBytes) {
      const to = run.endBefore(tree.firstKeyAbove(tree.ref), index);
      tree.addPages(buildPages(run, index, to, keyPayloadBytes, pageBytes));
      index = to;
    }
  }
}
