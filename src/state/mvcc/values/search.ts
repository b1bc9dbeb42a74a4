// Finds the rows of a range that have a certain value.

import { isAt } from "../../../base/index.ts";
import type { SearchQuery, SearchResult } from "../../records/contract.ts";
import type { Page } from "../tree/page.ts";
import { collect, latest } from "./row-walk.ts";
import { PairCollector } from "./rows.ts";
import type { StoreState } from "../state.ts";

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

  #isPauseDue(): boolean {
    const { stepRows, limit } = this.#query;
    return (
      stepRows !== undefined &&
      this.takenCount < limit &&
      (this.takenCount >= stepRows || this.valueBytes > stepBytes)
    );
  }
}
