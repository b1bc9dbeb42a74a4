// Determines, for a scan of history, which events were the newest of their keys at a revision,
// without a search in the index for each (docs/architecture/storage.md). The store must not change
// meanwhile.
//
// The index is read in its own order, and the positions that it names are kept in sorted runs. For
// keys that were changed after the revision, the later history is read in its order: their first
// change names the event that it replaced. If the positions are too many, only the earlier ones are
// kept, and both are read again for the rest.

import { CorruptionError, crc32c, emptyBytes, lowerBound } from "../../../base/index.ts";
import { blockName } from "../cache/block-cache.ts";
import type { BlockName } from "../cache/cached-blocks.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { isDeletedAt, modRevisionAt, modSubAt } from "../tree/key-entry.ts";
import { visitEntries } from "../tree/page-walk.ts";
import type { Page } from "../tree/page.ts";
import { scanFrom } from "../history/scan-history.ts";
import type { StoreState } from "../state.ts";

/** Positions may take twice the store's budget, 8 bytes each. */
const budgetBytesPerPosition = 4;
const runsMax = 128;
/** Entries of the index that one step looks at, and pages that it asks for together. */
const stepEntries = 2_048;
const stepPages = 32;
/** What stays of the positions when they have become too many. */
const keptShare = 3 / 4;
/** A position is one number: its revision, counted from the first one, and its sub below this. */
const subsMax = 2 ** 20;

interface Run {
  positions: Float64Array;
  /** The walk has passed those before. */
  next: number;
}

export class NewestPositions {
  readonly #state: StoreState;
  readonly #revision: number;
  readonly #checksKeys: boolean;
  readonly #positionsMax: number;
  #firstRevision = 0;
  /** Positions from `#from` to before `#end` are known, once `readOn` has ended. */
  #from = 0;
  #end = 0;
  /** Where reading the index continues; undefined when it is done. */
  #nextKey: Uint8Array | undefined;
  /** The same for the later history. */
  #nextEvent: { readonly revision: number; readonly sub: number } | undefined;
  #unsorted: number[] = [];
  #runs: Run[] = [];
  #prepared: BlockName | undefined;
  /** Of that block. */
  readonly #newest = new Set<number>();
  #passes = 0;
  /** Sums over the compacted events and their keys: as the index names them, and as history has. */
  #indexSum = 0;
  #historySum = 0;

  /** `checksKeys`: whether `checkKeys` will be called. */
  constructor(state: StoreState, revision: number, { checksKeys }: { checksKeys: boolean }) {
    this.#checksKeys = checksKeys;
    this.#state = state;
    this.#revision = revision;
    this.#positionsMax = state.config.memoryBudgetBytes / budgetBytesPerPosition;
  }

  /** Collects some positions if that is due; false if it is not. May throw MissingRecords. */
  readOn(): boolean {
    if (this.#nextKey !== undefined) {
      this.#readIndex(this.#nextKey);
    } else if (this.#nextEvent !== undefined) {
      this.#readLater(this.#nextEvent.revision, this.#nextEvent.sub);
    } else {
      return false;
    }
    if (this.#nextEvent === undefined || this.#unsorted.length >= this.#positionsMax / runsMax) {
      this.#endRun();
    }
    return true;
  }

  /** Must be called for each block in order. False: `readOn` to its end, then call this again. */
  prepare({ firstRevision, firstSub, lastRevision, lastSub }: HistoryBlock): boolean {
    if (firstRevision > this.#state.compacted) {
      // All of its events count, whether they are the newest or not.
      return true;
    }
    if (this.#positionOf(firstRevision, firstSub) >= this.#end) {
      this.#firstRevision = firstRevision;
      this.#from = this.#positionOf(firstRevision, firstSub);
      this.#end = Number.MAX_SAFE_INTEGER;
      this.#nextKey = emptyBytes;
      this.#nextEvent = { revision: this.#revision + 1, sub: 0 };
      this.#runs = [];
      this.#passes++;
      return false;
    }
    const name = blockName(firstRevision, firstSub);
    if (name !== this.#prepared) {
      this.#prepared = name;
      this.#newest.clear();
      const beyond = this.#positionOf(lastRevision, lastSub) + 1;
      for (const run of this.#runs) {
        while ((run.positions[run.next] ?? beyond) < beyond) {
          this.#newest.add(run.positions[run.next++] as number);
        }
      }
    }
    return true;
  }

