// Finds the rows of a range that have a certain value.
//
// Values lie scattered over history, and finding them is most of the cost. So a search leaves
// their hashes with each page that it has read as a whole (value-hashes.ts). Later ones read only
// pages that have changed, or that may have the value. The result is the same either way.

import { skipEqual } from "../../../base/index.ts";
import type { SearchQuery, SearchResult } from "../contract.ts";
import { modRevisionAt } from "../tree/key-entry.ts";
import type { Page } from "../tree/page.ts";
import { collect, latest } from "./row-walk.ts";
import { PairCollector } from "./rows.ts";
import type { StoreState } from "../state.ts";
import { shortHashOf, ValueHashes } from "./value-hashes.ts";

/** Pages near the start often change, so they get hashes only when found unchanged. */
const busyRows = 1_024;
/** Behind a missing record, as many rows are prefetched as were searched, and this many more. */
const aheadRowsMin = 8;
/** Of values that are prefetched, and of those that are read before a pause. */
const stepBytes = 8 * 1024 * 1024;

/** Wants what it misses together, and throws. */
export function search(
  state: StoreState,
  query: SearchQuery,
  revision: number = latest,
): SearchResult {
  const collector = new Search(state, query, revision);
  collect(state, collector, query.start, query.end, query.isReverse);
  const { ranks, keys, takenCount, valueBytes, pausedAt } = collector;
  return { ranks, keys, rowCount: takenCount, valueBytes, pausedAt };
}

class Search extends PairCollector {
  readonly ranks: number[] = [];
  readonly keys: Uint8Array[] = [];
  valueBytes = 0;
  pausedAt: Uint8Array | undefined;
  readonly #query: SearchQuery;
  #shortHash: number | undefined;
  /** Of the page that is being read. */
  #hashes: ValueHashes | undefined;
  #readRows = 0;
  #readBytes = 0;
  #aheadBytes = 0;

  constructor(state: StoreState, query: SearchQuery, revision: number) {
    super(state, query.limit, revision);
    this.#query = query;
  }

  override get isFull(): boolean {
    const { aheadCount } = this;
    const isFarAhead =
      aheadCount > 0 &&
      (aheadCount >= aheadRowsMin + this.takenCount || this.#aheadBytes > stepBytes);
    return isFarAhead || super.isFull;
  }

  override goBack(): Uint8Array | undefined {
    this.#aheadBytes = 0;
    return super.goBack();
  }

  override passes(page: Page, isWhole: boolean): boolean {
    const known = page.valueHashes;
    this.#hashes = isWhole && known === undefined ? this.#newHashes(page) : undefined;
    if (!isWhole || known === undefined || !this.#mayPass(page, known)) {
      return false;
    }
    if (this.state.pager.wantsAny) {
      this.skip(page.visible);
    } else {
      this.valueBytes += known.valueBytes;
      this.takePage(page, this.#query.isReverse);
    }
    return true;
  }

  /** A search must end at the same row as without the hashes. */
  #mayPass(page: Page, known: ValueHashes): boolean {
    const { value, limit, bytesMax } = this.#query;
    this.#shortHash ??= shortHashOf(value, 0, value.length);
    return (
      known.newest <= this.revision &&
      this.takenCount + page.visible <= limit &&
      this.valueBytes + known.valueBytes <= bytesMax &&
      !known.includes(this.#shortHash)
    );
  }

  #newHashes(page: Page): ValueHashes | undefined {
    const isWorthIt = page.wasPassed || this.takenCount >= busyRows;
    page.wasPassed = true;
    if (!isWorthIt) {
      return undefined;
    }
    let newest = 0;
    for (let slot = 0; slot < page.count; slot++) {
      newest = Math.max(newest, modRevisionAt(page, slot));
    }
    return newest <= this.revision ? new ValueHashes(page.visible, newest) : undefined;
  }

  protected override find(page: Page, slot: number): boolean {
    const sizeBytes = this.sizeAt(page, slot);
    const isFound = super.find(page, slot);
    this.#aheadBytes += isFound ? 0 : sizeBytes;
    return isFound;
  }

  protected take(page: Page, slot: number): void {
    const { bytes, valueStart, valueEnd } = this.state.pair;
    const { value, matchesMax, bytesMax, wantsKeys } = this.#query;
    const length = valueEnd - valueStart;
    this.valueBytes += length;
    this.#readBytes += length;
    this.#readRows++;
    this.#hashes?.add(bytes, valueStart, valueEnd);
    if (this.#hashes?.isComplete === true) {
      this.state.pager.keepHashes(page, this.#hashes);
      this.#hashes = undefined;
    }
    if (length === value.length && isAt(value, bytes, valueStart)) {
      this.ranks.push(this.takenCount - 1);
      if (wantsKeys) {
        this.keys.push(page.keyAt(slot));
      }
    }
    if (this.ranks.length === matchesMax || this.valueBytes > bytesMax) {
      this.end();
    } else if (this.#isPauseDue()) {
      this.pausedAt = page.keyAt(slot);
      this.end();
    }
  }

  /** A page in which a search pauses gets no hashes, so it is finished first. */
  #isPauseDue(): boolean {
    const { stepRows, limit } = this.#query;
    return (
      stepRows !== undefined &&
      this.takenCount < limit &&
      ((this.#readRows >= stepRows && this.#hashes === undefined) || this.#readBytes > stepBytes)
    );
  }
}

function isAt(value: Uint8Array, bytes: Uint8Array, start: number): boolean {
  for (let at = skipEqual(value, 0, bytes, start, value.length); at < value.length; at++) {
    if (value[at] !== bytes[start + at]) {
      return false;
    }
  }
  return true;
}
