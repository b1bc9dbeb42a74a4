// The elements of a list. Each is stored in the collection under its position (positions.ts).

import { emptyBytes, equalBytes, release03Level, successor } from "../../../base/index.ts";
import { ByteRun } from "../byte-run.ts";
import type { RowVisitor, ValueRow } from "../../records/contract.ts";
import type { Collection, ElementSearch, Matches } from "./collection.ts";
import type { TakePart } from "../data-store.ts";
import { positionAfter, positionBefore, positionBetween } from "./positions.ts";
import { emptyVisit, type Visit } from "./visit.ts";

/** A trim of fewer elements does not ask for their size. */
const measuredElementsMin = 16;
const sampledElements = 4;
/** A larger value lies apart from its page, and is deleted without being read. */
const inlineBytesMax = 1024;

export class ListElements {
  readonly #collection: Collection;

  constructor(collection: Collection) {
    this.#collection = collection;
  }

  get size(): number {
    return this.#collection.size;
  }

  /** Costs less than `size`. */
  get isEmpty(): boolean {
    return this.#collection.isEmpty;
  }

  /** `index` is at least 0. */
  at(index: number): Uint8Array | undefined {
    const position = this.#collection.keyAt(index);
    return position === undefined ? undefined : this.#collection.get(position);
  }

  /** Up to `limit` elements from `index` on, which is at least 0. */
  slice(index: number, limit: number): Uint8Array[] {
    const start = this.#collection.keyAt(index);
    return start === undefined ? [] : this.#collection.rows(limit, start).map(({ value }) => value);
  }

  /** A visitor that passes the same elements to `take`. */
  visitOf(index: number, limit: number, take: TakePart): Visit {
    const start = this.#collection.keyAt(index);
    const show: RowVisitor = (_key, _keyStart, _keyEnd, value, from, to) => take(value, from, to);
    return start === undefined ? emptyVisit : this.#collection.visitRows(show, { start, limit });
  }

  /** `index` is at least 0 and below `size`. */
  setAt(index: number, value: Uint8Array): void {
    this.#collection.set(this.#collection.keyAt(index) as Uint8Array, value);
  }

  /** Adds values one after the other at the left or the right end. */
  push(values: Iterable<Uint8Array>, isLeft: boolean): void {
    let [end] = this.#collection.keys(1, emptyBytes, undefined, !isLeft);
    for (const value of values) {
      end = isLeft ? positionBefore(end) : positionAfter(end);
      this.#collection.set(end, value);
    }
  }

  /** Announces the work of popping and pushing. Popping all elements only drops the collection. */
  expectMove(limit: number): void {
    if (this.#collection.isWorthCounting(limit)) {
      const { size } = this;
      this.#collection.expect(Math.min(limit, size), limit <= size ? 2 * limit : size);
    }
  }

