// Tells a walk through history which events were the newest of their keys at a revision, without a
// search in the index for each (docs/decisions/backups.md). The store must not change meanwhile.
//
// The index is read in its own order, and the positions that it names are kept in sorted runs. If
// they are too many, only the earlier ones are kept, and the index is read again for the rest.

import { CorruptionError, crc32c, emptyBytes, lowerBound } from "../base/index.ts";
import { blockName } from "./block-cache.ts";
import type { BlockName } from "./cached-blocks.ts";
import type { HistoryBlock } from "./history-block.ts";
import { visitEntries } from "./page-walk.ts";
import type { Page } from "./page.ts";
import type { StoreState } from "./state.ts";
import { mayExistAt, seekReplacement } from "./versions.ts";

/** Positions may take twice the store's budget, 8 bytes each. */
const budgetBytesPerPosition = 4;
const runsMax = 128;
/** Entries of the index that one step looks at, and pages that it asks for together. */
const stepEntries = 2_048;
const stepPages = 32;
/** And blocks that it reads for keys which were changed later. */
const stepHistoryBytes = 512 * 1024;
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
  readonly #positionsMax: number;
  #firstRevision = 0;
  /** Positions from `#from` to before `#end` are known, once the index is read. */
  #from = 0;
  #end = 0;
  /** Where reading the index goes on; undefined when it is done. */
  #nextKey: Uint8Array | undefined;
  #unsorted: number[] = [];
  #runs: Run[] = [];
  #prepared: BlockName | undefined;
  /** Of that block. */
  readonly #newest = new Set<number>();
  #passes = 0;
  /** Sums over the compacted events and their keys: as the index names them, and as history has. */
  #indexSum = 0;
  #historySum = 0;

  constructor(state: StoreState, revision: number) {
    this.#state = state;
    this.#revision = revision;
    this.#positionsMax = state.config.memoryBudgetBytes / budgetBytesPerPosition;
  }

  /** Reads a piece of the index if that is due; false if it is not. May throw MissingRecords. */
  readOn(): boolean {
    if (this.#nextKey === undefined) {
      return false;
    }
    this.#readIndex(this.#nextKey);
    return true;
  }

  /** To be called for each block in order. False: `readOn` to its end, then call this again. */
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
    const { keys, entry, head, pager, config } = this.#state;
    const found: number[] = [];
    let entries = 0;
    let historyBytes = 0;
    let nextKey: Uint8Array | undefined;
    let sum = this.#indexSum;
    const add = (page: Page, slot: number, revision: number, sub: number): void => {
      found.push(this.#positionOf(revision, sub));
      if (this.#passes === 1) {
        sum = (sum + this.#checksumOf(page.keyAt(slot), revision, sub)) >>> 0;
      }
    };
    const take = (page: Page, from: number, to: number): boolean => {
      for (let slot = from; slot < to; slot++) {
        if (entries++ >= stepEntries || historyBytes >= stepHistoryBytes) {
          nextKey = page.keyAt(slot);
          return false;
        }
        entry.read(page, slot);
        if (entry.mod > this.#revision) {
          if (!mayExistAt(entry, this.#revision)) {
            continue;
          }
          historyBytes += Math.max(entry.size, config.blockSizeBytesTarget);
          if (seekReplacement(this.#state, entry, this.#revision) === "found") {
            add(page, slot, head.previousRevision, head.previousSub);
          }
        } else if (!entry.deleted) {
          add(page, slot, entry.mod, entry.sub);
        }
      }
      return true;
    };
    let missing = 0;
    visitEntries(keys, start, undefined, take, () => ++missing < stepPages);
    pager.throwIfMissing();
    this.#nextKey = nextKey;
    this.#indexSum = sum;
    for (const position of found) {
      if (position >= this.#from && position < this.#end) {
        this.#unsorted.push(position);
      }
    }
    if (nextKey === undefined || this.#unsorted.length >= this.#positionsMax / runsMax) {
      this.#endRun();
    }
  }

  #endRun(): void {
    this.#runs.push({ positions: Float64Array.from(this.#unsorted).sort(), next: 0 });
    this.#unsorted = [];
    const all = this.#runs.map(({ positions }) => positions);
    if (all.reduce((sum, { length }) => sum + length, 0) > this.#positionsMax) {
      // Each run is a sample of all, so this is about the median.
      const longest = all.reduce((a, b) => (b.length > a.length ? b : a));
      this.#end = (longest[longest.length >> 1] as number) + 1;
      for (const run of this.#runs) {
        run.positions = run.positions.slice(0, lowerBound(run.positions, this.#end));
      }
    }
  }
}
