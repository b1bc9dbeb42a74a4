// Evaluates ranges by etcd's rules for revision, limit, filters and sorting.
//
// - `count` is the number of keys in the range at that revision, regardless of limit and filters.
// - With a filter, or an order other than "none", the whole range is filtered, then sorted, then
//   cut.
// - A target other than the key with order "none" sorts ascending, but only the first limit + 1
//   keys. This quirk of etcd is visible to clients.
// - Keys with equal values stay in key order. (etcd leaves their order open.)
//
// The directory counts the keys between the two pages at the borders. Keys are read up to the
// limit, and values only for the returned pairs.

import {
  compareBytes,
  CorruptionError,
  hasFilter,
  noLease,
  successor,
} from "../../../base/index.ts";
import type { LeaseId } from "../../../base/index.ts";
import type { KeyMeta, RangeQuery, RangeResult, StoredKeyValue } from "../contract.ts";
import type { Group, PageRef } from "../tree/directory.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { existenceAt, isDeletedAt, modRevisionAt, modSubAt } from "../tree/key-entry.ts";
import type { KeyEntry } from "../tree/key-entry.ts";
import { isSingleKey, toBounds } from "../key-range.ts";
import { encodeKeyOnly, type PairNumbers, PairView } from "../history/key-value-codec.ts";
import { countVisible, visitEntries } from "../tree/page-walk.ts";
import type { Page } from "../tree/page.ts";
import { plainRange } from "./plain-range.ts";
import { readKeys } from "../values/rows.ts";
import type { StoreState } from "../state.ts";
import { metaOf } from "../transaction/transaction.ts";
import { existedAt, isNewestAt, seekVersion } from "../history/versions.ts";
import { nextVisible, visibleBefore } from "../tree/visible-slots.ts";

/** One key of the answer, before its pair is encoded. */
interface Row {
  readonly key: Uint8Array | undefined;
  readonly mod: number;
  readonly sub: number;
  readonly create: number;
  readonly version: number;
  readonly lease: LeaseId;
  block: HistoryBlock | undefined;
  index: number;
}

const emptyResult: RangeResult = { kvs: [], more: false, count: 0 };

export function range(state: StoreState, query: RangeQuery): RangeResult {
  const revision =
    query.revision === 0 || query.revision >= state.visibleRevision
      ? Number.POSITIVE_INFINITY
      : query.revision;
  if (isSingleKey(query)) {
    return rangeOne(state, query, revision);
  }
  const { start, end, empty } = toBounds(query);
  if (empty) {
    return emptyResult;
  }
  const isPlainRange = !query.countOnly && isInKeyOrder(query);
  const isCounted = !isPlainRange || query.uncounted !== true;
  state.countBounds.begin(query.countPagesMax);
  const count = isCounted ? countAt(state, start, end, revision) : 0;
  if (isPlainRange) {
    return plainRange(state, query, revision, start, end, count);
  }
  if (query.countOnly) {
    state.pager.throwIfMissing();
    return { kvs: [], more: false, count, countedTo: state.countBounds.countedTo };
  }
  const rows = new Collector(state, query, revision);
  const takesLast = query.sortTarget === "key" && query.limit > 0 && !hasFilter(query);
  rows.collect(takesLast ? startOfLast(state, start, end, query.limit + 1, revision) : start, end);
  state.pager.throwIfMissing();
  return finish(state, query, rows.rows, count);
}

/** Where the last `count` keys of a range begin. */
function startOfLast(
  state: StoreState,
  start: Uint8Array,
  end: Uint8Array | undefined,
  count: number,
  revision: number,
): Uint8Array {
  return readKeys(state, start, end ?? endOfIndex(state), count, true, revision).at(-1) ?? start;
}

/** Behind all keys. */
function endOfIndex({ keys }: StoreState): Uint8Array {
  const ref = keys.refsOf(keys.groups.at(-1) as Group).at(-1) as PageRef;
  const page = keys.pageOf(ref);
  return successor(page.count === 0 ? ref.firstKey : page.keyAt(page.count - 1));
}

