// Counts and searches a range of bits for BITCOUNT and BITPOS. A string may have 512 MiB, so long
// ranges are read in pages.

import { onesOf } from "../../../../base/index.ts";
import {
  type Database,
  stringChunkBytes,
  type StringPart,
} from "../../../../state/keyspace/index.ts";
import { endOfRun, onesIn } from "./bitwise.ts";
import type { CommandContext, Reading } from "../command.ts";
import { pagesOf } from "../long-reads.ts";

/** Bits from `start` up to `end`. */
export interface BitRange {
  readonly start: number;
  readonly end: number;
}

const pieceBits = stringChunkBytes * 8;
/** Of a long read. */
const chunkBits = 1_024 * pieceBits;
/** Few enough that their pieces may be read at once, however many are written. */
const searchedBits = 16 * chunkBits;

export function* countOnes(context: CommandContext, key: Uint8Array, range: BitRange): Reading {
  const pages = pagesIn(context, key, range);
  let [ones, at] = [0, 0];
  if (range.start < range.end) {
    yield pagesOf(
      () => (pages.length === 1 ? 0 : pieceCountOf(range)),
      (database) => countIn(database, key, pages[at] as BitRange),
      (count) => {
        ones += count;
        return ++at < pages.length;
      },
    );
  }
  return ones;
}

/** The first bit of that value in a range that is not empty, or `otherwise`. */
export function* findBit(
  context: CommandContext,
  key: Uint8Array,
  bit: number,
  range: BitRange,
  otherwise: number,
): Reading {
  const pages = pagesIn(context, key, range);
  let [found, at] = [-1, 0];
  const read = (database: Database): number => findIn(database, key, bit, pages[at] as BitRange);
  const take = (offset: number): boolean => (found = offset) < 0 && ++at < pages.length;
  // Most end with the first page.
  if (take(read(context.database))) {
    yield pagesOf(() => pieceCountOf(range), read, take);
  }
  return found < 0 ? otherwise : found;
}

function pieceCountOf({ start, end }: BitRange): number {
  return Math.ceil((end - start) / pieceBits);
}

/** The range alone, unless it may be read in steps, and is long enough for that to pay. */
function pagesIn(
  { database, deferring }: CommandContext,
  key: Uint8Array,
  range: BitRange,
): BitRange[] {
  const piecesMax = deferring?.elementsAtOnceMax ?? Number.POSITIVE_INFINITY;
  const isLong = pieceCountOf(range) > piecesMax && database.storedChunkCount(key) > piecesMax;
  return isLong ? [...chunksOf(range)] : [range];
}

function* chunksOf(range: BitRange, bits = chunkBits): Iterable<BitRange> {
  for (let { start } = range; start < range.end; start += bits) {
    yield { start, end: Math.min(range.end, start + bits) };
  }
}

/** Not in a short range, for which changed pieces should not have to be stored first. */
function skipsHoles({ start, end }: BitRange): boolean {
  return end - start >= chunkBits;
}

function partsOf(database: Database, key: Uint8Array, range: BitRange): Iterable<StringPart> {
  return database.writtenParts(key, Math.floor(range.start / 8), Math.ceil(range.end / 8));
}

/** What the part has of the range, counted from its own first bit. */
function rangeIn({ offset, bytes }: StringPart, { start, end }: BitRange): BitRange {
  return {
    start: Math.max(0, start - offset * 8),
    end: Math.min(bytes.length * 8, end - offset * 8),
  };
}

function countIn(database: Database, key: Uint8Array, range: BitRange): number {
  const offset = Math.floor(range.start / 8);
  const parts = skipsHoles(range)
    ? partsOf(database, key, range)
    : [{ offset, bytes: database.stringPart(key, offset, Math.ceil(range.end / 8)) }];
  let ones = 0;
  for (const part of parts) {
    const { bytes } = part;
    const { start, end } = rangeIn(part, range);
    const before = (bytes[0] as number) & ~(0xff >>> start);
    const after = (bytes.at(-1) as number) & (0xff >>> (((end - 1) % 8) + 1));
    ones += onesIn(bytes) - onesOf(before) - onesOf(after);
  }
  return ones;
}

/** Of a string, looked at together: few at first, since the search may end soon. */
const firstSearchedBytes = 512;
const searchedBytesMax = 32 * 1024;

/** The first bit of that value in the range, or -1. */
function findIn(database: Database, key: Uint8Array, bit: number, range: BitRange): number {
  if (bit === 1 && skipsHoles(range) && database.storedChunkCount(key) > 0) {
    return findWrittenOne(database, key, range);
  }
  let searchedBytes = firstSearchedBytes;
  for (let start = range.start; start < range.end;) {
    const first = Math.floor(start / 8);
    const end = Math.min(range.end, (first + searchedBytes) * 8);
    const bytes = database.stringPart(key, first, Math.ceil(end / 8));
    const found = findBitIn(bytes, bit, { start: start - first * 8, end: end - first * 8 });
    if (found >= 0) {
      return first * 8 + found;
    }
    start = end;
    searchedBytes = Math.min(searchedBytesMax, 4 * searchedBytes);
  }
  return -1;
}

function findWrittenOne(database: Database, key: Uint8Array, range: BitRange): number {
  for (const chunk of chunksOf(range, searchedBits)) {
    for (const part of partsOf(database, key, chunk)) {
      const found = findBitIn(part.bytes, 1, rangeIn(part, chunk));
      if (found >= 0) {
        return part.offset * 8 + found;
      }
    }
  }
  return -1;
}

function findBitIn(bytes: Uint8Array, bit: number, { start, end }: BitRange): number {
  const others = bit === 1 ? 0 : 0xff;
  for (let offset = start; offset < end;) {
    if (offset % 8 === 0 && bytes[offset / 8] === others) {
      offset = 8 * endOfRun(bytes, offset / 8, others);
    } else if (bitAt(bytes, offset) === bit) {
      return offset;
    } else {
      offset++;
    }
  }
  return -1;
}

function bitAt(bytes: Uint8Array, offset: number): number {
  return ((bytes[Math.floor(offset / 8)] ?? 0) >>> (7 - (offset % 8))) & 1;
}
