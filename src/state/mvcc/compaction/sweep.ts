// The last step of a round of compaction (compaction.ts): finds the blocks that are at least half
// dead, which the block tree counts. Rewrites them without their dead events, joins them with small
// neighbours, or deletes them.
//
// Where the walk remembers which events it has marked, it is these. Where not, as after a restart,
// the index decides again for each event whether it is dead (replaced-later.ts).

import { type BlockEntry, positionKey } from "../tree/block-entry.ts";
import { HistoryBlock } from "../history/history-block.ts";
import { findHidden } from "../tree/page-walk.ts";
import type { PositionSet } from "./position-set.ts";
import { ReplacedLater } from "./replaced-later.ts";
import { aheadBlocks } from "../history/scan-history.ts";
import type { StoreState } from "../state.ts";
import { seekNewest } from "../history/versions.ts";

/** Neighbours joined with a swept block on either side. */
const joinedBlocksMax = 8;
/** Less than a scan reads ahead, since the neighbours come on top. */
const aheadBytesMax = 1024 * 1024;
/** Events of further blocks that are looked up along with one. Each may need a page in memory. */
const aheadEventsMax = 64;

export class Sweep {
  readonly #state: StoreState;
  /** The compacted revision of its round. */
  readonly #target: number;
  /** What the walks have marked. */
  readonly #dead: PositionSet;
  /** Where it continues: a key of the block tree; undefined when it is over. */
  #from: Uint8Array | undefined = new Uint8Array(0);
  /** From the first block on whose marks are not remembered. */
  #later: ReplacedLater | undefined;

  constructor(state: StoreState, target: number, dead: PositionSet) {
    this.#state = state;
    this.#target = target;
    this.#dead = dead;
  }

  /** Whether there may be blocks left for it. */
  get hasWork(): boolean {
    const { visible, total } = this.#state.history.tree;
    return this.#from !== undefined && visible < total;
  }

  get memoryBytes(): number {
    return this.#later?.memoryBytes ?? 0;
  }

  /** Rewrites the next block that is mostly dead. Returns the size that it has worked through. */
  step(aheadBytes: number): number {
    const { history } = this.#state;
    if (this.#later?.isCurrent === false) {
      return this.#later.readOn(aheadBytes);
    }
    const key = findHidden(history.tree, this.#from ?? new Uint8Array(0));
    if (key === undefined) {
      this.#from = undefined;
      this.#later = undefined;
      return 0;
    }
    const entry = history.entryAt(key);
    if (history.cached(entry, false) === undefined) {
      for (const needed of this.#entriesAhead(entry, aheadBytes)) {
        history.cached(needed);
      }
    }
    const [block] = this.#blocksOf([entry]) as [HistoryBlock];
    const sweptBytes = this.#isSettled(block) ? this.#rewrite(entry, block, aheadBytes) : 0;
    this.#from = positionKey(entry.revision, entry.sub + 1);
    if (!this.hasWork) {
      this.#later = undefined;
    }
    return sweptBytes;
  }

  /**
   * What the sweep needs next, from the block of `first` on. Nothing may be wanted yet, since a
   * search of the tree throws then.
   */
  #entriesAhead(first: BlockEntry, aheadBytes: number): readonly BlockEntry[] {
    const { history } = this.#state;
    const needed: BlockEntry[] = [];
    let next: Uint8Array | undefined = positionKey(first.revision, first.sub);
    let leftBytes = Math.min(aheadBytesMax, aheadBytes);
    for (let ahead = 0; ahead < aheadBlocks && next !== undefined; ahead++) {
      const entry = history.entryAt(next);
      leftBytes -= entry.sizeBytes;
      if (ahead > 0 && leftBytes < 0) {
        break;
      }
      needed.push(entry, ...this.#neighbours(entry, 0));
      next = findHidden(history.tree, positionKey(entry.revision, entry.sub + 1));
    }
    return needed;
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
    const later = (this.#later ??= new ReplacedLater(state, compacted));
    const indexes: number[] = [];
    for (let i = 0; i < block.count; i++) {
      if (
        block.revisionAt(i) >= compacted ||
        (!block.isDeleteAt(i) && seekNewest(state, block, i, compacted, later))
      ) {
        indexes.push(i);
      }
    }
    return indexes;
  }

  /**
   * As `#alive`, for one block. If it misses pages, those of the next blocks are asked for too:
   * with few events in a block, each would otherwise wait for the disk on its own.
   */
  #aliveIn(entry: BlockEntry, block: HistoryBlock, aheadBytes: number): readonly number[] {
    const { history, pager } = this.#state;
    const alive = this.#unmarked(entry, block) ?? this.#newest(block);
    if (pager.takeMissing() === undefined) {
      return alive;
    }
    const [entries, blocks] = [[entry], [block]];
    let leftEvents = aheadEventsMax;
    for (const other of this.#entriesAhead(entry, aheadBytes).slice(1)) {
      const cached = history.cached(other, false);
      if (cached !== undefined && this.#isSettled(cached) && cached.count <= leftEvents) {
        entries.push(other);
        blocks.push(cached);
        leftEvents -= cached.count;
      }
    }
    return this.#alive(entries, blocks)[0] as readonly number[];
  }

  /** Returns the size of the blocks that it has replaced. */
  #rewrite(entry: BlockEntry, block: HistoryBlock, aheadBytes: number): number {
    const { history } = this.#state;
    const alive = this.#aliveIn(entry, block, aheadBytes);
    const parts = [{ entry, block, alive }];
    if (alive.length > 0) {
      const neighbours = this.#neighbours(entry, sizeOf(block, alive));
      const blocks = this.#blocksOf(neighbours);
      const entries = neighbours.filter((_, at) => this.#isSettled(blocks[at] as HistoryBlock));
      const settled = blocks.filter((neighbour) => this.#isSettled(neighbour));
      this.#alive(entries, settled).forEach((otherAlive, at) => {
        const [other, neighbour] = [entries[at] as BlockEntry, settled[at] as HistoryBlock];
        parts.push({ entry: other, block: neighbour, alive: otherAlive });
      });
    }
    const size = parts.reduce((sum, part) => sum + sizeOf(part.block, part.alive), 0);
    parts.sort((a, b) => a.entry.revision - b.entry.revision || a.entry.sub - b.entry.sub);
    const joined = size === 0 ? undefined : HistoryBlock.make(size + 64, 0);
    for (const part of parts) {
      this.#state.compactedVersions += part.block.count - part.alive.length;
      // It may have been marked before the store was opened.
      this.#state.unsweptBytes = Math.max(0, this.#state.unsweptBytes - part.entry.deadBytes);
      if (joined !== undefined) {
        appendAll(joined, part.block, part.alive);
      }
      this.#forget(part.block, part.alive);
    }
    history.replaceBlocks(
      parts.map((part) => part.entry),
      joined,
    );
    return parts.reduce((sum, part) => sum + part.entry.sizeBytes, 0);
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

/** Adjacent events are copied together. */
function appendAll(joined: HistoryBlock, block: HistoryBlock, indexes: readonly number[]): void {
  for (let at = 0; at < indexes.length;) {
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
