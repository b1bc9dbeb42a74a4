// Lazy iteration over the elements of an RDB value. A compressed megabyte may hold tens of
// millions, and each would take a hundred bytes of memory.

import { RdbReader } from "./rdb-reader.ts";

/** Can be walked any number of times. */
export interface Elements<T> extends Iterable<T> {
  readonly length: number;
}

/** A value with no more elements and bytes is unpacked once. */
const keptMax = 4_096;
const keptBytesMax = 64 * 1024;

/**
 * Iterates over all that `read` gives, so that errors show now and `reader` stands behind the
 * elements. Those of a large value are unpacked again for each later iteration.
 */
export function readElements<T>(
  reader: RdbReader,
  read: (reader: RdbReader) => Iterable<T>,
  check?: (element: T) => void,
): Elements<T> {
  if (reader.meter?.isLazy === true) {
    const checked = Iterator.from(read(reader)).map((element) => {
      check?.(element);
      return element;
    });
    return { length: Number.POSITIVE_INFINITY, [Symbol.iterator]: () => checked };
  }
  const bytes = reader.rest;
  const kept: T[] = [];
  let length = 0;
  for (const element of read(reader)) {
    check?.(element);
    if (++length <= keptMax && bytes.length <= keptBytesMax) {
      kept.push(element);
    }
  }
  if (length === kept.length) {
    return kept;
  }
  // Later walks are not counted again.
  return { length, [Symbol.iterator]: () => read(new RdbReader(bytes))[Symbol.iterator]() };
}