/** The latest pair's metadata. */
export function readMeta(state: StoreState, key: Uint8Array): KeyMeta | undefined {
  const { keys, entry } = state;
  const slot = keys.locate(key);
  if (slot < 0) {
    return undefined;
  }
  entry.read(keys.page, slot);
  return entry.deleted ? undefined : metaOf(entry);
}

/** The revision of a key's tombstone, whether or not compaction has got round to removing it. */
export function readDeletion({ keys, compacted }: StoreState, key: Uint8Array): number | undefined {
  const slot = keys.locate(key);
  const revision = slot >= 0 && isDeletedAt(keys.page, slot) ? modRevisionAt(keys.page, slot) : 0;
  return revision > Math.max(0, compacted) ? revision : undefined;
}

/** The latest pair. */
export function readPair(state: StoreState, key: Uint8Array): StoredKeyValue | undefined {
  const { keys, history } = state;
  const slot = keys.locate(key);
  if (slot < 0 || isDeletedAt(keys.page, slot)) {
    return undefined;
  }
  state.mustFind(modRevisionAt(keys.page, slot), modSubAt(keys.page, slot));
  return pairAt(history.block, history.index);
}

/** The pair written at a position, if compaction has not passed it. */
export function readAt(state: StoreState, revision: number, sub: number): PairView | undefined {
  const { history } = state;
  if (!history.find(revision, sub) || history.block.isDeleteAt(history.index)) {
    return undefined;
  }
  const { block, index } = history;
  if (revision < state.compacted && !isNewestAt(state, block, index, state.compacted)) {
    return undefined;
  }
  return pairAt(block, index);
}

function pairAt(block: HistoryBlock, index: number): PairView {
  return new PairView(block.bytes, block.fieldAt(index), block.endAt(index));
}

/** The read that nearly all clients nearly always send. */
function rangeNewest(state: StoreState, key: Uint8Array): RangeResult {
  const { keys, history, pair } = state;
  if (!history.cache.pairs.find(key, pair)) {
    const slot = keys.locate(key);
    if (slot < 0 || isDeletedAt(keys.page, slot)) {
      return emptyResult;
    }
    state.readNewest(slot, key);
  }
  return { kvs: [pair.view()], more: false, count: 1 };
}

function rangeOne(state: StoreState, query: RangeQuery, revision: number): RangeResult {
  if (revision === Number.POSITIVE_INFINITY && isPlain(query) && !query.countOnly) {
    return rangeNewest(state, query.key);
  }
  const { keys, entry, pager } = state;
  const slot = keys.locate(query.key);
  if (slot < 0) {
    return emptyResult;
  }
  entry.read(keys.page, slot);
  if (query.countOnly) {
    const found = existedAt(state, entry, revision);
    pager.throwIfMissing();
    return found === "found" ? { kvs: [], more: false, count: 1 } : emptyResult;
  }
  const rows = new Collector(state, query, revision);
  rows.add(keys.page, slot);
  pager.throwIfMissing();
  if (rows.found === 0) {
    return emptyResult;
  }
  return finish(state, query, rows.rows, 1);
}

export function countAt(
  state: StoreState,
  start: Uint8Array,
  end: Uint8Array | undefined,
  revision: number,
): number {
  const { keys, entry, countBounds } = state;
  return countVisible(keys, start, end, revision, countBounds, (page, from, to) => {
    if (revision === Number.POSITIVE_INFINITY) {
      return Math.max(visibleBefore(page, to) - visibleBefore(page, from), 0);
    }
    let sum = 0;
    for (let slot = from; slot < to; slot++) {
      const known = existenceAt(page, slot, revision);
      if (known !== undefined) {
        sum += known ? 1 : 0;
      } else {
        entry.read(page, slot);
        sum += existedAt(state, entry, revision) === "found" ? 1 : 0;
      }
    }
    return sum;
  });
}

/** Whether keys alone decide what is returned, in their order. */
function isInKeyOrder(query: RangeQuery): boolean {
  return query.sortTarget === "key" && query.sortOrder !== "descend" && !hasFilter(query);
}

/** The same, and pairs are returned as stored. */
function isPlain(query: RangeQuery): boolean {
  return !query.keysOnly && isInKeyOrder(query);
}

