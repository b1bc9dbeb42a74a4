// Holds the elements of a SORT with their weights, and orders them. With a small LIMIT it keeps
// only the top ones.

import { compareBytes, emptyBytes } from "../../../../base/index.ts";
import { ByteRun, sortedIndexes } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { floatSyntax } from "../arguments/floats.ts";
import type { SortOptions } from "./options.ts";

const notNumbers = "ERR One or more scores can't be converted into double";
/** Where no more rows are wanted, the others are dropped on the way. */
const prunedMax = 2_048;
/** That begins with so many more than are wanted. */
const spareRows = 1_000;

export class SortRows {
  elements: ByteRun = new ByteRun();
  readonly #options: SortOptions;
  readonly #wantedCount: number;
  /** The weights, for numbers. */
  #numbers: number[] = [];
  /** And for texts in other keys; what has none comes first. */
  #texts: (Uint8Array | undefined)[] = [];
  /** The last of the wanted rows so far, once they stand in front and in order. */
  #bound: number | undefined;

  constructor(options: SortOptions) {
    this.#options = options;
    this.#wantedCount = Math.max(1, options.offset + options.limit);
  }

  /** The element is copied, and `weight` kept. Throws ErrorReply. */
  add(element: Uint8Array, weight: Uint8Array | undefined): void {
    const { isText, by } = this.#options;
    const row = this.elements.count;
    if (!isText) {
      this.#numbers[row] = numberOf(weight);
    } else if (by !== undefined) {
      this.#texts[row] = weight;
    }
    this.elements.add(element, 0, element.length);
    if (this.#bound !== undefined && this.#compare(row, this.#bound) >= 0) {
      this.elements.truncate(row);
    } else if (this.#wantedCount <= prunedMax && row >= 2 * this.#wantedCount + spareRows) {
      this.#prune();
    }
  }

  /** The indexes of the elements that LIMIT wants. */
  order(): number[] {
    const { offset, limit } = this.#options;
    return sortedIndexes(this.elements.count, this.#compare).slice(offset, offset + limit);
  }

  #prune(): void {
    const [elements, numbers, texts] = [this.elements, this.#numbers, this.#texts];
    const kept = sortedIndexes(elements.count, this.#compare).slice(0, this.#wantedCount);
    this.elements = new ByteRun();
    kept.forEach((row) => elements.show(row, this.elements.add));
    this.#numbers = kept.map((row) => numbers[row] ?? 0);
    this.#texts = kept.map((row) => texts[row]);
    this.#bound = kept.length - 1;
  }

  readonly #compare = (first: number, second: number): number => {
    const { isText, by, isDescending } = this.#options;
    let order: number;
    if (isText && by !== undefined) {
      order = compareTexts(this.#texts[first], this.#texts[second]);
    } else {
      const a = isText ? 0 : (this.#numbers[first] as number);
      const b = isText ? 0 : (this.#numbers[second] as number);
      order = a === b ? this.elements.compare(first, second) : a < b ? -1 : 1;
    }
    return isDescending ? -order : order;
  };
}

function compareTexts(a: Uint8Array | undefined, b: Uint8Array | undefined): number {
  return a === undefined || b === undefined
    ? Number(a !== undefined) - Number(b !== undefined)
    : compareBytes(a, b);
}

function numberOf(text: Uint8Array = emptyBytes): number {
  const value = floatSyntax().sortWeight(text);
  if (value === undefined) {
    throw new ErrorReply(notNumbers);
  }
  return value;
}
