// Walks a range of the tree, in either direction, and the ways to collect what it passes.
//
// Behind a missing block a walk takes nothing more. It goes on by the counts in the branches, to
// name the other blocks that it will need, so that they are loaded together.

import { copyOfPart, isAt } from "../../base/index.ts";
import type { BlockCache } from "./block-cache.ts";
import { childFor, childId, childRecords, childStamp, lastChildBelow } from "./branch.ts";
import type { ReadAhead, RowVisitor, SearchQuery, ValueRow } from "./contract.ts";
import { EntryCopies } from "./entry-copies.ts";
import { isApart, revisionBytes, valueIdAt, valueLengthOf } from "./leaf.ts";
import { endOf, keyEndOf, keyOf, keyStartOf, type Page } from "./page.ts";

/** Of values that a search reads before it pauses. */
const searchStepBytes = 8 * 1024 * 1024;

const rowCopies = new EntryCopies();

/** By itself it only counts: it passes `offset` rows, and takes none. */
export class Scan {
  /** Rows that were passed. */
  passed = 0;
  /** Rows that are still wanted. */
  left: number;
  protected readonly cache: BlockCache;
  readonly #offset: number;
  readonly #isReverse: boolean;

  constructor(cache: BlockCache, limit: number, isReverse: boolean, offset = 0) {
    this.cache = cache;
    this.left = limit;
    this.#isReverse = isReverse;
    this.#offset = offset;
  }

  /** Throws MissingRecords. */
  run(top: Page, start: Uint8Array, end: Uint8Array): this {
    if (top.count > 0 && this.left > 0) {
      this.#walkBranch(top, start, end);
    }
    if (this.cache.isMissingAny) {
      throw this.cache.takeMissing();
    }
    return this;
  }

  /** Called for each row, also behind a missing block. */
  protected take(_bytes: Uint8Array, _entry: number): void {}

  /** The value of an entry that has it apart; undefined if it is missing. */
  protected valueApart(bytes: Uint8Array, entry: number): Uint8Array | undefined {
    const id = valueIdAt(bytes, keyEndOf(bytes, entry));
    const value = this.cache.value(id, valueLengthOf(bytes, entry));
    this.left = this.cache.isMissingEnough ? 0 : this.left;
    return value;
  }

  /** A bound is undefined where all of the page lies within it. */
  #walkBranch(branch: Page, start: Uint8Array | undefined, end: Uint8Array | undefined): void {
    const first = start === undefined ? 0 : childFor(branch, start);
    const last = end === undefined ? branch.count - 1 : lastChildBelow(branch, end);
    for (let step = 0; step <= last - first && this.left > 0; step++) {
      const slot = this.#isReverse ? last - step : first + step;
      const from = slot === first ? start : undefined;
      const to = slot === last ? end : undefined;
      const records = childRecords(branch, slot);
      const isWhole = from === undefined && to === undefined;
      if (records === 0 || (isWhole && this.passed + records <= this.#offset)) {
        this.passed += records;
        continue;
      }
      const child = this.cache.page(childId(branch, slot), childStamp(branch, slot));
      if (child === undefined) {
        this.left -= this.#pass(isWhole ? records : 1);
        this.left = this.cache.isMissingEnough ? 0 : this.left;
      } else if (child.height > 0) {
        this.#walkBranch(child, from, to);
      } else {
        this.#walkLeaf(child, from, to);
      }
    }
  }

  #walkLeaf(leaf: Page, start: Uint8Array | undefined, end: Uint8Array | undefined): void {
    const from = start === undefined ? 0 : leaf.lowerBound(start);
    const to = end === undefined ? leaf.count : leaf.lowerBound(end);
    for (let rest = this.#pass(Math.max(0, to - from)); rest > 0 && this.left > 0; rest--) {
      this.left--;
      this.take(leaf.bytes, leaf.entryAt(this.#isReverse ? from + rest - 1 : to - rest));
    }
  }

  /** Returns how many of these rows lie behind the offset. */
  #pass(count: number): number {
    const passed = Math.min(count, this.#offset - this.passed);
    this.passed += passed;
    return count - passed;
  }
}

export class KeyScan extends Scan {
  readonly keys: Uint8Array[] = [];
  /** It ends with the key that goes beyond it. */
  bytesLeft: number = Number.POSITIVE_INFINITY;

  protected override take(bytes: Uint8Array, entry: number): void {
    const key = keyOf(bytes, entry);
    this.keys.push(key);
    this.bytesLeft -= key.length;
    this.left = this.bytesLeft < 0 ? 0 : this.left;
  }
}

export class VisitScan extends Scan {
  /** Rows that the visitor has seen, and the bytes of their keys and values. */
  shownCount = 0;
  bytesLeft: number = Number.POSITIVE_INFINITY;
  readonly #wantsValues: boolean;
  readonly #visitor: RowVisitor;

  constructor(
    cache: BlockCache,
    limit: number,
    isReverse: boolean,
    wantsValues: boolean,
    visitor: RowVisitor,
    offset = 0,
  ) {
    super(cache, limit, isReverse, offset);
    this.#wantsValues = wantsValues;
    this.#visitor = visitor;
  }