/** Takes the keys of a range at a revision, as many as the answer needs, and filters them. */
class Collector {
  readonly #state: StoreState;
  readonly #query: RangeQuery;
  readonly #revision: number;
  readonly #filtered: boolean;
  readonly #plain: boolean;
  readonly #max: number;
  readonly rows: Row[] = [];
  /** Rows that do not come before it are of no use. */
  #lastKept: Row | undefined;
  /** Keys that existed, filtered out or not, and those that a missing page may hold. */
  found = 0;

  constructor(state: StoreState, query: RangeQuery, revision: number) {
    this.#state = state;
    this.#query = query;
    this.#revision = revision;
    this.#filtered = hasFilter(query);
    this.#plain = isPlain(query);
    const whole = query.limit <= 0 || query.sortOrder !== "none" || this.#filtered;
    const extra = query.sortTarget === "key" ? 0 : 1;
    this.#max = whole ? Number.POSITIVE_INFINITY : query.limit + extra;
  }

  collect(start: Uint8Array, end: Uint8Array | undefined): void {
    const latest = this.#revision === Number.POSITIVE_INFINITY;
    visitEntries(
      this.#state.keys,
      start,
      end,
      (page, from, to) => {
        for (let slot = from; slot < to && this.found < this.#max; slot++) {
          slot = latest ? nextVisible(page, slot) : slot;
          if (slot >= to) {
            break;
          }
          this.add(page, slot);
          if (this.#state.pager.wantsEnough) {
            return false;
          }
        }
        this.#prune();
        return this.found < this.#max;
      },
      (visible) => {
        // What a missing page held at an old revision is not known: assume it may be enough.
        this.found += latest ? visible : Math.max(visible, 1);
        return this.found < this.#max;
      },
      this.#revision,
    );
  }

  /** Drops rows that the limit will cut off. One more stays, to tell that there are more. */
  #prune(): void {
    const { rows } = this;
    const { limit, sortTarget, sortOrder } = this.#query;
    if (limit <= 0 || sortTarget === "value" || rows.length <= 2 * (limit + 1)) {
      return;
    }
    if (sortTarget === "key" && sortOrder === "descend") {
      rows.splice(0, rows.length - limit - 1);
    } else {
      sort(this.#state, rows, sortTarget, sortOrder === "none" ? "ascend" : sortOrder);
      rows.length = limit + 1;
      this.#lastKept = rows[limit];
    }
  }

  /** Whether a pair passes the filters, and may come before the limit. */
  #wants(pair: PairNumbers): boolean {
    if (this.#filtered && !passes(this.#query, pair.mod, pair.create)) {
      return false;
    }
    const { sortTarget, sortOrder } = this.#query;
    if (this.#lastKept === undefined) {
      return true;
    }
    const difference = sortedBy(pair, sortTarget) - sortedBy(this.#lastKept, sortTarget);
    return sortOrder === "descend" ? difference > 0 : difference < 0;
  }

  #keyAt(page: Page, slot: number): Uint8Array | undefined {
    return this.#query.keysOnly ? page.keyAt(slot) : undefined;
  }

  add(page: Page, slot: number): void {
    const { entry } = this.#state;
    if (this.#revision === Number.POSITIVE_INFINITY && isDeletedAt(page, slot)) {
      return;
    }
    const at = modRevisionAt(page, slot);
    if (this.#plain && at <= this.#revision) {
      if (!isDeletedAt(page, slot)) {
        this.found++;
        this.rows.push(plainRow(at, modSubAt(page, slot)));
      }
      return;
    }
    entry.read(page, slot);
    if (entry.mod > this.#revision) {
      this.#addOld(entry, page, slot);
      return;
    }
    if (entry.deleted) {
      return;
    }
    this.found++;
    if (this.#wants(entry)) {
      const { mod, sub, create, version, lease } = entry;
      const key = this.#keyAt(page, slot);
      this.rows.push({ key, mod, sub, create, version, lease, block: undefined, index: 0 });
    }
  }

  #addOld(entry: KeyEntry, page: Page, slot: number): void {
    const { history, pair } = this.#state;
    const result = seekVersion(this.#state, entry, this.#revision);
    if (result === "none") {
      return;
    }
    this.found++;
    if (result === "missing") {
      return;
    }
    const { block, index } = history;
    pair.read(block.bytes, block.fieldAt(index));
    if (this.#wants(pair)) {
      const { mod, create, version, lease } = pair;
      const key = this.#keyAt(page, slot);
      this.rows.push({ key, mod, sub: 0, create, version, lease, block, index });
    }
  }
}

