// History: all events in order, stored in blocks.
//
// The newest blocks are in memory: the tail, which is being filled, and sealed blocks that no
// checkpoint has written yet. Older blocks are in the engine. The block tree knows the first
// event, the size and the dead bytes of each, and a cache holds some of them. A block read from
// the engine is valid only if its length matches the block tree.

import { CorruptionError } from "../../../base/index.ts";
import { BlockCache, blockName } from "../cache/block-cache.ts";
import { blockLayout, blockSizeAt, readBlockEntry, writeBlockImage } from "../tree/block-entry.ts";
import { type BlockEntry, positionBytes, positionKey, sizeMismatch } from "../tree/block-entry.ts";
import { BlockStarts, isAtOrAfter } from "./block-starts.ts";
import type { BlockName } from "../cache/cached-blocks.ts";
import type { Group } from "../tree/directory.ts";
import { type NewEvent, HistoryBlock, measureBody } from "./history-block.ts";
import { getU32, getU48 } from "../../paging/index.ts";
import { visitEntries } from "../tree/page-walk.ts";
import type { Page } from "../tree/page.ts";
import { PageTree } from "../tree/page-tree.ts";
import { HeldBlocks } from "../cache/held-blocks.ts";
import { HistoryMark } from "./history-mark.ts";
import type { Pager } from "../tree/pager.ts";
import { describeRecord } from "../recovery/record-keys.ts";

/** Blocks asked for ahead when history is read in order, and their size at most. */
const readAheadBlocks = 16;
const readAheadBytesMax = 4 * 1024 * 1024;

export type SeekResult = "found" | "none" | "missing";

export interface BlockRewrite {
  readonly key: Uint8Array;
  /** Undefined = the block is to be deleted. */
  readonly block: HistoryBlock | undefined;
}

export class History {
  readonly tree: PageTree;
  readonly pager: Pager;
  readonly #capacityOf: (bodyBytes: number) => number;
  tail: HistoryBlock;
  /** Sealed blocks that are not durable, oldest first. */
  pending: HistoryBlock[] = [];
  /** Of those, how many are in the tree. */
  #inTree = 0;
  /** Bytes of the others. */
  #sealedBytes = 0;
  /** Memory that all of them take. */
  #pendingBytes = 0;
  /** What the last `find` found. */
  block: HistoryBlock;
  index = 0;
  bodyBytes = 0;
  /** After "missing": the block's slot in the block tree's page; below 0 if that is missing too. */
  missingSlot = -1;
  /** Bytes appended since the last checkpoint. */
  appendedBytes = 0;
  /** The size of the blocks that compaction has replaced or removed since then. */
  replacedBytes = 0;
  readonly starts = new BlockStarts();
  readonly cache: BlockCache;
  readonly #held = new HeldBlocks();
  /** Of those and the blocks they replaced, what the next checkpoint must write or delete. */
  #rewrites = new Map<number | string, BlockRewrite>();
  /** Of each load in progress: blocks rewritten since it began, which it may bring as they were. */
  readonly #loads = new Set<Set<BlockName>>();
  readonly #mark: HistoryMark;
  readonly #key = new Uint8Array(positionBytes);
  readonly #image = new Uint8Array(1 + blockLayout.payloadBytes);

  constructor(pager: Pager, groups: Group[], capacityOf: (bodyBytes: number) => number) {
    this.pager = pager;
    this.cache = new BlockCache(pager.limits.memoryBudgetBytes);
    this.tree = new PageTree(blockLayout, pager, groups);
    this.#capacityOf = capacityOf;
    this.tail = HistoryBlock.make(capacityOf(0), 0);
    this.block = this.tail;
    this.#mark = new HistoryMark(this.tail);
  }

  /** Appends an event; returns the bytes that it takes. The last `bodyBytes` are its body. */
  append(newEvent: NewEvent): number {
    const length = measureBody(newEvent);
    this.bodyBytes = length;
    if (!this.tail.hasSpace(newEvent.level, length)) {
      this.sealTail(length);
    }
    const size = this.tail.append(newEvent);
    this.block = this.tail;
    this.index = this.tail.count - 1;
    if (this.index === 0) {
      this.starts.note(this.tail);
    }
    this.noteAppended(1, size);
    return size;
  }

  noteAppended(events: number, bytes: number): void {
    this.appendedBytes += bytes;
    this.starts.add(events, bytes);
  }

