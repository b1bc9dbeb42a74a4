// The blocks of the cache by name, in second-chance (CLOCK) order.
//
// A Map has that order, too. But it finds its oldest entry by passing all that were deleted before
// it, thousands in a cache that evicts all the time.

import type { HistoryBlock } from "../history/history-block.ts";

export type BlockName = number | string;

export class Cached {
  /** Of a condensed block: the `foundBits` that it had. */
  wholeFoundBits = 0;
  readonly name: BlockName;
  /** A part of the block, if `partOfBytes` is set. */
  readonly block: HistoryBlock;
  /** Indexes of the events found in it, as long as they are few. */
  readonly hits: number[] = [];
  older: Cached | undefined;
  newer: Cached | undefined;

  constructor(name: BlockName, block: HistoryBlock) {
    this.name = name;
    this.block = block;
  }

  /** Whether nothing was found in it. Scans of history, as of compaction, do not search. */
  get isUnread(): boolean {
    return this.hits.length === 0;
  }
}

export class CachedBlocks {
  oldest: Cached | undefined;
  #newest: Cached | undefined;
  /** All before it have been read. */
  #unreadFrom: Cached | undefined;
  readonly #byName = new Map<BlockName, Cached>();

  get size(): number {
    return this.#byName.size;
  }

  get(name: BlockName): Cached | undefined {
    return this.#byName.get(name);
  }

  oldestUnread(): Cached | undefined {
    while (this.#unreadFrom?.isUnread === false) {
      this.#unreadFrom = this.#unreadFrom.newer;
    }
    return this.#unreadFrom;
  }

  /** None of its name may be there. */
  add(cached: Cached): void {
    this.#byName.set(cached.name, cached);
    this.#append(cached);
  }

  remove(cached: Cached): void {
    this.#byName.delete(cached.name);
    this.#unlink(cached);
  }

  makeNewest(cached: Cached): void {
    this.#unlink(cached);
    this.#append(cached);
  }

  #append(cached: Cached): void {
    cached.older = this.#newest;
    if (this.#newest === undefined) {
      this.oldest = cached;
    } else {
      this.#newest.newer = cached;
    }
    this.#newest = cached;
    this.#unreadFrom ??= cached;
  }

  #unlink(cached: Cached): void {
    const { older, newer } = cached;
    if (this.#unreadFrom === cached) {
      this.#unreadFrom = newer;
    }
    if (older === undefined) {
      this.oldest = newer;
    } else {
      older.newer = newer;
    }
    if (newer === undefined) {
      this.#newest = older;
    } else {
      newer.older = older;
    }
    cached.older = undefined;
    cached.newer = undefined;
  }
}
