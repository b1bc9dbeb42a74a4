// Compaction frees what no read at or after the compacted revision C can see: every event that a
// newer event of the same key, at a revision up to C, has replaced, and tombstones below C. Events
// at C itself stay, since a watcher may still begin there, as in etcd.
//
// 1. Walk: read the events up to C once, in order. Mark the event that each one replaced as dead,
//    by adding its size to the dead bytes of its block. Also mark tombstones below C, and remove
//    their keys from the index.
// 2. Wait for a checkpoint that makes the marks durable.
// 3. Sweep: rewrite the blocks that are at least half dead (sweep.ts).
//
// These steps are a round, which keeps its C when the store is compacted further. Otherwise
// frequent compactions would never come to a sweep.
//
// All of it pauses while a reader has pinned a revision below C. Writes that it does not keep up
// with must wait (compaction-pace.ts).
//
// After a crash some marks may be made twice, so that a block is examined needlessly. None is lost,
// since the stored `walked` never exceeds the marks on disk. Blocks that a restart would read, for
// its pages or for a repeated walk, are not swept. All changes of a sweep are in one checkpoint.

import { assert } from "../../../base/index.ts";
import type { Revision } from "../../../base/index.ts";
import { blockLayout, positionBytes, positionKey, writeMoreDead } from "../tree/block-entry.ts";
import { CompactionPace } from "./compaction-pace.ts";
import { MissingRecords } from "../../paging/index.ts";
import type { PageRef } from "../tree/directory.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import type { Page } from "../tree/page.ts";
import { PositionSet } from "./position-set.ts";
import { aheadBytesOf, scanFrom } from "../history/scan-history.ts";
import type { StoreState } from "../state.ts";
import { Sweep } from "./sweep.ts";

/** Blocks walked or swept in one step: some tenths of a millisecond. */
const stepBlocks = 8;
/** The same while it is behind: readers must not keep it to a small share of the time. */
const hurriedStepBlocks = 64;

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
  /** Where the walk continues. */
  #revision: number;
  #sub = 0;
  /**
   * What events before this position replaced has been marked. It may lie ahead of the walk: the
   * events of the last compacted revision are looked at again when compaction moves on, since only
   * then their tombstones die.
   */
  #markedRevision: number;
  #markedSub = 0;
  #sweep: Sweep;
  /** The last step has found that a checkpoint must come first. */
  #awaitsCheckpoint = false;
  /** It has ended where records were missing, without asking for them. */
  #hasEndedEarly = false;
  readonly #dead: PositionSet;
  readonly #pace: CompactionPace;
  readonly #image = new Uint8Array(1 + blockLayout.payloadBytes);
  readonly #key = new Uint8Array(positionBytes);

  constructor(state: StoreState) {
    this.#state = state;
    this.#dead = new PositionSet(state.config.memoryBudgetBytes);
    this.#pace = new CompactionPace(state, state.config.compactionDebtBytesMin);
    this.#target = state.compacted;
    this.#sweep = new Sweep(state, this.#target, this.#dead);
    this.#revision = state.walked;
    this.#markedRevision = state.walked + 1;
  }

  get pending(): boolean {
    const { compacted, pinned } = this.#state;
    return this.#hasWork && !pinned.some((revision) => revision < compacted);
  }

  get isBehind(): boolean {
    if (this.pending && !this.#awaitsCheckpoint) {
      return this.#pace.isBehind();
    }
    if (this.#hasWork) {
      this.#pace.excuse();
    }
    return false;
  }

  get #hasWork(): boolean {
    return this.#target < this.#state.compacted || this.#isInRound;
  }

  get #isInRound(): boolean {
    return this.#state.walked < this.#target || this.#sweep.hasWork;
  }

  get memoryBytes(): number {
    return this.#dead.memoryBytes + this.#sweep.memoryBytes;
  }

  begin(revision: Revision): void {
    const state = this.#state;
    assert(revision > state.compacted || revision === 0, "compaction does not go back");
    if (!this.#hasWork) {
      this.#pace.begin();
    }
    state.compacted = Math.max(state.compacted, revision);
  }

  #beginRound(): void {
    if (this.#revision === this.#target) {
      this.#sub = 0;
    }
    this.#target = this.#state.compacted;
    this.#sweep = new Sweep(this.#state, this.#target, this.#dead);
  }

  /** Some blocks' worth of work. */
  step(): boolean {
    const blocks = this.isBehind ? hurriedStepBlocks : stepBlocks;
    const aheadBytes = aheadBytesOf(this.#state, blocks);
    this.#awaitsCheckpoint = false;
    const mayEndEarly = !this.#hasEndedEarly;
    this.#hasEndedEarly = false;
    let done = 0;
    try {
      while (done < blocks && this.#stepBlock(aheadBytes)) {
        done++;
      }
    } catch (error) {
      // The next step asks for them. Steps that all ended so would never let the caches be trimmed.
      if (mayEndEarly && done > 0 && error instanceof MissingRecords) {
        this.#hasEndedEarly = true;
        return true;
      }
      throw error;
    }
    return done === blocks;
  }

  #awaitCheckpoint(): false {
    this.#state.checkpointWanted = true;
    this.#awaitsCheckpoint = true;
    return false;
  }

  #stepBlock(aheadBytes: number): boolean {
    const state = this.#state;
    if (!this.pending) {
      return false;
    }
    if (!this.#isInRound) {
      this.#beginRound();
    }
    if (state.walked < this.#target) {
      return this.#walk(aheadBytes);
    }
    const { redoRevision, walked } = state.durable;
    if (walked < this.#target || redoRevision < this.#target) {
      state.flushBefore = this.#target;
      return this.#awaitCheckpoint();
    }
    this.#pace.worked(this.#sweep.step(aheadBytes));
    return true;
  }

  /** Marks what the next block's events replaced. */
  #walk(aheadBytes: number): boolean {
    const state = this.#state;
    const { history } = state;
    const compacted = this.#target;
    const block = scanFrom(state, this.#revision, this.#sub, aheadBytes);
    if (block === undefined || block.firstRevision > compacted) {
      this.#walkedAll();
      return true;
    }
    if (!history.isIndexed(block)) {
      // Marks are kept in the block tree, which gets to know a block at a checkpoint.
      state.walkNeedsTail = block === history.tail;
      return this.#awaitCheckpoint();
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
    this.#pace.worked(block.recordBytes);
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
      const slot = history.tree.floor(positionKey(revision, sub, this.#key));
      return slot < 0 ? undefined : { ref: history.tree.ref, slot };
    });
    for (const tombstone of tombstones) {
      keys.isLoaded(tombstone.key);
    }
    pager.throwIfMissing();
    return places;
  }

  #addDead({ ref, slot }: EntryPlace, bytes: number): void {
    this.#state.unsweptBytes += writeMoreDead(this.#image, ref.page as Page, slot, bytes);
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
}