function plainRow(mod: number, sub: number): Row {
  return {
    key: undefined,
    mod,
    sub,
    create: 0,
    version: 0,
    lease: noLease,
    block: undefined,
    index: 0,
  };
}

function passes(query: RangeQuery, mod: number, create: number): boolean {
  return (
    (query.maxModRevision === 0 || mod <= query.maxModRevision) &&
    (query.minModRevision === 0 || mod >= query.minModRevision) &&
    (query.maxCreateRevision === 0 || create <= query.maxCreateRevision) &&
    (query.minCreateRevision === 0 || create >= query.minCreateRevision)
  );
}

function finish(state: StoreState, query: RangeQuery, rows: Row[], count: number): RangeResult {
  const { sortOrder, sortTarget, limit } = query;
  let more = limit > 0 && rows.length > limit;
  if (limit > 0 && sortOrder === "none" && sortTarget === "key" && !hasFilter(query)) {
    more = count > limit;
  }
  const order = sortTarget !== "key" && sortOrder === "none" ? "ascend" : sortOrder;
  if (sortTarget === "value" && order !== "none") {
    resolve(state, rows);
  }
  sort(state, rows, sortTarget, order);
  if (limit > 0 && rows.length > limit) {
    rows.length = limit;
  }
  if (query.keysOnly) {
    return { kvs: rows.map((row) => encodeKeyOnly(row.key as Uint8Array, row)), more, count };
  }
  resolve(state, rows);
  const kvs: StoredKeyValue[] = rows.map((row) => pairAt(row.block as HistoryBlock, row.index));
  return { kvs, more, count };
}

/** Finds the event of every row, or throws what is missing. */
function resolve(state: StoreState, rows: readonly Row[]): void {
  const { history, pager } = state;
  for (const row of rows) {
    if (row.block !== undefined) {
      continue;
    }
    const result = history.seek(row.mod, row.sub);
    if (result === "found") {
      row.block = history.block;
      row.index = history.index;
    } else if (result === "none") {
      throw new CorruptionError(`event ${row.mod}.${row.sub} is missing from history`);
    } else if (pager.wantsEnough) {
      break;
    }
  }
  pager.throwIfMissing();
}

function sort(
  state: StoreState,
  rows: Row[],
  target: RangeQuery["sortTarget"],
  order: RangeQuery["sortOrder"],
): void {
  if (order === "none" || (target === "key" && order === "ascend")) {
    return;
  }
  if (target === "key") {
    rows.reverse();
    return;
  }
  const compare = comparator(state, rows, target);
  rows.sort(order === "ascend" ? compare : (a, b) => compare(b, a));
}

/** All pairs are equal by a target that is no number. */
function sortedBy(pair: PairNumbers, target: RangeQuery["sortTarget"]): number {
  switch (target) {
    case "version":
      return pair.version;
    case "create":
      return pair.create;
    case "mod":
      return pair.mod;
    default:
      return 0;
  }
}

function comparator(
  state: StoreState,
  rows: readonly Row[],
  target: "version" | "create" | "mod" | "value",
): (a: Row, b: Row) => number {
  if (target !== "value") {
    return (a, b) => sortedBy(a, target) - sortedBy(b, target);
  }
  const values = new Map<Row, Uint8Array>();
  for (const row of rows) {
    const block = row.block as HistoryBlock;
    state.pair.read(block.bytes, block.fieldAt(row.index));
    values.set(row, state.pair.value);
  }
  return (a, b) => compareBytes(values.get(a) as Uint8Array, values.get(b) as Uint8Array);
}
