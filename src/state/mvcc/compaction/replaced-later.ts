// Collects the events up to a revision that later events have replaced. A read at that revision
// still sees them, although the index names newer ones.
//
// The pointers of a key's events tell the same (history/versions.ts), but each of them leads to
// another block, mostly on disk. This reads the newer history once, in order, for all keys.

import { PositionSet } from "./position-set.ts";
import { scanFrom } from "../history/scan-history.ts";
import type { StoreState } from "../state.ts";

export class ReplacedLater {
  readonly #state: StoreState;
  readonly #upTo: number;
  readonly #replaced: PositionSet;
  #isComplete = true;
  /** Where reading continues. */
  #revision: number;
  #sub = 0;

  constructor(state: StoreState, upTo: number) {
    this.#state = state;
    this.#upTo = upTo;
    this.#replaced = new PositionSet(state.config.memoryBudgetBytes);
    this.#revision = upTo + 1;
  }

  get memoryBytes(): number {
    return this.#replaced.memoryBytes;
  }

  /** Whether all of history has been read. */
  get isCurrent(): boolean {
    return this.#revision > this.#state.revision;
  }

  /** Reads what is new of the next block, and returns its size. May throw MissingRecords. */
  readOn(aheadBytes: number): number {
    const { head } = this.#state;
    const block = scanFrom(this.#state, this.#revision, this.#sub, aheadBytes);
    if (block === undefined) {
      this.#revision = this.#state.revision + 1;
      this.#sub = 0;
      return 0;
    }
    const from = block.lowerBound(this.#revision, this.#sub);
    for (let index = from; index < block.count; index++) {
      head.read(block, index);
      const { previousRevision: revision, previousSub: sub } = head;
      // What a creating put follows is a tombstone or nothing.
      if (!head.created && revision <= this.#upTo && PositionSet.canHold(revision, sub)) {
        this.#isComplete &&= this.#replaced.add(revision, sub);
      }
    }
    this.#revision = block.lastRevision;
    this.#sub = block.lastSub + 1;
    return block.end - block.offsetAt(from);
  }

  /** Whether the put at a position is one of them; undefined if that is not known. */
  has(revision: number, sub: number): boolean | undefined {
    if (this.#replaced.has(revision, sub)) {
      return true;
    }
    const isKnown = this.#isComplete && this.isCurrent && PositionSet.canHold(revision, sub);
    return isKnown ? false : undefined;
  }
}
