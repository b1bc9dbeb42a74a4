// Many byte strings packed end to end in one buffer. An array for each would take ten times the
// memory, and more time than all other work on them.

import { newBytes, putPart } from "../../base/index.ts";
import type { TakePart } from "./data-store.ts";

export class ByteRun {
  bytes: Uint8Array = newBytes(512);
  #ends = new Uint32Array(16);
  #count = 0;
  #end = 0;

  get count(): number {
    return this.#count;
  }

  startOf(index: number): number {
    return index === 0 ? 0 : this.endOf(index - 1);
  }

  endOf(index: number): number {
    return this.#ends[index] as number;
  }

  readonly add: TakePart = (bytes, start, end) => {
    const from = this.#end;
    const to = from + end - start;
    if (to > this.bytes.length) {
      const grown = new Uint8Array(2 * to);
      grown.set(this.bytes.subarray(0, from));
      this.bytes = grown;
    }
    putPart(this.bytes, from, bytes, start, end - start);
    this.#end = to;
    if (this.#count === this.#ends.length) {
      const grown = new Uint32Array(Math.max(1_024, 2 * this.#count));
      grown.set(this.#ends);
      this.#ends = grown;
    }
    this.#ends[this.#count++] = to;
  };

  /** A view. */
  at(index: number): Uint8Array {
    return this.bytes.subarray(this.startOf(index), this.endOf(index));
  }

  show(index: number, take: TakePart): void {
    take(this.bytes, this.startOf(index), this.endOf(index));
  }

  /** With a view of each. */
  forEach(take: (bytes: Uint8Array, index: number) => void): void {
    for (let index = 0; index < this.#count; index++) {
      take(this.at(index), index);
    }
  }

  /** Keeps the first `count`. Views of the others become invalid. */
  truncate(count: number): void {
    this.#end = this.startOf(count);
    this.#count = count;
  }

  /** As `compareBytes`, of two of its strings. */
  compare(first: number, second: number): number {
    return this.compareWith(first, this.bytes, this.startOf(second), this.endOf(second));
  }

  compareWith(index: number, bytes: Uint8Array, start: number, end: number): number {
    const ownEnd = this.endOf(index);
    return compareParts(this.bytes, this.startOf(index), ownEnd, bytes, start, end);
  }
}

/** The indexes below `count` in order. Those that compare as equal stay as they are. */
export function sortedIndexes(count: number, compare: (a: number, b: number) => number): number[] {
  return Array.from({ length: count }, (_, index) => index).sort(compare);
}

/** As `compareBytes`. */
export function compareParts(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  for (let i = aStart, j = bStart; i < aEnd && j < bEnd; i++, j++) {
    const difference = (a[i] as number) - (b[j] as number);
    if (difference !== 0) {
      return difference;
    }
  }
  return aEnd - aStart - (bEnd - bStart);
}
