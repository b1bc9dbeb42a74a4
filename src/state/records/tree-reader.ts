// Reads the tree below a top page: that of the store, or the copy that a pinned reader has.

import { emptyBytes, readU64 } from "../../base/index.ts";
import type { BlockCache } from "./block-cache.ts";
import { childFor, childId, childStamp } from "./branch.ts";
import {
  type DataReader,
  type Difference,
  numberMark,
  type PinnedReader,
  type Presence,
  type ReadAhead,
  type ReadSteps,
  type RowQuery,
  type RowVisitor,
  type SearchQuery,
  type SearchResult,
  type ValueRow,
} from "./contract.ts";
import type { Deletions } from "./deletions.ts";
import { Frames } from "./frames.ts";
import { isApart, recordBytesOf, revisionAt, revisionBytes, valueHeadAt } from "./leaf.ts";
import { endOf, keyEndOf, Page } from "./page.ts";
import { KeyScan, RowScan, Scan, SearchScan, valueOf, VisitScan } from "./scans.ts";
import { firstDifference } from "./tree-difference.ts";

/** What one step of a long read visits. */
const stepBytes = 2 * 1024 * 1024;

/** The top page of a pin needs no whole frame. */
const topFrameBytes = 64;

export interface Tree {
  /** A branch above the root, which is stored with the totals. It is empty while the tree is. */
  readonly top: Page;
  readonly cache: BlockCache;
  readonly deletions: Deletions;
}

export class TreeReader implements DataReader {
  protected readonly tree: Tree;
  /** Of the leaf that `#locate` has found last. */
  #bytes: Uint8Array = emptyBytes;

  constructor(tree: Tree) {
    this.tree = tree;
  }

  /** Where the entry of the key begins in `#bytes`; -1 without one. */
  #locate(key: Uint8Array): number {
    const { top, cache } = this.tree;
    let page = top;
    if (top.count === 0) {
      return -1;
    }
    do {
      const slot = childFor(page, key);
      const child = cache.page(childId(page, slot), childStamp(page, slot));
      if (child === undefined) {
        throw cache.takeMissing();
      }
      page = child;
    } while (page.height > 0);
    const slot = page.find(key);
    this.#bytes = page.bytes;
    return slot < 0 ? -1 : page.entryAt(slot);
  }

  value(key: Uint8Array): Uint8Array | undefined {
    const entry = this.#locate(key);
    return entry < 0 ? undefined : valueOf(this.tree.cache, this.#bytes, entry);
  }

  presence(key: Uint8Array): Presence {
    const entry = this.#locate(key);
    if (entry < 0) {
      return undefined;
    }
    const bytes = this.#bytes;
    const payload = keyEndOf(bytes, entry);
    const at = payload + (isApart(bytes, payload) ? valueHeadAt : revisionBytes);
    const length = endOf(bytes, entry) - at;
    if (length > 0 && bytes[at] === 0) {
      return "zero";
    }
    // A greater number is left to the value.
    const isNumber = length > 8 && bytes[at] === numberMark && bytes[at + 1] === 0;
    const number = isNumber && bytes[at + 2] === 0 ? readU64(bytes, at + 1) : 0;
    return number === 0 ? valueOf(this.tree.cache, bytes, entry) : number;
  }

  revisionOf(key: Uint8Array): number {
    const entry = this.#locate(key);
    return entry < 0 ? 0 : revisionAt(this.#bytes, keyEndOf(this.#bytes, entry));
  }

  isUnchangedSince(key: Uint8Array, revision: number): boolean {
    return (this.revisionOf(key) || this.tree.deletions.lastWriteOf(key)) <= revision;
  }

  recordBytes(key: Uint8Array): number {
    const entry = this.#locate(key);
    return entry < 0 ? 0 : recordBytesOf(this.#bytes, entry);
  }

  count(start: Uint8Array, end: Uint8Array): number {
    const { top, cache } = this.tree;
    return new Scan(cache, 1, false, Number.MAX_SAFE_INTEGER).run(top, start, end).passed;
  }

  keyAt(start: Uint8Array, end: Uint8Array, rank: number): Uint8Array | undefined {
    const { top, cache } = this.tree;
    return new KeyScan(cache, 1, false, rank).run(top, start, end).keys[0];
  }

  rows(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    readAhead?: ReadAhead,
  ): readonly ValueRow[] {
    const scan = new RowScan(this.tree.cache, limit, isReverse);
    scan.readAhead = readAhead;
    scan.run(this.tree.top, start, end);
    if (readAhead !== undefined) {
      readAhead.bytesLeft -= scan.takenBytes;
    }
    return scan.rows;
  }

  keys(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    bytesMax: number = Number.POSITIVE_INFINITY,
  ): readonly Uint8Array[] {
    const scan = new KeyScan(this.tree.cache, limit, isReverse);
    scan.bytesLeft = bytesMax;
    return scan.run(this.tree.top, start, end).keys;
  }

  search(query: SearchQuery): SearchResult {
    const scan = new SearchScan(this.tree.cache, query);
    const { ranks, keys, rowCount, valueBytes, pausedAt } = scan.run(
      this.tree.top,
      query.start,
      query.end,
    );
    return { ranks, keys, rowCount, valueBytes, pausedAt };
  }

  visit(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    wantsValues: boolean,
    visitor: RowVisitor,
  ): void {
    const { top, cache } = this.tree;
    new VisitScan(cache, limit, isReverse, wantsValues, visitor).run(top, start, end);
  }
}

export class PinnedTree extends TreeReader implements PinnedReader {
  readonly #release: () => void;
  readonly #stepRows: number;

  constructor(tree: Tree, release: () => void, stepRows: number) {
    const top = new Page(0, 0, tree.top.height, new Frames(topFrameBytes));
    top.fill([[tree.top, 0, tree.top.count]]);
    super({ ...tree, top });
    this.#release = release;
    this.#stepRows = stepRows;
  }

  release(): void {
    this.#release();
  }

  firstDifference(other: PinnedReader, start: Uint8Array, end: Uint8Array): Difference | undefined {
    const { top, cache } = this.tree;
    return other instanceof PinnedTree && other.tree.cache === cache
      ? firstDifference(cache, [top, other.tree.top], start, end)
      : undefined;
  }

  *visitInSteps(query: RowQuery, visitor: RowVisitor): ReadSteps<void> {
    const { start, end, limit, isReverse, wantsValues } = query;
    const { top, cache } = this.tree;
    let shownCount = 0;
    let isDone = limit === 0;
    while (!isDone) {
      // A step that has missed a block is called again, and goes on behind what it has shown.
      const goal = Math.min(limit, shownCount + this.#stepRows);
      let bytesLeft = stepBytes;
      yield () => {
        const rows = bytesLeft < 0 ? 0 : goal - shownCount;
        const scan = new VisitScan(cache, rows, isReverse, wantsValues, visitor, shownCount);
        scan.bytesLeft = bytesLeft;
        try {
          scan.run(top, start, end);
        } finally {
          shownCount += scan.shownCount;
          bytesLeft = scan.bytesLeft;
        }
        isDone = scan.left > 0 || shownCount === limit;
      };
    }
  }
}
