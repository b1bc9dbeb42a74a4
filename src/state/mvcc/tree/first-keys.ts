// Finds, in a list sorted by first key, the last item whose first key is not above a key.
//
// The common prefix and the heads (the four bytes behind it) settle most steps in one small array.
// Items with the same head, such as the pages of one large collection, get an array of their own
// for the bytes in which they differ. So a search reads each byte of its key about once.

import { commonLength } from "../../../base/index.ts";
import { headOf } from "../numbers.ts";

interface Item {
  readonly firstKey: Uint8Array;
}

/** Recreated when the list changes. The first item counts as lowest. */
export class FirstKeys {
  readonly #items: readonly Item[];
  readonly #all: Run | undefined;

  constructor(items: readonly Item[]) {
    this.#items = items;
    this.#all = items.length < 2 ? undefined : new Run(items, 1, items.length - 1);
  }

  find(key: Uint8Array): number {
    let run = this.#all;
    if (run === undefined) {
      return 0;
    }
    for (let at = 0; ;) {
      const { first, heads, firstKey, prefixBytes }: Run = run;
      const order = compareFrom(key, firstKey, at, prefixBytes);
      if (order !== 0) {
        return order < 0 ? first - 1 : first + heads.length - 1;
      }
      at = prefixBytes;
      const head = signedHeadOf(key, at);
      const place = countUpTo(heads, head) - 1;
      if (place < 0 || heads[place] !== head) {
        return first + place;
      }
      if (place === 0 || heads[place - 1] !== head) {
        const alone = (this.#items[first + place] as Item).firstKey;
        return compareFrom(key, alone, at, alone.length) < 0 ? first + place - 1 : first + place;
      }
      run = run.innerAt(this.#items, place);
    }
  }
}

/** Items that follow each other. */
class Run {
  readonly first: number;
  readonly firstKey: Uint8Array;
  readonly prefixBytes: number;
  readonly heads: number[];
  /** By the place of their last item. Made when a search first comes there. */
  #inner: (Run | undefined)[] | undefined;

  constructor(items: readonly Item[], first: number, last: number) {
    this.first = first;
    this.firstKey = (items[first] as Item).firstKey;
    this.prefixBytes = commonLength(this.firstKey, (items[last] as Item).firstKey);
    this.heads = new Array(last - first + 1);
    for (let at = first; at <= last; at++) {
      this.heads[at - first] = signedHeadOf((items[at] as Item).firstKey, this.prefixBytes);
    }
  }

  /** Of the items with one head, which end at a place. It has fewer items than this one. */
  innerAt(items: readonly Item[], place: number): Run {
    const { heads, first, firstKey, prefixBytes } = this;
    this.#inner ??= new Array(heads.length);
    // Heads are padded with zeros, so a key that is only the prefix may have that of all others.
    // No search that comes here is below it.
    const lowest = firstKey.length === prefixBytes ? 1 : 0;
    this.#inner[place] ??= new Run(
      items,
      first + heads.indexOf(heads[place] as number, lowest),
      first + place,
    );
    return this.#inner[place];
  }
}

/** In the same order, as a number that V8 keeps without a box. */
function signedHeadOf(key: Uint8Array, at: number): number {
  return headOf(key, at, key.length) ^ 0x8000_0000;
}

function countUpTo(heads: readonly number[], head: number): number {
  let low = 0;
  let high = heads.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((heads[middle] as number) > head) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low;
}

/** 0 if `key` begins with the first `end` bytes of `other`. Those before `start` are equal. */
function compareFrom(key: Uint8Array, other: Uint8Array, start: number, end: number): number {
  const shared = key.length < end ? key.length : end;
  for (let at = start; at < shared; at++) {
    const difference = (key[at] as number) - (other[at] as number);
    if (difference !== 0) {
      return difference;
    }
  }
  return shared - end;
}
