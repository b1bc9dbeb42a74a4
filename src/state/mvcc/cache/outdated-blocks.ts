// Drops blocks from the cache in which every pair has been replaced or deleted.
//
// New history enters the cache as it is written. A few keys that change all the time would fill the
// whole budget with old versions, and push out pairs that still exist. The newest history stays in
// any case, for watchers that lag, paged lists and compaction.
//
// The counts only steer the cache: a block that is dropped wrongly is loaded again.

import { Fifo } from "../../../base/index.ts";
import { type BlockCache, blockName } from "./block-cache.ts";
import type { BlockName } from "./cached-blocks.ts";
import type { StoredEvent } from "../contract.ts";
import type { HistoryBlock } from "../history/history-block.ts";

/** Of the budget. */
const recentShare = 1 / 8;
const countsShare = 1 / 512;
const ringBitsMax = 24;
/** This many pairs or more. It never falls. */
const countMax = 255;
const replacedMax = 256;
/** Older blocks that are looked at for each new one. */
const looksPerBlock = 4;

/** Not the block itself, which may be evicted meanwhile. */
interface WrittenBlock {
  readonly name: BlockName;
  readonly sizeBytes: number;
  /** The pairs of earlier ones are outdated. */
  fromRevision: number;
  readonly lastRevision: number;
}

export class OutdatedBlocks {
  readonly #cache: BlockCache;
  /** A ring: how many pairs of each of the latest revisions still exist. */
  readonly #counts: Uint8Array;
  readonly #mask: number;
  #revision = 0;
  /** Revisions that have lost a pair. One by one, each put would wait for memory once more. */
  readonly #replaced: number[] = [];
  readonly #recent = new Fifo<WrittenBlock>();
  /** Below 0 when `#recent` has more than its share. */
  #freeBytes: number;
  /** They are visited round-robin. */
  readonly #older = new Fifo<WrittenBlock>();

  constructor(cache: BlockCache, memoryBudgetBytes: number) {
    this.#cache = cache;
    const bits = Math.min(ringBitsMax, Math.ceil(Math.log2(1 + memoryBudgetBytes * countsShare)));
    this.#counts = new Uint8Array(1 << bits);
    this.#mask = (1 << bits) - 1;
    this.#freeBytes = Math.floor(memoryBudgetBytes * recentShare);
  }

  /** `events` is undefined if there are very many. */
  noteCommit(revision: number, events: readonly StoredEvent[] | undefined): void {
    this.#revision = revision;
    if (events === undefined) {
      this.#counts[revision & this.#mask] = countMax;
      return;
    }
    let putCount = 0;
    for (const { kind, previousRevision } of events) {
      putCount += kind === "put" ? 1 : 0;
      if (previousRevision > 0) {
        this.#replaced.push(previousRevision);
      }
    }
    this.#counts[revision & this.#mask] = Math.min(countMax, putCount);
    if (this.#replaced.length >= replacedMax) {
      this.#subtractReplaced();
    }
  }

  #subtractReplaced(): void {
    const counts = this.#counts;
    const mask = this.#mask;
    for (const revision of this.#replaced.splice(0)) {
      const count = counts[revision & mask] as number;
      if (count < countMax && this.#isCounted(revision)) {
        counts[revision & mask] = count - 1;
      }
    }
  }

  /** The block enters the cache. */
  noteWritten({ firstRevision, firstSub, lastRevision, bytes }: HistoryBlock): void {
    const name = blockName(firstRevision, firstSub);
    this.#recent.push({ name, sizeBytes: bytes.length, fromRevision: firstRevision, lastRevision });
    this.#freeBytes -= bytes.length;
  }

  /** Leaves those up to the `compacted` revision to compaction, which needs them. */
  drop(compacted: number): void {
    while (this.#freeBytes < 0) {
      this.#subtractReplaced();
      const aged = this.#recent.shift() as WrittenBlock;
      this.#freeBytes += aged.sizeBytes;
      this.#judge(aged, compacted);
      for (let looks = Math.min(looksPerBlock, this.#older.length); looks > 0; looks--) {
        this.#judge(this.#older.shift() as WrittenBlock, compacted);
      }
    }
  }

  #judge(block: WrittenBlock, compacted: number): void {
    const counts = this.#counts;
    const { name, fromRevision, lastRevision } = block;
    if (fromRevision <= compacted || !this.#isCounted(fromRevision) || !this.#cache.has(name)) {
      return;
    }
    while (block.fromRevision <= lastRevision && counts[block.fromRevision & this.#mask] === 0) {
      block.fromRevision++;
    }
    if (block.fromRevision > lastRevision) {
      this.#cache.drop(name);
    } else {
      this.#older.push(block);
    }
  }

  #isCounted(revision: number): boolean {
    return this.#revision - revision <= this.#mask;
  }
}
