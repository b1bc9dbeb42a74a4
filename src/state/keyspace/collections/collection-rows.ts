// Iteration over the elements of a collection, in its packed and its large form.

import { partOf, successor } from "../../../base/index.ts";
import type { ValueRow } from "../../records/contract.ts";
import type { PackedMap } from "./packed-map.ts";
import type { Work } from "../work.ts";

/** The batch size of an iteration that may end early. */
export const walkedRows = 256;

/** An element of a large collection, as its record has it. */
export class ElementRow implements ValueRow {
  readonly #row: ValueRow;
  readonly #prefixBytes: number;
  readonly #work: Work;

  constructor(row: ValueRow, prefixBytes: number, work: Work) {
    this.#row = row;
    this.#prefixBytes = prefixBytes;
    this.#work = work;
  }

  get key(): Uint8Array {
    return this.keyFrom(0);
  }

  keyFrom(offset: number): Uint8Array {
    const from = this.#prefixBytes + offset;
    const key = this.#row.keyFrom?.(from) ?? partOf(this.#row.key, from);
    this.#work.read(0, key.length);
    return key;
  }

  get value(): Uint8Array {
    const { value } = this.#row;
    this.#work.read(0, value.length);
    return value;
  }
}

export type Read<T> = (
  limit: number,
  start: Uint8Array | undefined,
  end: Uint8Array | undefined,
) => readonly T[];

export function* walk<T>(
  read: Read<T>,
  firstLimit: number,
  keyOf: (element: T) => Uint8Array,
  start: Uint8Array | undefined,
  end: Uint8Array | undefined,
  isReverse: boolean,
): Generator<T, void, undefined> {
  let limit = firstLimit;
  let chunk = read(limit, start, end);
  yield* chunk;
  while (chunk.length === limit) {
    const last = keyOf(chunk.at(-1) as T);
    limit = Math.min(walkedRows, 2 * limit);
    chunk = isReverse ? read(limit, start, last) : read(limit, successor(last), end);
    yield* chunk;
  }
}

export const keyAt = (packed: PackedMap, index: number): Uint8Array => packed.keyAt(index);
export const rowAt = (packed: PackedMap, index: number): ValueRow => packed.rowAt(index);

export function packedPart<T>(
  packed: PackedMap,
  work: Work,
  limit: number,
  start: Uint8Array,
  end: Uint8Array | undefined,
  isReverse: boolean,
  read: (packed: PackedMap, index: number) => T,
): T[] {
  const from = start.length === 0 ? 0 : packed.lowerBound(start);
  const to = end === undefined ? packed.size : packed.lowerBound(end);
  const count = Math.min(limit, to - from);
  work.read(1 + Math.max(0, count), 0);
  const part: T[] = [];
  for (let index = 0; index < count; index++) {
    part.push(read(packed, isReverse ? to - 1 - index : from + index));
  }
  return part;
}
