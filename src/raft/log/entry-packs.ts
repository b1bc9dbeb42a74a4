// Packs applied entries into shared buffers, without an object for each.
//
//   data of the entries, from the front | free | a row for each entry, from the back
//   row: where its data ends u32 | term f64 | kind u8

import { copyBytes } from "../../base/index.ts";
import type { Entry, EntryKind, LogIndex, Term } from "../../base/index.ts";

/** Of the buffers that are reused. */
export const packBytes: number = 64 * 1024;
/** Of a buffer that is kept as it is. */
const usedShareMin = 0.75;

const termAt = 4;
const kindAt = 12;
const rowBytes = 13;
const kinds: readonly EntryKind[] = ["command", "noop", "confChange"];

/** Consecutive entries. The indexes that are asked for are theirs. */
export interface EntryPack {
  readonly firstIndex: number;
  readonly lastIndex: number;
  termAt(index: number): Term;
  /** Data bytes of the entries from `from` to `through`. */
  dataBytes(from: number, through: number): number;
  entryAt(index: number): Entry;
}

export function fitsSharedPack(entry: Entry): boolean {
  return entry.data.length + rowBytes <= packBytes;
}

export class SharedPack implements EntryPack {
  readonly firstIndex: number;
  #buffer: Uint8Array;
  #view: DataView;
  #count = 0;
  #end = 0;

  /** `buffer` has `packBytes`, whatever is in them. */
  constructor(firstIndex: number, buffer: Uint8Array) {
    this.firstIndex = firstIndex;
    this.#buffer = buffer;
    this.#view = new DataView(buffer.buffer);
  }

  get lastIndex(): number {
    return this.firstIndex + this.#count - 1;
  }

  /** The buffer, if another pack can use it after this one. */
  get reusable(): Uint8Array | undefined {
    return this.#buffer.length === packBytes ? this.#buffer : undefined;
  }

  /** Adds the entry after the last, if it fits. */
  add({ term, kind, data }: Entry): boolean {
    const row = this.#rowOf(this.firstIndex + this.#count);
    if (this.#end + data.length > row) {
      return false;
    }
    this.#buffer.set(data, this.#end);
    this.#end += data.length;
    this.#count++;
    this.#view.setUint32(row, this.#end, true);
    this.#view.setFloat64(row + termAt, term, true);
    this.#view.setUint8(row + kindAt, kinds.indexOf(kind));
    return true;
  }

  /** No more entries come. If much is free, moves to a smaller buffer and returns the old one. */
  shrink(): Uint8Array | undefined {
    const old = this.#buffer;
    const rows = old.subarray(this.#rowOf(this.lastIndex));
    if (this.#end + rows.length > old.length * usedShareMin) {
      return undefined;
    }
    this.#buffer = new Uint8Array(new ArrayBuffer(this.#end + rows.length));
    this.#view = new DataView(this.#buffer.buffer);
    this.#buffer.set(old.subarray(0, this.#end));
    this.#buffer.set(rows, this.#end);
    return old;
  }

  termAt(index: number): Term {
    return this.#view.getFloat64(this.#rowOf(index) + termAt, true) as Term;
  }

  dataBytes(from: number, through: number): number {
    return this.#endOf(through) - this.#endOf(from - 1);
  }

  /** A copy: the buffer will be used again. */
  entryAt(index: number): Entry {
    return {
      index: index as LogIndex,
      term: this.termAt(index),
      kind: kinds[this.#view.getUint8(this.#rowOf(index) + kindAt)] as EntryKind,
      data: copyBytes(this.#buffer.subarray(this.#endOf(index - 1), this.#endOf(index))),
    };
  }

  #rowOf(index: number): number {
    return this.#buffer.length - (index - this.firstIndex + 1) * rowBytes;
  }

  #endOf(index: number): number {
    return index < this.firstIndex ? 0 : this.#view.getUint32(this.#rowOf(index), true);
  }
}

/** An entry that is too large to share a buffer. */
export class LonePack implements EntryPack {
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly #entry: Entry;

  constructor(entry: Entry) {
    const { index, term, kind, data } = entry;
    this.firstIndex = index;
    this.lastIndex = index;
    // A copy pays only if it is a view that keeps much else in memory.
    const isView = data.length <= data.buffer.byteLength * usedShareMin;
    this.#entry = isView ? { index, term, kind, data: copyBytes(data) } : entry;
  }

  termAt(): Term {
    return this.#entry.term;
  }

  dataBytes(): number {
    return this.#entry.data.length;
  }

  entryAt(): Entry {
    return this.#entry;
  }
}