  /** For an event of the block that was prepared; undefined where only a search tells. */
  isNewest(revision: number, sub: number): boolean | undefined {
    const position = this.#positionOf(revision, sub);
    return sub >= subsMax - 1 || position >= this.#end ? undefined : this.#newest.has(position);
  }

  /** For `checkKeys`: to be called once for each event that was kept. */
  noteKept(block: HistoryBlock, index: number): void {
    const { pair } = this.#state;
    pair.read(block.bytes, block.fieldAt(index));
    const checksum = this.#checksumOf(pair.key, block.revisionAt(index), block.subAt(index));
    this.#historySum = (this.#historySum + checksum) >>> 0;
  }

  /** In the end. Positions alone do not tell whether an entry stands under the key of its event. */
  checkKeys(): void {
    if (this.#indexSum !== this.#historySum) {
      throw new CorruptionError("the index has other keys than the events that it names");
    }
  }

  #checksumOf(key: Uint8Array, revision: number, sub: number): number {
    return revision > this.#state.compacted ? 0 : crc32c(key, (revision * 31 + sub) % 2 ** 32);
  }

  #positionOf(revision: number, sub: number): number {
    return (revision - this.#firstRevision) * subsMax + Math.min(sub, subsMax - 1);
  }

  #readIndex(start: Uint8Array): void {
    const { keys, pager } = this.#state;
    const spans: (readonly [page: Page, from: number])[] = [];
    let entries = 0;
    let nextKey: Uint8Array | undefined;
    const take = (page: Page, from: number, to: number): boolean => {
      if (entries >= stepEntries && from < to) {
        nextKey = page.keyAt(from);
        return false;
      }
      entries += to - from;
      spans.push([page, from]);
      return true;
    };
    let missing = 0;
    visitEntries(keys, start, undefined, take, () => ++missing < stepPages);
    pager.throwIfMissing();
    this.#nextKey = nextKey;
    for (const [page, from] of spans) {
      for (let slot = from; slot < page.count; slot++) {
        const revision = modRevisionAt(page, slot);
        if (revision <= this.#revision && !isDeletedAt(page, slot)) {
          this.#add(revision, modSubAt(page, slot), this.#sumsKeys ? page.keyAt(slot) : undefined);
        }
      }
    }
  }

  #readLater(revision: number, sub: number): void {
    const { head, pair } = this.#state;
    const block = scanFrom(this.#state, revision, sub);
    this.#nextEvent = block && { revision: block.lastRevision, sub: block.lastSub + 1 };
    if (block === undefined) {
      return;
    }
    for (let index = block.lowerBound(revision, sub); index < block.count; index++) {
      head.read(block, index);
      const { previousRevision, previousSub } = head;
      // What a creating put follows is a tombstone or nothing.
      if (!head.created && previousRevision !== 0 && previousRevision <= this.#revision) {
        pair.read(block.bytes, head.fieldStart);
        this.#add(previousRevision, previousSub, this.#sumsKeys ? pair.key : undefined);
      }
    }
  }

  get #sumsKeys(): boolean {
    return this.#checksKeys && this.#passes === 1;
  }

  #add(revision: number, sub: number, key: Uint8Array | undefined): void {
    const position = this.#positionOf(revision, sub);
    if (position >= this.#from && position < this.#end && revision <= this.#state.compacted) {
      this.#unsorted.push(position);
    }
    if (key !== undefined) {
      this.#indexSum = (this.#indexSum + this.#checksumOf(key, revision, sub)) >>> 0;
    }
  }

  #endRun(): void {
    this.#runs.push({ positions: Float64Array.from(this.#unsorted).sort(), next: 0 });
    this.#unsorted = [];
    if (this.#countBelow(this.#end) <= this.#positionsMax) {
      return;
    }
    // By bisection. No run can stand for the others: keys may have been written in their order.
    for (let low = this.#from; this.#end - low > 1;) {
      const middle = low + Math.floor((this.#end - low) / 2);
      if (this.#countBelow(middle) > this.#positionsMax * keptShare) {
        this.#end = middle;
      } else {
        low = middle;
      }
    }
    for (const run of this.#runs) {
      const kept = lowerBound(run.positions, this.#end);
      run.positions = kept < run.positions.length ? run.positions.slice(0, kept) : run.positions;
    }
    this.#runs = this.#runs.filter(({ positions }) => positions.length > 0);
  }

  #countBelow(end: number): number {
    return this.#runs.reduce((sum, { positions }) => sum + lowerBound(positions, end), 0);
  }
}
