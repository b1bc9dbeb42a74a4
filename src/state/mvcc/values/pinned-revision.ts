// A snapshot read: the values of a store at one revision, while it keeps changing. The revision may
// be compacted meanwhile: that frees nothing until the reader is released.

import type {
  PinnedReader,
  Presence,
  ReadAhead,
  ReadSteps,
  RowQuery,
  RowVisitor,
  SearchQuery,
  SearchResult,
  ValueRow,
} from "../../records/contract.ts";
import { modRevisionAt } from "../tree/key-entry.ts";
import type { PairReader } from "../history/key-value-codec.ts";
import { countKeys, isUnchangedSince, readPresence, readValue } from "./latest.ts";
import { readMeta } from "../range/range.ts";
import { visitInSteps } from "./chunked-rows.ts";
import { readKeys, readRows, visitRows } from "./rows.ts";
import { search } from "./search.ts";
import type { StoreState } from "../state.ts";
import { metaOf } from "../transaction/transaction.ts";
import { seekVersion } from "../history/versions.ts";

export class PinnedRevision implements PinnedReader {
  readonly #state: StoreState;
  readonly #revision: number;

  constructor(state: StoreState) {
    this.#state = state;
    this.#revision = state.revision;
    state.pinned.push(this.#revision);
  }

  release(): void {
    const { pinned } = this.#state;
    pinned.splice(pinned.indexOf(this.#revision), 1);
  }

  get #whole(): StoreState {
    this.#state.throwIfHalfWritten();
    return this.#state;
  }

  revisionOf(key: Uint8Array): number {
    return this.#read(key, readMeta, metaOf)?.modRevision ?? 0;
  }

  value(key: Uint8Array): Uint8Array | undefined {
    return this.#read(key, readValue, ({ value }) => value);
  }

  presence(key: Uint8Array): Presence {
    return this.#read(key, readPresence, ({ value }) => (value[0] === 0 ? "zero" : value));
  }

  isUnchangedSince(key: Uint8Array, revision: number): boolean {
    return isUnchangedSince(this.#whole, key, revision);
  }

  /** What `ofLatest` tells of a key that was not changed since, else `ofPast` of its pair then. */
  #read<T>(
    key: Uint8Array,
    ofLatest: (state: StoreState, key: Uint8Array) => T,
    ofPast: (pair: PairReader) => T,
  ): T | undefined {
    const state = this.#whole;
    const { keys, entry, history, pager, pair } = state;
    const slot = keys.locate(key);
    if (slot < 0 || modRevisionAt(keys.page, slot) <= this.#revision) {
      return ofLatest(state, key);
    }
    entry.read(keys.page, slot);
    const result = seekVersion(state, entry, this.#revision);
    pager.throwIfMissing();
    if (result !== "found") {
      return undefined;
    }
    pair.read(history.block.bytes, history.block.fieldAt(history.index));
    return ofPast(pair);
  }

  count(start: Uint8Array, end: Uint8Array): number {
    return countKeys(this.#whole, start, end, this.#revision);
  }

  keyAt(start: Uint8Array, end: Uint8Array, rank: number): Uint8Array | undefined {
    return this.keys(start, end, rank + 1, false)[rank];
  }

  rows(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    readAhead?: ReadAhead,
  ): ValueRow[] {
    return readRows(this.#whole, start, end, limit, isReverse, this.#revision, readAhead);
  }

  keys(start: Uint8Array, end: Uint8Array, limit: number, isReverse: boolean): Uint8Array[] {
    return readKeys(this.#whole, start, end, limit, isReverse, this.#revision);
  }

  search(query: SearchQuery): SearchResult {
    return search(this.#whole, query, this.#revision);
  }

  visit(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    wantsValues: boolean,
    visitor: RowVisitor,
  ): void {
    visitRows(this.#whole, start, end, limit, isReverse, wantsValues, visitor, this.#revision);
  }

  visitInSteps(query: RowQuery, visitor: RowVisitor): ReadSteps<void> {
    return visitInSteps(this.#state, this.#revision, query, visitor);
  }
}
