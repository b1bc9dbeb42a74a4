// Divides the memory budget between history blocks and index pages.
//
// Reads need a page and a block each. Writes of keys in no order need pages alone. Blocks would
// take memory for nothing then, and pages be evicted before the commands that wait for them run.

import type { StoreConfig } from "../state.ts";

/** Of the budget. */
const blockShareMax = 3 / 8;
export const blockShareMin = 1 / 16;
/** A block missed for this many pages is enough for the whole share. */
const pagesForBlock = 4;
/** Records that were not in memory and are looked back on, roughly. */
const remembered = 2_000;

/** Of the budget. With the default one, some 800,000 pairs of 256 bytes fit. */
const unreadShare = 3 / 8;

/**
 * New history is kept on the chance that it will be read. A member that nobody reads from would
 * fill its whole budget with it. What `budgetBytes` has beyond the usual is for waiting reads.
 */
export function unreadBytesMax(
  { memoryBudgetBytes, unreadBytesMin }: StoreConfig,
  budgetBytes: number,
): number {
  const extraBytes = Math.max(0, budgetBytes - memoryBudgetBytes);
  return Math.max(unreadBytesMin, memoryBudgetBytes * unreadShare) + extraBytes;
}

export class CacheShare {
  #pages = 0;
  #blocks = 0;
  #seenPages = 0;
  #seenBlocks = 0;

  /** The share, when this many have been missed since the store was opened. */
  ofBlocks(pagesMissed: number, blocksMissed: number): number {
    this.#pages += pagesMissed - this.#seenPages;
    this.#blocks += blocksMissed - this.#seenBlocks;
    this.#seenPages = pagesMissed;
    this.#seenBlocks = blocksMissed;
    const excess = (this.#pages + this.#blocks) / remembered;
    if (excess > 1) {
      this.#pages /= excess;
      this.#blocks /= excess;
    }
    const wanted = (blockShareMax * pagesForBlock * this.#blocks) / Math.max(1, this.#pages);
    const isKnown = this.#pages + this.#blocks > remembered / 2;
    return isKnown ? Math.min(blockShareMax, Math.max(blockShareMin, wanted)) : blockShareMax;
  }
}
