// A cache of history blocks read from the engine.
//
// When a block is evicted, the events that were searched for in it stay behind as a smaller block.
// Frequently read keys that are scattered over history then need the memory of their pairs instead
// of whole blocks. These parts may take half of the cache and are evicted only beyond that. A pair
// whose location was known before its block came here (known-pairs.ts) needs no search, so it is
// loaded once more before it stays.

import { type BlockName, Cached, CachedBlocks } from "./cached-blocks.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { KnownPairs } from "./known-pairs.ts";
import { evictionLooksMax } from "../tree/pager.ts";

/** What a block costs besides its bytes: its objects, and the garbage that V8 allows for them. */
const blockOverheadBytes = 900;
/** Events that the part of an evicted block may have. */
const partEventsMax = 4;
/** A block of which more was found is not condensed: the rest is likely to be needed too. */
const condensedShareMax = 1 / 8;

/** A double holds a revision below the first together with a place below the second. */
const namedRevisionsMax = 2 ** 37;
const namedSubsMax = 2 ** 16;

/** A block's name: nearly always a number, since a text would be made and hashed for each read. */
export function blockName(revision: number, sub: number): BlockName {
  if (sub === 0) {
    return revision;
  }
  const isExact = revision < namedRevisionsMax && sub < namedSubsMax;
  return isExact ? revision + sub / namedSubsMax : `${revision}:${sub}`;
}

export class BlockCache {
  /** Of blocks and parts. */
  bytes = 0;
  #partBytes = 0;
  /** Of whole blocks. */
  #unreadBytes = 0;
  readonly #blocks = new CachedBlocks();
  readonly #parts = new CachedBlocks();

  /** Searches for an event that found neither its block nor a part of it. */
  misses = 0;
  /** What the last `find` found. */
  index = 0;
  readonly pairs: KnownPairs;

  constructor(memoryBudgetBytes: number) {
    this.pairs = new KnownPairs(memoryBudgetBytes);
  }

  /** Whether the whole block is here, in whatever version. */
  has(name: BlockName): boolean {
    return this.#blocks.get(name) !== undefined;
  }

  /** The whole block, if it is the version whose record has `sizeBytes`; another is dropped. */
  get(name: BlockName, sizeBytes: number): HistoryBlock | undefined {
    return this.#check(this.#blocks.get(name), sizeBytes)?.block;
  }

  /**
   * The block, or a part of it that has the event at a position; `index` is then set to the event's
   * index, or to -1 if the whole block has no such event.
   */
  find(
    name: BlockName,
    sizeBytes: number,
    revision: number,
    sub: number,
  ): HistoryBlock | undefined {
    const whole = this.#check(this.#blocks.get(name), sizeBytes);
    if (whole !== undefined) {
      const { block, hits } = whole;
      this.index = block.indexOf(revision, sub);
      if (hits.length <= partEventsMax && this.index >= 0 && !hits.includes(this.index)) {
        this.#unreadBytes -= whole.isUnread ? costOf(block) : 0;
        hits.push(this.index);
      }
      return block;
    }
    const part = this.#check(this.#parts.get(name), sizeBytes)?.block;
    this.index = part === undefined ? -1 : part.indexOf(revision, sub);
    if (this.index >= 0) {
      return part;
    }
    this.misses++;
    return undefined;
  }

  /** Takes a whole block in. */
  enter(block: HistoryBlock): void {
    const name = blockName(block.firstRevision, block.firstSub);
    block.foundBits |= this.#parts.get(name)?.wholeFoundBits ?? 0;
    this.drop(name);
    block.touched = true;
    this.#blocks.add(new Cached(name, block));
    this.#unreadBytes += costOf(block);
    this.bytes += costOf(block);
  }

  drop(name: BlockName): void {
    this.#drop(this.#blocks.get(name));
    this.#drop(this.#parts.get(name));
  }

