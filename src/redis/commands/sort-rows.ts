// The elements of a SORT with their weights, and the order that these give them.

import { emptyBytes, type Steps } from "../../base/index.ts";
import { ByteRun } from "../../types/index.ts";
import { ErrorReply } from "../reply.ts";
import { floatOf } from "./arguments.ts";
import { orderOf } from "./ordering.ts";
import type { SortOptions } from "./sort-options.ts";

const notNumbers = "ERR One or more scores can't be converted into double";
const space = 0x20;

export class SortRows {
  readonly elements: ByteRun = new ByteRun();
  readonly #options: SortOptions;
  readonly #texts: ByteRun;
  /** For texts 1, or 0 where there is none: such elements come first. */
  readonly #numbers: number[] = [];

  constructor(options: SortOptions) {
    this.#options = options;
    this.#texts = options.isText && options.by !== undefined ? new ByteRun() : this.elements;
  }

  /** Of the first element that has none yet. Throws ErrorReply. */
  addWeight(weight: Uint8Array | undefined): void {
    this.#numbers.push(this.#options.isText ? Number(weight !== undefined) : numberOf(weight));
    if (this.#texts !== this.elements) {
      this.#texts.add(weight ?? emptyBytes, 0, weight?.length ?? 0);
    }
  }

  /** The indexes of the elements that LIMIT wants. */
  *order(): Steps<Uint32Array> {
    const { isDescending, offset, limit } = this.#options;
    const [numbers, texts, sign] = [this.#numbers, this.#texts, isDescending ? -1 : 1];
    const compare = (first: number, second: number): number => {
      const a = numbers[first] as number;
      const b = numbers[second] as number;
      return sign * (a === b ? texts.compare(first, second) : a < b ? -1 : 1);
    };
    return (yield* orderOf(numbers.length, compare, offset + limit)).subarray(offset);
  }
}

/** As C reads it: nothing is 0, and blanks may stand in front. */
function numberOf(text: Uint8Array = emptyBytes): number {
  let start = 0;
  while (text[start] === space) {
    start++;
  }
  const value = start === text.length ? 0 : floatOf(start === 0 ? text : text.subarray(start));
  if (value === undefined) {
    throw new ErrorReply(notNumbers);
  }
  return value;
}
