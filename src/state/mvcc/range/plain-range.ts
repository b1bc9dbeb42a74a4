// The fast path for ranges in key order without filters. For each key this reads its page entry and
// creates a view of its pair in the history block. Pages whose pairs are joined already
// (joined-pairs.ts) are answered from there. Ranges that want keys only need no history at all.

import { CorruptionError } from "../../../base/index.ts";
import type { RangeQuery, RangeResult, StoredKeyValue } from "../contract.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { eventSizeAt, isDeletedAt, modRevisionAt, modSubAt } from "../tree/key-entry.ts";
import type { JoinedPairs } from "./joined-pairs.ts";
import { KeyOnlyPairs } from "./key-only-pairs.ts";
import { splitPairs } from "../history/key-value-codec.ts";
import { visitEntries } from "../tree/page-walk.ts";
import type { Page } from "../tree/page.ts";
import type { StoreState } from "../state.ts";
import { seekVersion } from "../history/versions.ts";
import { nextVisible } from "../tree/visible-slots.ts";

/**
 * A range with a bound on its size also ends when it has needed this much history to find old
 * versions. All that must be in memory together, also for their keys alone.
 */
const searchedBytesMax = 8 * 1024 * 1024;

/** `kvs` is made when asked for: an answer takes the fields. */
class PlainResult implements RangeResult {
  readonly fields: readonly Uint8Array[];
  readonly more: boolean;
  readonly isCut: boolean;
  readonly count: number;
  readonly countedTo: Uint8Array | undefined;
  #kvs: readonly StoredKeyValue[] | undefined;

  constructor({ list, more, isCut }: Fields, count: number, countedTo: Uint8Array | undefined) {
    this.fields = list;
    this.more = more;
    this.isCut = isCut;
    this.count = count;
    this.countedTo = countedTo;
  }

  get kvs(): readonly StoredKeyValue[] {
    this.#kvs ??= this.fields.flatMap(splitPairs);
    return this.#kvs;
  }
}

/**
 * The pairs of [start, end) at a revision (Infinity = latest), up to the query's limit and size.
 * `count` is of all keys of the range, or as far as the state's bounds of counting say.
 */
export function plainRange(
  state: StoreState,
  query: RangeQuery,
  revision: number,
  start: Uint8Array,
  end: Uint8Array | undefined,
  count: number,
): RangeResult {
  const fields = new Fields(state, query, revision);
  fields.collect(start, end);
  state.pager.throwIfMissing();
  return new PlainResult(fields, count, state.countBounds.countedTo);
}

class Fields {
  readonly #state: StoreState;
  readonly #revision: number;
  readonly #max: number;
  readonly #bytesMax: number;
  readonly #keysOnly: KeyOnlyPairs | undefined;
  readonly list: Uint8Array[] = [];
  /** Where the last pair was found. */
  #last: HistoryBlock | undefined;
  /** Keys that existed, and those that a missing page may hold. */
  #found = 0;
  /** What their events take in history, roughly. */
  #eventBytes = 0;
  /** Of blocks that were looked into or wanted for old versions. */
  #searchedBytes = 0;
  /** There is a key behind those collected. */
  more = false;

  constructor(state: StoreState, query: RangeQuery, revision: number) {
    this.#state = state;
    this.#revision = revision;
    this.#max = query.limit > 0 ? query.limit : Number.POSITIVE_INFINITY;
    this.#bytesMax = query.sizeBytesMax ?? Number.POSITIVE_INFINITY;
    this.#keysOnly = query.keysOnly ? new KeyOnlyPairs(this.list) : undefined;
  }

  /** What was collected stops short of the limit. */
  get isCut(): boolean {
    return this.more && this.#found < this.#max;
  }

  collect(start: Uint8Array, end: Uint8Array | undefined): void {
    visitEntries(
      this.#state.keys,
      start,
      end,
      (page, from, to) => this.#addSpan(page, from, to),
      (visible) => {
        // What a missing page held at an old revision is not known: assume it may be enough.
        this.#found += this.#revision === Number.POSITIVE_INFINITY ? visible : Math.max(visible, 1);
        return this.#found < this.#max;
      },
      this.#revision,
    );
    this.#keysOnly?.flush();
  }