  /**
   * Drops what was not touched lately until `goalBytes` are left (second chance), with bounded
   * work, as Pager.evict.
   */
  evict(goalBytes: number): void {
    this.#sweep(this.#blocks, () => this.bytes > goalBytes && !this.#areTooMany(goalBytes));
    this.#sweep(this.#parts, () => this.bytes > goalBytes && this.#areTooMany(goalBytes));
    this.#sweep(this.#blocks, () => this.bytes > goalBytes);
  }

  /** Drops the oldest blocks in which nothing was found, until they take `goalBytes`. */
  evictUnread(goalBytes: number): void {
    for (let looks = evictionLooksMax; looks > 0 && this.#unreadBytes > goalBytes; looks--) {
      this.#drop(this.#blocks.oldestUnread());
    }
  }

  /**
   * Frees memory down to `goalBytes` without losing an event that was found: blocks of which little
   * was are replaced by parts. If one is loaded again, its next part has more.
   */
  condense(goalBytes: number): void {
    for (let looks = this.#blocks.size; looks > 0 && this.bytes > goalBytes; looks--) {
      const cached = this.#blocks.oldest as Cached;
      const { name, block } = cached;
      const found = foundIndexesOf(block);
      const foundBytes = sizeOfEvents(block, found);
      if (found.length > 0 && foundBytes <= block.bytes.length * condensedShareMax) {
        this.#drop(cached);
        this.#addPart(name, block.extract(found)).wholeFoundBits = block.foundBits;
      } else {
        this.#blocks.makeNewest(cached);
      }
    }
  }

  /** Whether parts take more than half of the memory. */
  #areTooMany(goalBytes: number): boolean {
    return this.#partBytes * 2 > goalBytes;
  }

  #sweep(items: CachedBlocks, goesOn: () => boolean): void {
    let looks = Math.min(items.size * 2, evictionLooksMax);
    while (looks-- > 0 && items.oldest !== undefined && goesOn()) {
      const cached = items.oldest;
      if (cached.block.touched) {
        cached.block.touched = false;
        items.makeNewest(cached);
      } else {
        this.#drop(cached);
        this.#keepPart(cached);
      }
    }
  }

  #check(cached: Cached | undefined, sizeBytes: number): Cached | undefined {
    if (cached === undefined) {
      return undefined;
    }
    const { block } = cached;
    if (sizeBytes !== (block.partOfBytes === 0 ? block.recordBytes : block.partOfBytes)) {
      this.drop(cached.name);
      return undefined;
    }
    block.touched = true;
    return cached;
  }

  #drop(cached: Cached | undefined): void {
    if (cached === undefined) {
      return;
    }
    const { block } = cached;
    const costBytes = costOf(block);
    this.pairs.drop(block);
    this.bytes -= costBytes;
    if (block.partOfBytes > 0) {
      this.#partBytes -= costBytes;
      this.#parts.remove(cached);
    } else {
      this.#unreadBytes -= cached.isUnread ? costBytes : 0;
      this.#blocks.remove(cached);
    }
  }

  #keepPart({ name, block, hits }: Cached): void {
    if (block.partOfBytes > 0 || hits.length === 0 || hits.length > partEventsMax) {
      return;
    }
    if (sizeOfEvents(block, hits) * 2 < block.bytes.length) {
      this.#addPart(name, block.extract(hits.sort((a, b) => a - b)));
    }
  }

  #addPart(name: BlockName, part: HistoryBlock): Cached {
    const cached = new Cached(name, part);
    this.#parts.add(cached);
    this.bytes += costOf(part);
    this.#partBytes += costOf(part);
    return cached;
  }
}

function foundIndexesOf({ count, foundBits }: HistoryBlock): number[] {
  const indexes: number[] = [];
  for (let index = 0; index < count; index++) {
    if ((foundBits & (1 << index)) !== 0) {
      indexes.push(index);
    }
  }
  return indexes;
}

function sizeOfEvents(block: HistoryBlock, indexes: readonly number[]): number {
  return indexes.reduce((sum, index) => sum + block.sizeAt(index), 0);
}

function costOf(block: HistoryBlock): number {
  return block.bytes.length + blockOverheadBytes;
}