  /** Takes up to `limit` elements from an end; the outermost is the first. */
  pop(limit: number, isLeft: boolean): Uint8Array[] {
    if (this.#collection.isWorthCounting(limit) && limit <= this.size) {
      this.#collection.expect(limit, limit);
    }
    const rows = this.#collection.rows(limit, emptyBytes, undefined, !isLeft);
    if (rows.length < limit) {
      this.#collection.clear();
    } else {
      rows.forEach(({ key }) => this.#collection.delete(key));
    }
    return rows.map(({ value }) => value);
  }

  /**
   * Keeps the elements [from, to) only. Costs as much as the smaller part, of what stays and what
   * goes.
   */
  keep(from: number, to: number): void {
    const { size } = this;
    const kept = Math.max(0, to - from);
    const isSmall = Math.min(kept, size - kept) < measuredElementsMin;
    const elementBytes = isSmall ? 0 : this.#usualBytes(size);
    // What is deleted is in memory until the end, as is what is written again.
    const deletedBytes = (size - kept) * Math.min(inlineBytesMax, elementBytes);
    if (kept <= size - kept && 3 * kept * elementBytes <= deletedBytes) {
      this.#collection.expect(kept, kept);
      const rows = kept === 0 ? [] : this.#collection.rows(kept, this.#collection.keyAt(from));
      this.#collection.clear();
      rows.forEach(({ key, value }) => this.#collection.set(key, value));
      return;
    }
    this.#collection.expect(size - kept, size - kept);
    this.#collection.countRead(deletedBytes);
    const ends = new ByteRun();
    this.#collection.visitKeys(ends.add, { limit: from }).run();
    this.#collection.visitKeys(ends.add, { limit: size - to, isReverse: true }).run();
    ends.forEach((position) => this.#collection.delete(position));
  }

  /** Of an element, by a sample. Release 0.2 takes none. */
  #usualBytes(size: number): number {
    if (this.#collection.work.featureLevel < release03Level) {
      return 0;
    }
    let sum = 0;
    for (let taken = 0; taken < sampledElements; taken++) {
      sum += this.at(Math.floor((size * (taken + 0.5)) / sampledElements))?.length ?? 0;
    }
    return sum / sampledElements;
  }

  /** Iterates lazily over all elements, from the left or the right. */
  rows(isReverse: boolean): Iterable<ValueRow> {
    return this.#collection.walk(undefined, undefined, isReverse);
  }

  /** `pausedAt` is from the search that this one continues. The keys are positions. */
  search(wanted: ElementSearch, pausedAt?: Uint8Array): Matches {
    if (!this.#collection.isSearchable) {
      return this.#searchRows(wanted);
    }
    return wanted.isReverse
      ? this.#collection.search(wanted, emptyBytes, pausedAt)
      : this.#collection.search(wanted, pausedAt && successor(pausedAt));
  }

  #searchRows({ value, isReverse, limit, matchesMax, wantsKeys }: ElementSearch): Matches {
    const ranks: number[] = [];
    const keys: Uint8Array[] = [];
    let rowCount = 0;
    for (const row of this.rows(isReverse)) {
      // Release 0.2 counts the key of each row as work.
      const key = wantsKeys ? row.key : undefined;
      if (equalBytes(row.value, value)) {
        ranks.push(rowCount);
        if (key !== undefined) {
          keys.push(key);
        }
      }
      if (++rowCount === limit || ranks.length === matchesMax) {
        break;
      }
    }
    return { ranks, keys, rowCount, pausedAt: undefined };
  }

  /** Of the first `matchesMax` elements with this value, or of the last ones backwards. */
  positionsOf(value: Uint8Array, matchesMax: number, isReverse: boolean): readonly Uint8Array[] {
    const limit = Number.MAX_SAFE_INTEGER;
    const wanted = { value, isReverse, limit, matchesMax, wantsKeys: true, stepRows: undefined };
    return this.search(wanted).keys;
  }

  /**
   * The same among about `limit` elements behind the position `cursor`, which is empty for the
   * first ones. The next cursor is undefined at the end of the list.
   */
  positionsBehind(
    cursor: Uint8Array,
    wanted: Pick<ElementSearch, "value" | "matchesMax" | "isReverse" | "limit">,
  ): { positions: readonly Uint8Array[]; next: Uint8Array | undefined } {
    const { value, matchesMax, isReverse, limit } = wanted;
    if (!this.#collection.isSearchable) {
      const positions = this.positionsOf(value, matchesMax, isReverse);
      return { positions, next: positions.length < matchesMax ? undefined : emptyBytes };
    }
    const from = cursor.length === 0 ? undefined : cursor;
    const { keys, rowCount } = this.search(
      { wantsKeys: true, stepRows: undefined, ...wanted },
      from,
    );
    if (rowCount < limit && keys.length < matchesMax) {
      return { positions: keys, next: undefined };
    }
    const next = isReverse
      ? this.#collection.keyAt(this.#collection.count(emptyBytes, from) - rowCount)
      : this.#collection.keyAt(rowCount - 1, from && successor(from));
    return { positions: keys, next };
  }

  /** `positions` are keys of rows. */
  delete(positions: readonly Uint8Array[]): void {
    this.#collection.expect(0, positions.length);
    positions.forEach((position) => this.#collection.delete(position));
  }

  /** Adds a value next to the element at `position`. */
  insert(value: Uint8Array, position: Uint8Array, isBefore: boolean): void {
    const rank = this.#collection.count(emptyBytes, position) + (isBefore ? -1 : 1);
    const neighbour = rank < 0 ? undefined : this.#collection.keyAt(rank);
    const inserted =
      neighbour === undefined
        ? (isBefore ? positionBefore : positionAfter)(position)
        : isBefore
          ? positionBetween(neighbour, position)
          : positionBetween(position, neighbour);
    this.#collection.set(inserted, value);
  }
}
