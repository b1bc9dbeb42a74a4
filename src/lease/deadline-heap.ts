// A binary heap of deadlines, one for each row of a table at most. A row knows its place in the
// heap, so its deadline can move, and it can leave, at any time.

import { Column } from "./column.ts";

export class DeadlineHeap {
  /** By place. */
  readonly #rows = new Column();
  /** By row: its place + 1, or 0 while it is not in the heap. */
  readonly #places: Column;
  /** By row. Stays when the row leaves the heap. */
  readonly #dueMs: Column;

  /** For a table of `rows` rows, which are not in the heap yet. */
  constructor(rows: number) {
    this.#places = new Column(rows);
    this.#dueMs = new Column(rows);
  }

  has(row: number): boolean {
    return this.#places.get(row) !== 0;
  }

  /** Its last deadline, or 0 if it never had one. */
  dueMs(row: number): number {
    return this.#dueMs.get(row);
  }

  /** Puts the row into the heap, or moves it there. */
  set(row: number, dueMs: number): void {
    this.#dueMs.set(row, dueMs);
    if (!this.has(row)) {
      this.#rows.push(row);
      this.#places.set(row, this.#rows.length);
    }
    this.#settle(row);
  }

  /** Takes the row out of the heap. */
  leave(row: number): void {
    const place = this.#places.get(row) - 1;
    if (place === -1) {
      return;
    }
    this.#places.set(row, 0);
    this.#rows.remove(place);
    if (place < this.#rows.length) {
      const moved = this.#rows.get(place);
      this.#places.set(moved, place + 1);
      this.#settle(moved);
    }
  }

  /** The row that is due first, if it is due at `nowMs`; else -1. */
  due(nowMs: number): number {
    if (this.#rows.length === 0) {
      return -1;
    }
    const row = this.#rows.get(0);
    return this.#dueMs.get(row) <= nowMs ? row : -1;
  }

  /** The table has one more row. */
  addRow(): void {
    this.#places.push(0);
    this.#dueMs.push(0);
  }

  /** A row of the table was removed; the last one took its place. */
  removeRow(row: number): void {
    this.leave(row);
    this.#places.remove(row);
    this.#dueMs.remove(row);
    if (row < this.#places.length && this.has(row)) {
      this.#rows.set(this.#places.get(row) - 1, row);
    }
  }

  /** Moves a row up or down to where its deadline belongs. */
  #settle(row: number): void {
    const dueMs = this.#dueMs.get(row);
    let place = this.#places.get(row) - 1;
    while (place > 0) {
      const above = this.#rows.get((place - 1) >> 1);
      if (this.#dueMs.get(above) <= dueMs) {
        break;
      }
      this.#put(place, above);
      place = (place - 1) >> 1;
    }
    for (;;) {
      const below = this.#firstBelow(place);
      if (below === -1 || this.#dueMs.get(this.#rows.get(below)) >= dueMs) {
        break;
      }
      this.#put(place, this.#rows.get(below));
      place = below;
    }
    this.#put(place, row);
  }

  /** Which of the two places below is due first; -1 when there is none. */
  #firstBelow(place: number): number {
    const left = place * 2 + 1;
    const right = left + 1;
    if (right >= this.#rows.length) {
      return left < this.#rows.length ? left : -1;
    }
    const isRight = this.#dueMs.get(this.#rows.get(right)) < this.#dueMs.get(this.#rows.get(left));
    return isRight ? right : left;
  }

  #put(place: number, row: number): void {
    this.#rows.set(place, row);
    this.#places.set(row, place + 1);
  }
}