  protected override take(bytes: Uint8Array, entry: number): void {
    const keyStart = keyStartOf(bytes, entry);
    const keyEnd = keyEndOf(bytes, entry);
    const isInline = !this.#wantsValues || !isApart(bytes, keyEnd);
    const value = isInline ? bytes : this.valueApart(bytes, entry);
    if (value === undefined || this.cache.isMissingAny) {
      return;
    }
    const valueStart = isInline ? keyEnd + revisionBytes : 0;
    const valueEnd = !isInline
      ? value.length
      : this.#wantsValues
        ? endOf(bytes, entry)
        : valueStart;
    this.#visitor(bytes, keyStart, keyEnd, value, valueStart, valueEnd);
    this.shownCount++;
    this.bytesLeft -= keyEnd - keyStart + valueEnd - valueStart;
    this.left = this.bytesLeft < 0 ? 0 : this.left;
  }
}

/** Makes views when asked for them: they cost most of a read, and lists are read without keys. */
class StoredRow implements ValueRow {
  protected readonly bytes: Uint8Array;
  protected readonly entry: number;
  readonly #apart: Uint8Array | undefined;

  constructor(bytes: Uint8Array, entry: number, apart?: Uint8Array) {
    this.bytes = bytes;
    this.entry = entry;
    this.#apart = apart;
  }

  get key(): Uint8Array {
    return this.keyFrom(0);
  }

  keyFrom(offset: number): Uint8Array {
    const { bytes, entry } = this;
    return bytes.subarray(keyStartOf(bytes, entry) + offset, keyEndOf(bytes, entry));
  }

  get value(): Uint8Array {
    const { bytes, entry } = this;
    return (
      this.#apart ?? bytes.subarray(keyEndOf(bytes, entry) + revisionBytes, endOf(bytes, entry))
    );
  }
}

/** Beyond a `ReadAhead`. A value stays until the transaction ends, whatever that writes. */
class UnreadRow extends StoredRow {
  readonly isUnread = true;
  readonly #cache: BlockCache;
  readonly #readAhead: ReadAhead;

  constructor(bytes: Uint8Array, entry: number, cache: BlockCache, readAhead: ReadAhead) {
    super(bytes, entry);
    this.#cache = cache;
    this.#readAhead = readAhead;
  }

  override get value(): Uint8Array {
    try {
      return valueOf(this.#cache, this.bytes, this.entry);
    } catch (error) {
      this.#readAhead.noteError(error);
      throw error;
    }
  }
}

/** Throws MissingRecords. */
export function valueOf(cache: BlockCache, bytes: Uint8Array, entry: number): Uint8Array {
  const payload = keyEndOf(bytes, entry);
  const value = isApart(bytes, payload)
    ? cache.value(valueIdAt(bytes, payload), valueLengthOf(bytes, entry))
    : copyOfPart(bytes, payload + revisionBytes, endOf(bytes, entry));
  if (value === undefined) {
    throw cache.takeMissing();
  }
  return value;
}

export class RowScan extends Scan {
  readonly rows: ValueRow[] = [];
  readAhead: ReadAhead | undefined;
  takenBytes = 0;

  protected override take(page: Uint8Array, at: number): void {
    const { readAhead } = this;
    const entry = rowCopies.add(page, at);
    const { bytes } = rowCopies;
    this.takenBytes += valueLengthOf(bytes, entry);
    if (!isApart(bytes, keyEndOf(bytes, entry))) {
      this.rows.push(new StoredRow(bytes, entry));
    } else if (readAhead !== undefined && this.takenBytes > readAhead.bytesLeft) {
      this.rows.push(new UnreadRow(bytes, entry, this.cache, readAhead));
    } else {
      this.rows.push(new StoredRow(bytes, entry, this.valueApart(bytes, entry)));
    }
  }
}

export class SearchScan extends Scan {
  readonly ranks: number[] = [];
  readonly keys: Uint8Array[] = [];
  rowCount = 0;
  valueBytes = 0;
  pausedAt: Uint8Array | undefined;
  readonly #query: SearchQuery;

  constructor(cache: BlockCache, query: SearchQuery) {
    super(cache, query.limit, query.isReverse);
    this.#query = query;
  }

  protected override take(bytes: Uint8Array, entry: number): void {
    const { value, matchesMax, bytesMax, wantsKeys, stepRows } = this.#query;
    const length = valueLengthOf(bytes, entry);
    if (length === value.length && this.#isMatch(bytes, entry)) {
      this.ranks.push(this.rowCount);
      if (wantsKeys) {
        this.keys.push(keyOf(bytes, entry));
      }
    }
    this.rowCount++;
    this.valueBytes += length;
    if (this.ranks.length === matchesMax || this.valueBytes > bytesMax) {
      this.left = 0;
    } else if (
      stepRows !== undefined &&
      this.left > 0 &&
      (this.rowCount >= stepRows || this.valueBytes > searchStepBytes)
    ) {
      this.pausedAt = keyOf(bytes, entry);
      this.left = 0;
    }
  }

  #isMatch(bytes: Uint8Array, entry: number): boolean {
    const payload = keyEndOf(bytes, entry);
    if (!isApart(bytes, payload)) {
      return isAt(this.#query.value, bytes, payload + revisionBytes);
    }
    const apart = this.valueApart(bytes, entry);
    return apart !== undefined && isAt(this.#query.value, apart, 0);
  }
}
