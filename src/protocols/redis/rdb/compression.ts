// LZF: how Redis compresses long strings.

import { RdbFormatError } from "./rdb-reader.ts";

/** What three bytes can become at most. */
const growthMax = 264;

export function isPossibleLength(packed: Uint8Array, length: number): boolean {
  return length <= packed.length * growthMax;
}

/** A reference reaches back so far at most. */
const windowBytes = 8_192;

interface Position {
  /** In what is compressed. */
  at: number;
  /** In what it becomes; -1 after a fault. */
  to: number;
}

/** Goes on until `text` is filled up to `end`, or a little beyond. */
function expand(packed: Uint8Array, text: Uint8Array, position: Position, end: number): void {
  let { at, to } = position;
  while (at < packed.length && to < end) {
    const control = packed[at++] as number;
    if (control < 32) {
      const literal = packed.subarray(at, at + control + 1);
      if (to + literal.length > text.length) {
        break;
      }
      text.set(literal, to);
      at += control + 1;
      to += literal.length;
      continue;
    }
    const isLong = control >>> 5 === 7;
    const copied = (control >>> 5) + (isLong ? (packed[at++] ?? 0) : 0) + 2;
    const from = to - ((control & 0x1f) << 8) - (packed[at++] ?? 0) - 1;
    if (from < 0 || to + copied > text.length) {
      to = -1;
      break;
    }
    // One by one: what is copied may reach into what it becomes.
    for (let done = 0; done < copied; done++) {
      text[to++] = text[from + done] as number;
    }
  }
  [position.at, position.to] = [at, to];
}

const wrongLength = "a compressed string does not have the length that it says";

/** Throws RdbFormatError when it does not become `length` bytes. */
export function decompress(packed: Uint8Array, length: number): Uint8Array {
  if (!isPossibleLength(packed, length)) {
    throw new RdbFormatError("a compressed string cannot become so long");
  }
  const text = new Uint8Array(length);
  const position = { at: 0, to: 0 };
  expand(packed, text, position, Number.POSITIVE_INFINITY);
  if (position.to !== length) {
    throw new RdbFormatError(wrongLength);
  }
  return text;
}

/** The same in chunks of a mebibyte, each of which is overwritten by the next. */
export function* decompressInChunks(
  packed: Uint8Array,
  length: number,
): Generator<Uint8Array, void> {
  const chunkBytes = 1024 * 1024;
  const text = new Uint8Array(windowBytes + chunkBytes + growthMax);
  const position = { at: 0, to: 0 };
  let start = 0;
  for (let left = length; left > 0; left -= chunkBytes) {
    const end = start + Math.min(left, chunkBytes);
    expand(packed, text, position, end);
    const isLast = left <= chunkBytes;
    if (position.to < end || (isLast && (position.to > end || position.at < packed.length))) {
      throw new RdbFormatError(wrongLength);
    }
    yield text.subarray(start, end);
    text.copyWithin(0, end - windowBytes, position.to);
    position.to -= end - windowBytes;
    start = windowBytes;
  }
}
