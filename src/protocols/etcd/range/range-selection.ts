// Sorting and filtering a range that is read in chunks. It gets all pairs in key order and keeps
// only those that may be part of the answer. The rules are the same as in range/range.ts, which
// handles smaller ranges at once.

import { compareBytes, copyBytes, hasFilter } from "../../../base/index.ts";
import type { RangeQuery, KeyReader } from "../../../node/handle.ts";
import { KeyValue } from "../../../wire/index.ts";
import { messageOfPair, type PairCursor } from "./pair-keys.ts";

/** What a pair costs besides its bytes while it is kept, roughly. */
const rowOverheadBytes = 200;
/**
 * Rows that may accumulate before the best are chosen, besides twice the limit, and their bytes.
 */
const slackRows = 256;
const slackBytes = 4 * 1024 * 1024;

/** Keys visited at once, and what their pairs take, bytes. */
const keysAtOnceMax = 2_000;
const bytesAtOnceMax = 4 * 1024 * 1024;
/** At an old revision, where the sizes of pairs are not known before they are read. */
export const oldKeysAtOnceMax = 32;
const lastKeysMax = 10_000;

interface Row {
  /** Of the pair. */
  readonly field: Uint8Array;
  /** What it is sorted by. */
  readonly by: number | Uint8Array;
}

/** Whether a range is sorted or filtered, and too large to be read at once. */
export function isLargeSelection(store: KeyReader, query: RangeQuery): boolean {
  const { rangeEnd, countOnly, sortTarget, sortOrder } = query;
  const isSelective = sortTarget !== "key" || sortOrder === "descend" || hasFilter(query);
  if (!isSelective || countOnly || rangeEnd.length === 0) {
    return false;
  }
  const { count, countedTo } = store.range({ ...query, countOnly: true });
  const isOld = query.revision > 0 && query.revision < store.revision;
  return (
    countedTo !== undefined ||
    count > (isOld ? oldKeysAtOnceMax : keysAtOnceMax) ||
    store.rangeSizeBytes(query, keysAtOnceMax, bytesAtOnceMax) > bytesAtOnceMax
  );
}

/** Whether a range wants its last keys, and so few that the store finds them at once. */
export function takesLastKeys(query: RangeQuery): boolean {
  const { sortTarget, sortOrder, limit } = query;
  const isBackwards = sortTarget === "key" && sortOrder === "descend" && !hasFilter(query);
  return isBackwards && limit > 0 && limit <= lastKeysMax;
}

/** Whether a range is only sorted. */
export function takesAll(query: RangeQuery): boolean {
  return query.limit === 0 && !hasFilter(query);
}

export class RangeSelection {
  readonly #query: RangeQuery;
  readonly #limit: number;
  readonly #isFirstEnough: boolean;
  /** Otherwise pairs are copied, since each would keep those around it in memory. */
  readonly #keepsAll: boolean;
  readonly #compare: typeof compare;
  readonly #rows: Row[] = [];
  /** Rows that do not come before it are of no use, once there are enough. */
  #last: Row | undefined;
  #chosen = 0;
  #bytes = 0;
  /** Of the rows kept when the best were chosen last. */
  #keptBytes = 0;

  constructor(query: RangeQuery) {
    this.#query = query;
    this.#keepsAll = takesAll(query);
    this.#compare = query.sortOrder === "descend" ? (a, b) => compare(b, a) : compare;
    this.#limit = query.limit === 0 ? Number.POSITIVE_INFINITY : query.limit;
    const { sortTarget, sortOrder } = query;
    const isInKeyOrder = sortTarget === "key" && sortOrder !== "descend";
    // etcd's quirk: without an order, it is the first keys that are sorted by another target.
    this.#isFirstEnough = isInKeyOrder || (sortOrder === "none" && !hasFilter(query));
  }

  /** Nothing that comes later can matter. */
  get isFull(): boolean {
    return this.#isFirstEnough && this.#chosen > this.#limit;
  }

  /** There are more than the limit allows. */
  get more(): boolean {
    return this.#chosen > this.#limit;
  }

  get sizeBytes(): number {
    return this.#bytes;
  }

  /** Takes the next pair, with its value if it is sorted by that. */
  add(pair: PairCursor): void {
    if (this.isFull || !passes(this.#query, pair)) {
      return;
    }
    this.#chosen++;
    const by = this.#sortedBy(pair);
    if (this.#last !== undefined && this.#compare(by, this.#last.by) >= 0) {
      return;
    }
    const field = this.#keepsAll ? pair.field : copyBytes(pair.field);
    this.#bytes += field.length + rowOverheadBytes;
    this.#rows.push({ field, by: this.#keepsAll || typeof by === "number" ? by : valueOf(field) });
    const rows = this.#rows.length;
    const isHeavy = rows > this.#limit && this.#bytes > this.#keptBytes + slackBytes;
    if (isHeavy || rows > this.#limit * 2 + slackRows) {
      this.#choose();
    }
  }

  /** The fields of the pairs chosen, in the order of the answer. */
  finish(): Uint8Array[] {
    this.#choose();
    return this.#rows.map(({ field }) => field);
  }

  #sortedBy(pair: PairCursor): Row["by"] {
    switch (this.#query.sortTarget) {
      case "key":
        // They come in key order.
        return this.#chosen;
      case "version":
        return pair.version;
      case "create":
        return pair.createRevision;
      case "mod":
        return pair.modRevision;
      case "value":
        return valueOf(pair.field);
    }
  }

  /** Keeps the best. Equal ones stay in the order of their keys: those kept before come first. */
  #choose(): void {
    const rows = this.#rows;
    rows.sort((a, b) => this.#compare(a.by, b.by));
    for (const { field } of rows.splice(this.#limit)) {
      this.#bytes -= field.length + rowOverheadBytes;
    }
    this.#last = rows[this.#limit - 1];
    this.#keptBytes = this.#bytes;
  }
}

function valueOf(field: Uint8Array): Uint8Array {
  return KeyValue.decode(messageOfPair(field)).value;
}

function compare(a: Row["by"], b: Row["by"]): number {
  return typeof a === "number" ? a - (b as number) : compareBytes(a, b as Uint8Array);
}

function passes(query: RangeQuery, { modRevision, createRevision }: PairCursor): boolean {
  return (
    (query.maxModRevision === 0 || modRevision <= query.maxModRevision) &&
    (query.minModRevision === 0 || modRevision >= query.minModRevision) &&
    (query.maxCreateRevision === 0 || createRevision <= query.maxCreateRevision) &&
    (query.minCreateRevision === 0 || createRevision >= query.minCreateRevision)
  );
}
