// Finds the row of a lease by its id: a hash table of packed numbers, a third of what a Map takes
// for the ids alone. Rows are numbered from 0 without gaps, as in Column.

import type { LeaseId } from "../../base/index.ts";
import { Column } from "./column.ts";

const slotsMin = 16;
/** This many stay when all rows are removed. */
const keptSlotsMax = 16_384;

/** To take ids apart: both halves of the number in `whole`. */
const whole = new BigUint64Array(1);
const halves = new Uint32Array(whole.buffer);

export class IdTable {
  readonly #first = new Column();
  readonly #second = new Column();
  /** Row + 1, or 0 for a free slot. A row is in the first free slot from that of its hash on. */
  #slots = new Uint32Array(slotsMin);

  get size(): number {
    return this.#first.length;
  }

  /** The row of `id`, or -1. */
  find(id: LeaseId): number {
    whole[0] = id;
    const first = halves[0] as number;
    const second = halves[1] as number;
    const mask = this.#slots.length - 1;
    for (let slot = hash(first, second) & mask; ; slot = (slot + 1) & mask) {
      const row = (this.#slots[slot] as number) - 1;
      if (row === -1 || (this.#first.get(row) === first && this.#second.get(row) === second)) {
        return row;
      }
    }
  }

  /** Gives `id`, which must not be there, the next row. */
  add(id: LeaseId): void {
    whole[0] = id;
    this.#first.push(halves[0] as number);
    this.#second.push(halves[1] as number);
    if (this.size * 4 > this.#slots.length * 3) {
      this.#resize(this.#slots.length * 2);
    } else {
      this.#place(this.size - 1);
    }
  }

  /** The last row takes its place. */
  remove(row: number): void {
    const last = this.size - 1;
    const freed = this.#slotOf(row);
    this.#slots[this.#slotOf(last)] = row + 1;
    this.#first.remove(row);
    this.#second.remove(row);
    this.#free(freed);
    if (this.#slots.length > slotsMin && this.size * 8 < this.#slots.length) {
      this.#resize(this.#slots.length / 2);
    }
  }

  /** Removes all rows. A table that is filled and cleared again and again allocates nothing. */
  clear(): void {
    if (this.size === 0) {
      return;
    }
    this.#first.clear();
    this.#second.clear();
    this.#slots =
      this.#slots.length > keptSlotsMax ? new Uint32Array(keptSlotsMax) : this.#slots.fill(0);
  }

  idAt(row: number): LeaseId {
    halves[0] = this.#first.get(row);
    halves[1] = this.#second.get(row);
    return whole[0] as LeaseId;
  }

  /** All ids, ascending. */
  sorted(): BigUint64Array {
    const ids = new BigUint64Array(this.size);
    for (let row = 0; row < ids.length; row++) {
      ids[row] = this.idAt(row);
    }
    return ids.sort();
  }

  #hashOf(row: number): number {
    return hash(this.#first.get(row), this.#second.get(row));
  }

  #slotOf(row: number): number {
    const mask = this.#slots.length - 1;
    let slot = this.#hashOf(row) & mask;
    while (this.#slots[slot] !== row + 1) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  #place(row: number): void {
    const mask = this.#slots.length - 1;
    let slot = this.#hashOf(row) & mask;
    while (this.#slots[slot] !== 0) {
      slot = (slot + 1) & mask;
    }
    this.#slots[slot] = row + 1;
  }

  /** Closes the gap: rows behind it that would not be found across it move up. */
  #free(freed: number): void {
    const mask = this.#slots.length - 1;
    let gap = freed;
    for (let slot = (gap + 1) & mask; this.#slots[slot] !== 0; slot = (slot + 1) & mask) {
      const row = (this.#slots[slot] as number) - 1;
      const home = this.#hashOf(row) & mask;
      if (((slot - home) & mask) >= ((slot - gap) & mask)) {
        this.#slots[gap] = row + 1;
        gap = slot;
      }
    }
    this.#slots[gap] = 0;
  }

  #resize(slots: number): void {
    this.#slots = new Uint32Array(slots);
    for (let row = 0; row < this.size; row++) {
      this.#place(row);
    }
  }
}

/** Spreads ids that are counted up as well as random ones (the finalizer of MurmurHash3). */
function hash(first: number, second: number): number {
  let mixed = first ^ Math.imul(second, 0x9e37_79b1);
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85eb_ca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2_ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
