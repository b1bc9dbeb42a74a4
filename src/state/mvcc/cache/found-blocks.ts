// Remembers the blocks that one key scan has visited. The elements of a large collection mostly
// were written together, in another order than theirs: so the walk comes back to each block again
// and again, and would search for it in the block tree each time.

import { CorruptionError } from "../../../base/index.ts";
import { readBlockEntry } from "../tree/block-entry.ts";
import { isAtOrAfter } from "../history/block-starts.ts";
import { HistoryBlock } from "../history/history-block.ts";
import type { History } from "../history/history.ts";
import type { Page } from "../tree/page.ts";

/** Positions from the first to the last: of a block, or of one that is not in memory. */
interface Span {
  readonly firstRevision: number;
  readonly firstSub: number;
  readonly lastRevision: number;
  readonly lastSub: number;
}

/** To insert among more takes longer than a search in the block tree. */
const spansMax = 4_096;

export class FoundBlocks {
  /** In order. */
  readonly #spans: Span[] = [];
  /** The one that was found or added last. */
  #last: Span | undefined;
  readonly #history: History;
  /** What `find` has found; any block before that. */
  block: HistoryBlock;
  index = -1;

  constructor(history: History) {
    this.#history = history;
    this.block = history.tail;
  }

  /** Finds an event that must exist. False when a record is missing, which is wanted then. */
  find(revision: number, sub: number): boolean {
    const known = this.#seek(revision, sub);
    if (known !== "none") {
      return known === "found";
    }
    const history = this.#history;
    const result = history.seek(revision, sub);
    if (result === "none") {
      throw new CorruptionError(`event ${revision}.${sub} is missing from history`);
    }
    if (result === "found") {
      this.block = history.block;
      this.index = history.index;
      this.#add(history.block);
    } else if (history.missingSlot >= 0) {
      this.#addMissing(history.tree.page, history.missingSlot);
    }
    return result === "found";
  }

  /** "none" when the walk has not come to the block of this position yet. */
  #seek(revision: number, sub: number): "found" | "missing" | "none" {
    if (!has(this.#last, revision, sub)) {
      this.#last = this.#spans[this.#countUpTo(revision, sub) - 1];
    }
    const span = this.#last;
    if (!has(span, revision, sub)) {
      return "none";
    }
    if (!(span instanceof HistoryBlock)) {
      return "missing";
    }
    this.block = span;
    this.index = span.indexOf(revision, sub);
    // Of some blocks only a part is in memory.
    return this.index < 0 ? "none" : "found";
  }

  #add(span: Span): void {
    if (this.#spans.length < spansMax) {
      this.#spans.splice(this.#countUpTo(span.firstRevision, span.firstSub), 0, span);
    }
    this.#last = span;
  }

  /** The block of this entry of the block tree is wanted. */
  #addMissing(page: Page, slot: number): void {
    if (slot + 1 < page.count) {
      const first = readBlockEntry(page, slot);
      const next = readBlockEntry(page, slot + 1);
      this.#add({
        firstRevision: first.revision,
        firstSub: first.sub,
        lastRevision: next.revision,
        lastSub: next.sub - 1,
      });
    }
  }

  /** How many begin at a position or before. */
  #countUpTo(revision: number, sub: number): number {
    const spans = this.#spans;
    let low = 0;
    let high = spans.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { firstRevision, firstSub } = spans[middle] as Span;
      if (isAtOrAfter(revision, sub, firstRevision, firstSub)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}

function has(span: Span | undefined, revision: number, sub: number): span is Span {
  return (
    span !== undefined &&
    isAtOrAfter(revision, sub, span.firstRevision, span.firstSub) &&
    isAtOrAfter(span.lastRevision, span.lastSub, revision, sub)
  );
}
