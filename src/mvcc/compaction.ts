// Compaction frees what no read at or after the compacted revision C can see: every event that a
// newer event of the same key, at a revision up to C, has replaced, and tombstones below C. Events
// at C itself stay, since a watcher may still begin there, as in etcd.
//
// 1. Walk: read the events up to C once, in order. Mark the event that each one replaced as dead,
//    by adding its size to the dead bytes of its block. Also mark tombstones below C, and remove
//    their keys from the index.
// 2. Wait for a checkpoint that makes the marks durable.
// 3. Sweep: find the blocks that are at least half dead, which the block tree counts. Rewrite them
//    without their dead events, join them with small neighbours, or delete them. Where the walk
//    remembers which events it has marked, it is these. Where not, as after a restart, the index
//    decides again for each event whether it is dead.
//
// These steps are a round, which keeps its C when the store is compacted further. Otherwise
// frequent compactions would never come to a sweep.
//
// All of it rests while a reader has pinned a revision below C.
//
// After a crash some marks may be made twice, so that a block is examined in vain. None is lost,
// since the stored `walked` never exceeds the marks on disk. Blocks that a restart would read, for
// its pages or for a repeated walk, are not swept. All changes of a sweep are in one checkpoint.

import { assert } from "../base/index.ts";
import type { Revision } from "../base/index.ts";
import { type BlockEntry, blockLayout, writeMoreDead } from "./block-entry.ts";
import { DeadEvents } from "./dead-events.ts";
import type { PageRef } from "./directory.ts";
import { HistoryBlock } from "./history-block.ts";
import { setU32, setU48 } from "./numbers.ts";
import { findHidden } from "./page-walk.ts";
import type { Page } from "./page.ts";
import { seekNewest } from "./versions.ts";
import type { StoreState } from "./state.ts";

/** Blocks walked or swept in one step: some tenths of a millisecond. */
const stepBlocks = 8;
/** Neighbours joined with a swept block on either side. */
const joinedBlocksMax = 8;
/** So many that are to be swept are read together, but large ones only up to so many bytes. */
const aheadBlocks = 128;
const aheadBytesMax = 1024 * 1024;

/** Of a key of the block tree. */
const positionBytes = 10;

interface Mark {
  readonly revision: number;
  readonly sub: number;
  readonly bytes: number;
}

/** An entry of the block tree, until one is added there or removed. */
interface EntryPlace {
  readonly ref: PageRef;
  readonly slot: number;
}

interface Tombstone {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly sub: number;
}

export class Compactor {
  readonly #state: StoreState;
  /** The compacted revision of this round. */
  #target: number;
  /** Where the walk goes on. */
  #revision: number;
  #sub = 0;
  /**
   * What events before this position replaced has been marked. It may lie ahead of the walk: the
   * events of the last compacted revision are looked at again when compaction moves on, since only
   * then their tombstones die.
   */
  #markedRevision: number;
  #markedSub = 0;
  /** Where the sweep goes on: a key of the block tree; undefined when it is over. */
  #sweepFrom: Uint8Array | undefined = new Uint8Array(0);
  readonly #dead: DeadEvents;
  readonly #image = new Uint8Array(1 + blockLayout.payloadBytes);
  readonly #key = new Uint8Array(positionBytes);

  constructor(state: StoreState) {
    this.#state = state;
    this.#dead = new DeadEvents(state.config.memoryBudgetBytes);
    this.#target = state.compacted;
    this.#revision = state.walked;
    this.#markedRevision = state.walked + 1;
  }

  get pending(): boolean {
    const { compacted, pinned } = this.#state;
    const isHeld = pinned.some((revision) => revision < compacted);
    return !isHeld && (this.#target < compacted || this.#isInRound);
  }

  get #isInRound(): boolean {
    const { walked, history } = this.#state;
    const { visible, total } = history.tree;
    return walked < this.#target || (this.#sweepFrom !== undefined && visible < total);
  }

  get memoryBytes(): number {
    return this.#dead.memoryBytes;
  }

  begin(revision: Revision): void {
    const state = this.#state;
    assert(revision > state.compacted || revision === 0, "compaction does not go back");
    state.compacted = Math.max(state.compacted, revision);
  }

