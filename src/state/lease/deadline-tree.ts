// A deadline for each row of a table, and which of them is first: a tournament tree. Each level
// holds the first deadline of every 16 entries of the one below. Unlike a heap it needs no place
// for each row, so it takes little more memory than the deadlines themselves.

import { Column } from "./column.ts";

/** In place of a deadline, which is always later. */
const none = 0;
const groupBits = 4;
const groupSize = 1 << groupBits;
/** The top level then has an entry for 65,536 rows. It is searched whole. */
const levelCount = 5;

export class DeadlineTree {
  /** The rows come first. */
  readonly #levels: Column[] = [];

  /** For a table of `rows` rows, which have no deadlines yet. */
  constructor(rows: number) {
    for (let length = rows; this.#levels.length < levelCount; length = groupsOf(length)) {
      this.#levels.push(new Column(length));
    }
  }

  /** 0 if it has none. */
  dueMs(row: number): number {
    return this.#level(0).get(row);
  }

  /** Rounds up to whole milliseconds: a fraction would double the memory. */
  set(row: number, dueMs: number): void {
    let index = row;
    let afterMs = Math.ceil(dueMs);
    for (let height = 0; height < levelCount; height++) {
      const level = this.#level(height);
      if (level.get(index) === afterMs) {
        return;
      }
      level.set(index, afterMs);
      index >>>= groupBits;
      afterMs = level.get(firstOfGroup(level, index));
    }
  }

  clear(row: number): void {
    this.set(row, none);
  }

  /** The row that is due first, if it is due at `nowMs`; else -1. */
  due(nowMs: number): number {
    const top = this.#level(levelCount - 1);
    if (top.length === 0) {
      return -1;
    }
    let index = firstBetween(top, 0, top.length);
    if (top.get(index) === none || top.get(index) > nowMs) {
      return -1;
    }
    for (let height = levelCount - 2; height >= 0; height--) {
      index = firstOfGroup(this.#level(height), index);
    }
    return index;
  }

  /** The table has one more row. */
  addRow(): void {
    let length = this.#level(0).length + 1;
    for (const level of this.#levels) {
      if (level.length === length) {
        return;
      }
      level.push(none);
      length = groupsOf(length);
    }
  }

  /** A row of the table was removed; the last one took its place. */
  removeRow(row: number): void {
    const last = this.#level(0).length - 1;
    this.set(row, this.dueMs(last));
    this.clear(last);
    let length = last;
    for (const level of this.#levels) {
      if (level.length === length) {
        return;
      }
      level.remove(length);
      length = groupsOf(length);
    }
  }

  #level(height: number): Column {
    return this.#levels[height] as Column;
  }
}

function groupsOf(length: number): number {
  return Math.ceil(length / groupSize);
}

function firstOfGroup(level: Column, group: number): number {
  const from = group * groupSize;
  return firstBetween(level, from, Math.min(from + groupSize, level.length));
}

/** The entry with the first deadline, or `from` if none has one. */
function firstBetween(level: Column, from: number, to: number): number {
  let first = from;
  let firstMs = Number.POSITIVE_INFINITY;
  for (let index = from; index < to; index++) {
    const dueMs = level.get(index);
    if (dueMs !== none && dueMs < firstMs) {
      first = index;
      firstMs = dueMs;
    }
  }
  return first;
}