  /** Ends the tail block, if it has events, and begins one with space for `bodyBytes`. */
  sealTail(bodyBytes: number): void {
    if (this.tail.count > 0) {
      this.tail.seal();
      this.pending.push(this.tail);
      this.#pendingBytes += this.tail.bytes.length;
      this.#sealedBytes += this.tail.recordBytes;
    }
    this.tail = HistoryBlock.make(this.#capacityOf(bodyBytes), bodyBytes);
  }

  /** Where `rollback` goes back to; one place, for transactions do not nest. */
  mark(): void {
    this.#mark.set(this.pending.length, this.tail, this.appendedBytes);
    this.starts.mark();
  }

  rollback(): void {
    const mark = this.#mark;
    for (const block of this.pending.splice(mark.pending)) {
      this.#pendingBytes -= block.bytes.length;
      this.#sealedBytes -= block.recordBytes;
      this.cache.pairs.drop(block);
    }
    this.cache.pairs.drop(this.tail);
    this.tail = mark.tail;
    this.tail.truncate(mark.count, mark.end, mark.offsets);
    this.starts.rollback();
    this.appendedBytes = mark.appendedBytes;
  }

  /**
   * Finds the event at a position: "found", and `block` and `index` say where; "none" when there
   * is no such event (any more); "missing" when a record is, which is wanted then.
   */
  seek(revision: number, sub: number): SeekResult {
    let block = this.#inMemory(revision, sub);
    if (block !== undefined) {
      this.index = block.indexOf(revision, sub);
    } else {
      const slot = this.tree.floor(this.#keyOf(revision, sub));
      this.missingSlot = slot;
      if (slot < 0) {
        return slot === -1 ? "none" : "missing";
      }
      block = this.#findAt(this.tree.page, slot, revision, sub);
      if (block === undefined) {
        return "missing";
      }
    }
    this.block = block;
    return this.index < 0 ? "none" : "found";
  }

  /** As `seek`, but throws MissingRecords. */
  find(revision: number, sub: number): boolean {
    const result = this.seek(revision, sub);
    if (result === "missing") {
      this.pager.throwIfMissing();
    }
    return result === "found";
  }

  /**
   * The block with the first event at or after a position, or undefined at the end of history.
   * Wants what it misses, some blocks ahead, and throws.
   */
  blockFrom(
    revision: number,
    sub: number,
    aheadBlocks = readAheadBlocks,
    aheadBytes = readAheadBytesMax,
  ): HistoryBlock | undefined {
    const newest = this.#inMemory(revision, sub);
    if (newest !== undefined) {
      const isPast = !isAtOrAfter(newest.lastRevision, newest.lastSub, revision, sub);
      return isPast ? this.#inMemoryAfter(newest) : newest;
    }
    const floor = this.floorEntry(revision, sub);
    if (floor !== undefined) {
      const block = this.cached(floor);
      if (block === undefined) {
        this.#readAhead(revision, sub, aheadBlocks, aheadBytes);
        this.pager.throwIfMissing();
      }
      if (block !== undefined && isAtOrAfter(block.lastRevision, block.lastSub, revision, sub)) {
        return block;
      }
    }
    const next = this.entriesFrom(revision, sub, 1)[0];
    if (next === undefined) {
      return this.pending[this.#inTree] ?? (this.tail.count > 0 ? this.tail : undefined);
    }
    const block = this.cached(next);
    if (block === undefined) {
      this.#readAhead(revision, sub, aheadBlocks, aheadBytes);
      this.pager.throwIfMissing();
    }
    return block;
  }

  /** The block tree's entry with the greatest position not above the given one. May throw. */
  floorEntry(revision: number, sub: number): BlockEntry | undefined {
    const slot = this.tree.floor(this.#keyOf(revision, sub));
    if (slot === -2) {
      this.pager.throwIfMissing();
    }
    return slot < 0 ? undefined : readBlockEntry(this.tree.page, slot);
  }

  /** Up to `max` entries at or after a position. Throws when it misses pages. */
  entriesFrom(revision: number, sub: number, max: number): BlockEntry[] {
    const entries: BlockEntry[] = [];
    visitEntries(
      this.tree,
      this.#keyOf(revision, sub),
      undefined,
      (page, from, to) => {
        for (let slot = from; slot < to && entries.length < max; slot++) {
          entries.push(readBlockEntry(page, slot));
        }
        return entries.length < max;
      },
      () => false,
    );
    this.pager.throwIfMissing();
    return entries;
  }

  /** The entry before the one at a position, if any. */
  entryBefore(revision: number, sub: number): BlockEntry | undefined {
    return sub > 0
      ? this.floorEntry(revision, sub - 1)
      : this.floorEntry(revision - 1, 0xffff_ffff);
  }

  /** The cached block of an entry; if it is not there it is wanted, unless told otherwise. */
  cached(entry: BlockEntry, isWanted = true): HistoryBlock | undefined {
    const { revision, sub, sizeBytes } = entry;
    const name = blockName(revision, sub);
    const unwritten = this.#held.get(name) ?? this.#pendingAt(revision, sub);
    const block = unwritten ?? this.cache.get(name, sizeBytes);
    if (block === undefined && isWanted) {
      const key = this.#keyOf(revision, sub);
      if (this.tree.isLoaded(key) && this.tree.locate(key) < 0) {
        // It would be loaded for nothing, over and over.
        throw new CorruptionError(
          `${describeRecord(this.pager.records.blockKey(revision, sub))} is indexed out of its place`,
        );
      }
      this.pager.wantBlock(`b${name}`, this.pager.records.blockKey(revision, sub), sizeBytes);
    }
    return block;
  }

  /** Records are about to be read; `endLoad` must follow. */
  beginLoad(): ReadonlySet<BlockName> {
    const rewritten = new Set<BlockName>();
    this.#loads.add(rewritten);
    return rewritten;
  }

  endLoad(rewritten: ReadonlySet<BlockName>): void {
    this.#loads.delete(rewritten as Set<BlockName>);
  }

  /**
   * Installs a record loaded for a block; undefined = the engine has none. Not that of a block
   * `rewritten` since the load began: the old record may be as long as the new one.
   */
  load(
    revision: number,
    sub: number,
    record: Uint8Array | undefined,
    rewritten: ReadonlySet<BlockName> | undefined,
  ): void {
    const name = blockName(revision, sub);
    if (this.cache.has(name) || rewritten?.has(name) === true) {
      return;
    }
    const key = this.#keyOf(revision, sub);
    if (!this.tree.isLoaded(key)) {
      this.pager.takeMissing();
      return;
    }
    const slot = this.tree.locate(key);
    if (slot < 0) {
      return;
    }
    const recordKey = this.pager.records.blockKey(revision, sub);
    const sizeBytes = blockSizeAt(this.tree.page, slot);
    if (!this.pager.isExpected(`b${name}`, recordKey, record?.length, sizeBytes, sizeMismatch)) {
      return;
    }
    const described = describeRecord(recordKey);
    const block = HistoryBlock.parse(record as Uint8Array, described);
    if (block.firstRevision !== revision || block.firstSub !== sub) {
      throw new CorruptionError(`${described} holds other events`);
    }
    this.cache.enter(block);
  }

  /** Whether the block tree knows a block (the newest ones get there with a checkpoint). */
  isIndexed(block: HistoryBlock): boolean {
    return block !== this.tail && this.pending.indexOf(block, this.#inTree) < 0;
  }

  /** The entry whose key in the block tree is given. */
  entryAt(key: Uint8Array): BlockEntry {
    const slot = this.tree.locate(key);
    return readBlockEntry(this.tree.page, slot);
  }

  /** Puts `joined` in the place of some adjacent blocks; undefined = nothing is left of them. */
  replaceBlocks(entries: readonly BlockEntry[], joined: HistoryBlock | undefined): void {
    for (const { revision, sub, sizeBytes } of entries) {
      this.replacedBytes += sizeBytes;
      const slot = this.tree.locate(this.#keyOf(revision, sub));
      this.tree.group.forced = true;
      this.tree.remove(slot);
      const name = blockName(revision, sub);
      this.cache.drop(name);
      this.cache.pairs.drop(this.#held.remove(name));
      this.#rewrites.set(name, {
        key: this.pager.records.blockKey(revision, sub),
        block: undefined,
      });
      this.#loads.forEach((rewritten) => rewritten.add(name));
    }
    if (joined === undefined) {
      return;
    }
    joined.seal();
    const { firstRevision, firstSub, recordBytes: sizeBytes } = joined;
    const name = blockName(firstRevision, firstSub);
    this.setEntry({ revision: firstRevision, sub: firstSub, sizeBytes, deadBytes: 0 });
    this.tree.locate(this.#keyOf(firstRevision, firstSub));
    this.tree.group.forced = true;
    this.#held.add(name, joined);
    this.#rewrites.set(name, {
      key: this.pager.records.blockKey(firstRevision, firstSub),
      block: joined,
    });
  }

  /** What compaction rewrote since the last call; the caller hands it to a checkpoint. */
  takeRewrites(): readonly BlockRewrite[] {
    const rewrites = [...this.#rewrites.values()];
    this.#rewrites.clear();
    return rewrites;
  }

  /** Rewritten blocks are durable. */
  settleRewrites(rewrites: readonly BlockRewrite[]): void {
    for (const { block } of rewrites) {
      if (block === undefined) {
        continue;
      }
      const name = blockName(block.firstRevision, block.firstSub);
      if (this.#held.get(name) === block) {
        this.#held.remove(name);
        this.cache.enter(block);
      }
    }
  }

  /** Bytes of blocks that the block tree does not know yet. */
  get unindexedBytes(): number {
    return this.#sealedBytes + (this.tail.count > 0 ? this.tail.recordBytes : 0);
  }

  /** Bytes of blocks in memory that no checkpoint has made durable. */
  get unwrittenBytes(): number {
    return this.tail.bytes.length + this.#pendingBytes + this.#held.bytes;
  }

  /** Puts sealed blocks into the tree. They are dirty there since before their first event. */
  indexSealed(): void {
    for (const block of this.pending.slice(this.#inTree)) {
      this.setEntry({
        revision: block.firstRevision,
        sub: block.firstSub,
        sizeBytes: block.recordBytes,
        deadBytes: 0,
      });
    }
    this.#inTree = this.pending.length;
    this.#sealedBytes = 0;
  }

  /** The first `count` pending blocks are durable. */
  settle(count: number): void {
    for (const block of this.pending.splice(0, count)) {
      this.#pendingBytes -= block.bytes.length;
      block.shrink();
      this.cache.enter(block);
    }
    this.#inTree -= count;
  }

  /** Writes an entry of the block tree. The page must be in memory. */
  setEntry(entry: BlockEntry): void {
    const key = this.#keyOf(entry.revision, entry.sub);
    const image = this.#image;
    writeBlockImage(image, entry);
    const slot = this.tree.locate(key);
    const revision = this.pager.revision;
    if (slot < 0) {
      this.pager.revision = Math.min(revision, entry.revision - 1);
    }
    this.tree.set(slot, key, image, 0);
    this.pager.revision = revision;
  }

  #keyOf(revision: number, sub: number): Uint8Array {
    return positionKey(revision, sub, this.#key);
  }

  /** The tail or a pending block, if the position is in or behind it. */
  #inMemory(revision: number, sub: number): HistoryBlock | undefined {
    const { tail, pending } = this;
    if (tail.count > 0 && isAtOrAfter(revision, sub, tail.firstRevision, tail.firstSub)) {
      return tail;
    }
    const oldest = pending[0];
    // Mostly so, and a search would look at many blocks that nothing else needs.
    const isOlder = oldest && !isAtOrAfter(revision, sub, oldest.firstRevision, oldest.firstSub);
    let low = 0;
    let high = isOlder === true ? 0 : pending.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const block = pending[middle] as HistoryBlock;
      if (isAtOrAfter(revision, sub, block.firstRevision, block.firstSub)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low === 0 ? undefined : pending[low - 1];
  }

  /** The block after one that is pending; after the tail there is nothing. */
  #inMemoryAfter(block: HistoryBlock): HistoryBlock | undefined {
    const next = this.pending.indexOf(block) + 1;
    const isTail = next === 0;
    return isTail || (next === this.pending.length && this.tail.count === 0)
      ? undefined
      : (this.pending[next] ?? this.tail);
  }

  /**
   * The block of the entry at a slot of the block tree, whole or a part of it that has the event;
   * sets `index`. Wants it if it is missing; allocates nothing if it is there.
   */
  #findAt(page: Page, slot: number, revision: number, sub: number): HistoryBlock | undefined {
    page.copyKey(slot, this.#key);
    const name = blockName(getU48(this.#key, 0), getU32(this.#key, 6));
    const sizeBytes = blockSizeAt(page, slot);
    const found = this.cache.find(name, sizeBytes, revision, sub);
    if (found !== undefined) {
      this.index = this.cache.index;
      return found;
    }
    const block = this.cached(readBlockEntry(page, slot));
    this.index = block === undefined ? -1 : block.indexOf(revision, sub);
    return block;
  }

  /** The pending block that begins at a position. */
  #pendingAt(revision: number, sub: number): HistoryBlock | undefined {
    const block = this.#inMemory(revision, sub);
    const isIt = block?.firstRevision === revision && block.firstSub === sub;
    return isIt && block !== this.tail ? block : undefined;
  }

  #readAhead(revision: number, sub: number, blocks: number, bytes: number): void {
    let left = blocks;
    let leftBytes = bytes;
    visitEntries(
      this.tree,
      this.#keyOf(revision, sub),
      undefined,
      (page, from, to) => {
        for (let slot = from; slot < to && left-- > 0; slot++) {
          leftBytes -= blockSizeAt(page, slot);
          if (leftBytes < 0) {
            return false;
          }
          this.cached(readBlockEntry(page, slot));
        }
        return left > 0;
      },
      () => false,
    );
  }
}