  #beginRound(): void {
    if (this.#revision === this.#target) {
      this.#sub = 0;
    }
    this.#target = this.#state.compacted;
    this.#sweepFrom = new Uint8Array(0);
  }

  /** Some blocks' worth of work. */
  step(): boolean {
    for (let block = 0; block < stepBlocks; block++) {
      if (!this.#stepBlock()) {
        return false;
      }
    }
    return true;
  }

  #stepBlock(): boolean {
    const state = this.#state;
    if (!this.pending) {
      return false;
    }
    if (!this.#isInRound) {
      this.#beginRound();
    }
    if (state.walked < this.#target) {
      return this.#walk();
    }
    const { redoRevision, walked } = state.durable;
    if (walked < this.#target || redoRevision < this.#target) {
      state.flushBefore = this.#target;
      state.checkpointWanted = true;
      return false;
    }
    return this.#sweep();
  }

  /** Marks what the next block's events replaced. */
  #walk(): boolean {
    const state = this.#state;
    const { history } = state;
    const compacted = this.#target;
    const block = history.blockFrom(this.#revision, this.#sub);
    if (block === undefined || block.firstRevision > compacted) {
      this.#walkedAll();
      return true;
    }
    if (!history.isIndexed(block)) {
      // Marks are kept in the block tree, which gets to know a block at a checkpoint.
      state.walkNeedsTail = block === history.tail;
      state.checkpointWanted = true;
      return false;
    }
    const marks: Mark[] = [];
    const tombstones: Tombstone[] = [];
    let index = block.lowerBound(this.#revision, this.#sub);
    while (index < block.count && block.revisionAt(index) <= compacted) {
      this.#judge(block, index, marks, tombstones);
      index++;
    }
    const places = this.#need(marks, tombstones);
    state.pager.walk = state.walked;
    marks.forEach(({ revision, sub, bytes }, at) => {
      const place = places[at];
      if (place !== undefined) {
        this.#addDead(place, bytes);
        this.#dead.add(revision, sub);
      }
    });
    this.#dropTombstones(tombstones);
    state.pager.walk = Number.POSITIVE_INFINITY;
    if (index < block.count) {
      this.#walkedAll();
    } else {
      this.#revision = block.lastRevision;
      this.#sub = block.lastSub + 1;
      this.#noteMarked(this.#revision, this.#sub);
      state.walked = Math.max(state.walked, block.lastRevision - 1);
    }
    return true;
  }

  #walkedAll(): void {
    this.#state.walked = this.#target;
    this.#revision = this.#target;
    this.#sub = 0;
    this.#noteMarked(this.#target + 1, 0);
  }

  #noteMarked(revision: number, sub: number): void {
    if (revision > this.#markedRevision) {
      this.#markedRevision = revision;
      this.#markedSub = sub;
    } else if (revision === this.#markedRevision) {
      this.#markedSub = Math.max(this.#markedSub, sub);
    }
  }

  #isMarked(revision: number, sub: number): boolean {
    return (
      revision < this.#markedRevision ||
      (revision === this.#markedRevision && sub < this.#markedSub)
    );
  }

  /** What an event that compaction passes makes dead. */
  #judge(block: HistoryBlock, index: number, marks: Mark[], tombstones: Tombstone[]): void {
    const { head, pair } = this.#state;
    const compacted = this.#target;
    head.read(block, index);
    const { revision, sub, previousRevision, previousSub, previousSize } = head;
    // A tombstone is marked for its own sake, below; a creating put replaces nothing else.
    if (!head.created && previousRevision !== 0) {
      const within = previousRevision === revision;
      if (within ? revision < compacted : !this.#isMarked(revision, sub)) {
        marks.push({ revision: previousRevision, sub: previousSub, bytes: previousSize });
      }
    }
    if (head.deleted && revision < compacted) {
      marks.push({ revision, sub, bytes: block.sizeAt(index) });
      pair.read(block.bytes, head.fieldStart);
      tombstones.push({ key: pair.key, revision, sub });
    }
  }

  /**
   * Where the blocks of the marks are in the block tree; undefined for a block that is gone. Asks
   * for all that is missing to mark them and drop the tombstones.
   */
  #need(
    marks: readonly Mark[],
    tombstones: readonly Tombstone[],
  ): readonly (EntryPlace | undefined)[] {
    const { history, keys, pager } = this.#state;
    const places = marks.map(({ revision, sub }) => {
      const slot = history.tree.floor(putPosition(this.#key, revision, sub));
      return slot < 0 ? undefined : { ref: history.tree.ref, slot };
    });
    for (const tombstone of tombstones) {
      keys.isLoaded(tombstone.key);
    }
    pager.throwIfMissing();
    return places;
  }

  #addDead({ ref, slot }: EntryPlace, bytes: number): void {
    writeMoreDead(this.#image, ref.page as Page, slot, bytes);
    this.#state.history.tree.overwrite(ref, slot, this.#image);
  }

  #dropTombstones(tombstones: readonly Tombstone[]): void {
    const { keys, entry } = this.#state;
    for (const tombstone of tombstones) {
      const slot = keys.locate(tombstone.key);
      if (slot < 0) {
        continue;
      }
      entry.read(keys.page, slot);
      if (entry.mod === tombstone.revision && entry.sub === tombstone.sub) {
        keys.remove(slot);
      }
    }
  }

  /** Rewrites the next block that is mostly dead. */
  #sweep(): boolean {
    const { history } = this.#state;
    const key = findHidden(history.tree, this.#sweepFrom ?? new Uint8Array(0));
    if (key === undefined) {
      this.#sweepFrom = undefined;
      return this.pending;
    }
    const entry = history.entryAt(key);
    if (history.cached(entry, false) === undefined) {
      this.#readAhead(entry);
    }
    const [block] = this.#blocksOf([entry]) as [HistoryBlock];
    if (this.#isSettled(block) && !this.#isPostponed(entry, block)) {
      this.#rewrite(entry, block);
    }
    this.#sweepFrom = positionKey(entry.revision, entry.sub + 1);
    return true;
  }

  /** Asks for what the sweep needs next, from the block of `first` on. */
  #readAhead(first: BlockEntry): void {
    const { history } = this.#state;
    const needed: BlockEntry[] = [];
    let next: Uint8Array | undefined = positionKey(first.revision, first.sub);
    let bytes = 0;
    for (let ahead = 0; ahead < aheadBlocks && next !== undefined; ahead++) {
      const entry = history.entryAt(next);
      bytes += entry.sizeBytes;
      if (ahead > 0 && bytes > aheadBytesMax) {
        break;
      }
      needed.push(entry, ...this.#neighbours(entry, 0));
      next = findHidden(history.tree, positionKey(entry.revision, entry.sub + 1));
    }
    // Only now, since a search of the tree throws when anything is wanted.
    for (const entry of needed) {
      history.cached(entry);
    }
  }

  /** All that are missing are asked for together. */
  #blocksOf(entries: readonly BlockEntry[]): readonly HistoryBlock[] {
    const blocks = entries.map((entry) => this.#state.history.cached(entry));
    this.#state.pager.throwIfMissing();
    return blocks as HistoryBlock[];
  }

  /** Whether neither redo nor a repeated walk would read the block. */
  #isSettled(block: HistoryBlock): boolean {
    const { redoRevision, walked } = this.#state.durable;
    return block.lastRevision <= redoRevision && block.lastRevision < walked;
  }

  /**
   * Without its marks a block is judged by the history since this round's revision, which takes
   * ever longer while clients write. So it is left to the next round, if that waits already.
   */
  #isPostponed(entry: BlockEntry, block: HistoryBlock): boolean {
    return this.#target < this.#state.compacted && this.#unmarked(entry, block) === undefined;
  }

  /** Indexes of the events that are not dead, for each block. Asks for all that is missing. */
  #alive(
    entries: readonly BlockEntry[],
    blocks: readonly HistoryBlock[],
  ): readonly (readonly number[])[] {
    const alive = blocks.map(
      (block, at) => this.#unmarked(entries[at] as BlockEntry, block) ?? this.#newest(block),
    );
    this.#state.pager.throwIfMissing();
    return alive;
  }

  /**
   * The events that have not been marked; undefined if some marks of the block are not remembered.
   * The block tree counts each mark at least once, so none is missing if the bytes are the same.
   */
  #unmarked({ deadBytes }: BlockEntry, block: HistoryBlock): readonly number[] | undefined {
    const indexes: number[] = [];
    let leftBytes = deadBytes;
    for (let i = 0; i < block.count; i++) {
      if (leftBytes > 0 && this.#dead.has(block.revisionAt(i), block.subAt(i))) {
        leftBytes -= block.sizeAt(i);
      } else {
        indexes.push(i);
      }
    }
    return leftBytes === 0 ? indexes : undefined;
  }

  /** The events that a read may see, by the index. */
  #newest(block: HistoryBlock): readonly number[] {
    const state = this.#state;
    const compacted = this.#target;
    const indexes: number[] = [];
    for (let i = 0; i < block.count; i++) {
      if (
        block.revisionAt(i) >= compacted ||
        (!block.isDeleteAt(i) && seekNewest(state, block, i, compacted))
      ) {
        indexes.push(i);
      }
    }
    return indexes;
  }

  #rewrite(entry: BlockEntry, block: HistoryBlock): void {
    const { history } = this.#state;
    const [alive] = this.#alive([entry], [block]) as [readonly number[]];
    const parts = [{ entry, block, alive }];
    if (alive.length > 0) {
      const neighbours = this.#neighbours(entry, sizeOf(block, alive));
      const blocks = this.#blocksOf(neighbours);
      const entries = neighbours.filter((_, at) => this.#isSettled(blocks[at] as HistoryBlock));
      const settled = blocks.filter((neighbour) => this.#isSettled(neighbour));
      // All or none, since joined blocks must have no other between them.
      const isAlone = settled.some((each, at) =>
        this.#isPostponed(entries[at] as BlockEntry, each),
      );
      this.#alive(entries, isAlone ? [] : settled).forEach((otherAlive, at) => {
        const [other, neighbour] = [entries[at] as BlockEntry, settled[at] as HistoryBlock];
        parts.push({ entry: other, block: neighbour, alive: otherAlive });
      });
    }
    const size = parts.reduce((sum, part) => sum + sizeOf(part.block, part.alive), 0);
    parts.sort((a, b) => a.entry.revision - b.entry.revision || a.entry.sub - b.entry.sub);
    const joined = HistoryBlock.make(size + 64, 0);
    for (const part of parts) {
      this.#state.compactedVersions += part.block.count - part.alive.length;
      appendAll(joined, part.block, part.alive);
      this.#forget(part.block, part.alive);
    }
    history.replaceBlocks(
      parts.map((part) => part.entry),
      joined.count === 0 ? undefined : joined,
    );
  }

  /** The events of a block that are not alive are no longer stored. */
  #forget(block: HistoryBlock, alive: readonly number[]): void {
    let next = 0;
    for (let i = 0; i < block.count; i++) {
      if (i === alive[next]) {
        next++;
      } else {
        this.#dead.delete(block.revisionAt(i), block.subAt(i));
      }
    }
  }

  /** The blocks on either side that fit into one with `sizeBytes`, by what is known to be dead. */
  #neighbours({ revision, sub }: BlockEntry, sizeBytes: number): readonly BlockEntry[] {
    const { history, config } = this.#state;
    const found: BlockEntry[] = [];
    let size = sizeBytes;
    const take = (neighbour: BlockEntry | undefined): neighbour is BlockEntry => {
      const left = neighbour === undefined ? 0 : neighbour.sizeBytes - neighbour.deadBytes;
      const fits = size + left <= config.blockSizeBytesTarget && found.length < joinedBlocksMax;
      if (neighbour === undefined || !fits) {
        return false;
      }
      size += left;
      found.push(neighbour);
      return true;
    };
    let before = history.entryBefore(revision, sub);
    while (take(before)) {
      before = history.entryBefore(before.revision, before.sub);
    }
    let after = history.entriesFrom(revision, sub + 1, 1)[0];
    while (take(after)) {
      after = history.entriesFrom(after.revision, after.sub + 1, 1)[0];
    }
    return found;
  }
}

/** What lies side by side is copied together. */
function appendAll(joined: HistoryBlock, block: HistoryBlock, indexes: readonly number[]): void {
  for (let at = 0; at < indexes.length; ) {
    const from = indexes[at] as number;
    let to = from;
    while (indexes[at] === to) {
      at++;
      to++;
    }
    joined.appendFrom(block, from, to);
  }
}

function sizeOf(block: HistoryBlock, alive: readonly number[]): number {
  let sum = 0;
  for (const index of alive) {
    sum += block.sizeAt(index);
  }
  return sum;
}

function positionKey(revision: number, sub: number): Uint8Array {
  return putPosition(new Uint8Array(positionBytes), revision, sub);
}

function putPosition(key: Uint8Array, revision: number, sub: number): Uint8Array {
  setU48(key, 0, revision);
  setU32(key, 6, sub);
  return key;
}