  #addSpan(page: Page, from: number, to: number): boolean {
    const { pager } = this.#state;
    const { joined } = page;
    const wantsPairs = this.#keysOnly === undefined;
    if (wantsPairs && joined?.covers(from, to) === true && joined.newest <= this.#revision) {
      this.#addJoined(joined, from, to);
      return !this.more;
    }
    const found = this.#found;
    const listed = this.list.length;
    const isLatest = this.#revision === Number.POSITIVE_INFINITY;
    for (let slot = from; slot < to; slot++) {
      slot = isLatest ? nextVisible(page, slot) : slot;
      if (slot >= to) {
        break;
      }
      this.#add(page, slot);
      if (this.more || pager.wantsEnough) {
        return false;
      }
    }
    const hasAll = this.#found - found === this.list.length - listed;
    if (wantsPairs && hasAll && isLatest) {
      pager.joined.passed(page, from, to, this.list.slice(listed));
    }
    return true;
  }

  #addJoined(joined: JoinedPairs, from: number, to: number): void {
    joined.touched = true;
    let slot = from;
    for (; slot < to; slot++) {
      const length = joined.lengthAt(slot);
      if (length > 0) {
        if (this.#isFull()) {
          this.more = true;
          break;
        }
        this.#found++;
        this.#eventBytes += length;
      }
    }
    const fields = joined.slice(from, slot);
    if (fields.length > 0) {
      this.list.push(fields);
    }
  }

  /** No getter, since V8 does not inline private ones. */
  #isFull(): boolean {
    return (
      this.#found >= this.#max ||
      this.#eventBytes >= this.#bytesMax ||
      (this.#searchedBytes >= searchedBytesMax && this.#found > 0)
    );
  }

  #add(page: Page, slot: number): void {
    const mod = modRevisionAt(page, slot);
    const isNow = mod <= this.#revision;
    if (isNow && isDeletedAt(page, slot)) {
      return;
    }
    const isFull = this.#isFull();
    if (isNow && isFull) {
      this.more = true;
      return;
    }
    const { history, entry, pair } = this.#state;
    if (this.#keysOnly !== undefined && isNow) {
      entry.read(page, slot);
      this.#found++;
      this.#eventBytes += this.#keysOnly.add(page, slot, entry);
      return;
    }
    const result = isNow ? this.#seek(mod, modSubAt(page, slot)) : this.#seekOld(page, slot);
    if (result === "none") {
      return;
    }
    if (isFull) {
      this.more = true;
      return;
    }
    this.#found++;
    if (result === "missing") {
      this.#eventBytes += isNow ? eventSizeAt(page, slot) : 0;
      return;
    }
    const { block, index } = history;
    if (this.#keysOnly !== undefined) {
      pair.read(block.bytes, block.fieldAt(index));
      this.#eventBytes += this.#keysOnly.add(page, slot, pair);
      return;
    }
    this.#last = block;
    const field = block.bytes.subarray(block.fieldAt(index), block.endAt(index));
    this.#eventBytes += field.length;
    this.list.push(field);
  }

  /** Neighbours by key are often neighbours in history: the block of the last one comes first. */
  #seek(revision: number, sub: number): "found" | "missing" {
    const { history } = this.#state;
    const last = this.#last;
    if (last !== undefined && revision >= last.firstRevision && revision <= last.lastRevision) {
      const index = last.indexOf(revision, sub);
      if (index >= 0) {
        history.block = last;
        history.index = index;
        return "found";
      }
    }
    const result = history.seek(revision, sub);
    if (result === "none") {
      throw new CorruptionError(`event ${revision}.${sub} is missing from history`);
    }
    return result;
  }

  #seekOld(page: Page, slot: number): "found" | "none" | "missing" {
    const state = this.#state;
    const beforeBytes = state.versionBytes + state.pager.wantedBytes;
    state.entry.read(page, slot);
    const result = seekVersion(state, state.entry, this.#revision);
    if (Number.isFinite(this.#bytesMax)) {
      this.#searchedBytes += state.versionBytes + state.pager.wantedBytes - beforeBytes;
    }
    return result;
  }
}
