// A bitmap of the visible entries of a page.
//
// A queue leaves tombstones before its head until compaction removes them. With these bits a read
// passes 32 of them in a step. A page gets them when it is first read while it has hidden entries,
// and keeps them current from then on. They are not stored.

import { lowestBit, onesOf } from "../../../base/index.ts";
import { hiddenFlag } from "./page-layout.ts";

/** What is needed of a page. */
interface Entries {
  readonly bytes: Uint8Array;
  readonly count: number;
  readonly visible: number;
  visibleSlots: VisibleSlots | undefined;
  imageAt(slot: number): number;
}

/** The first visible slot from `slot` on, or one that is not below `page.count`. */
export function nextVisible(page: Entries, slot: number): number {
  return page.visible === page.count ? slot : slotsOf(page).next(slot);
}

/** The last visible slot up to `slot`, or -1. */
export function previousVisible(page: Entries, slot: number): number {
  return page.visible === page.count || slot < 0 ? slot : slotsOf(page).previous(slot);
}

/** How many visible entries stand before a slot, which may be the one behind the last. */
export function visibleBefore(page: Entries, slot: number): number {
  if (slot === page.count || page.visible === 0) {
    return page.visible;
  }
  return slot === 0 || page.visible === page.count ? slot : slotsOf(page).countBefore(slot);
}

/** The visible slot at `rank`, which must exist. */
export function visibleAtRank(page: Entries, rank: number): number {
  return page.visible === page.count ? rank : slotsOf(page).atRank(rank);
}

function slotsOf(page: Entries): VisibleSlots {
  page.visibleSlots ??= new VisibleSlots(page);
  return page.visibleSlots;
}

export class VisibleSlots {
  /** A typed array would take several times the memory of these few words. */
  readonly #words: number[];
  #count: number;

  constructor(page: Entries) {
    this.#count = page.count;
    this.#words = new Array<number>((page.count >>> 5) + 1).fill(0);
    for (let slot = 0; slot < page.count; slot++) {
      this.set(slot, page.bytes[page.imageAt(slot)] as number);
    }
  }

  /** The entry in a slot has these flags now. */
  set(slot: number, flags: number): void {
    const word = this.#words[slot >>> 5] as number;
    const bit = 1 << (slot & 31);
    this.#words[slot >>> 5] = (flags & hiddenFlag) === 0 ? word | bit : word & ~bit;
  }

  /** An entry with these flags has come, and those from its slot on have moved up. */
  insert(slot: number, flags: number): void {
    const words = this.#words;
    if (++this.#count >>> 5 === words.length) {
      words.push(0);
    }
    const at = slot >>> 5;
    for (let i = words.length - 1; i > at; i--) {
      words[i] = ((words[i] as number) << 1) | ((words[i - 1] as number) >>> 31);
    }
    const word = words[at] as number;
    const moved = word & (-1 << (slot & 31));
    words[at] = (word ^ moved) | (moved << 1);
    this.set(slot, flags);
  }

  next(slot: number): number {
    const words = this.#words;
    let mask = -1 << (slot & 31);
    for (let at = slot >>> 5; at < words.length; at++) {
      const word = (words[at] as number) & mask;
      if (word !== 0) {
        return at * 32 + lowestBit(word);
      }
      mask = -1;
    }
    return this.#count;
  }

  previous(slot: number): number {
    let mask = ~(-2 << (slot & 31));
    for (let at = slot >>> 5; at >= 0; at--) {
      const word = (this.#words[at] as number) & mask;
      if (word !== 0) {
        return at * 32 + 31 - Math.clz32(word);
      }
      mask = -1;
    }
    return -1;
  }

  countBefore(slot: number): number {
    const at = slot >>> 5;
    let sum = onesOf((this.#words[at] as number) & ~(-1 << (slot & 31)));
    for (let i = 0; i < at; i++) {
      sum += onesOf(this.#words[i] as number);
    }
    return sum;
  }

  atRank(rank: number): number {
    const words = this.#words;
    let left = rank;
    for (let at = 0; at < words.length; at++) {
      let word = words[at] as number;
      const count = onesOf(word);
      if (left < count) {
        for (; left > 0; left--) {
          word &= word - 1;
        }
        return at * 32 + lowestBit(word);
      }
      left -= count;
    }
    return this.#count;
  }
}
