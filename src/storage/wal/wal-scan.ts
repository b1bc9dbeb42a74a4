// Reads the records of a segment (wal-codec.ts), and tells a torn write from corruption.

import { CorruptionError, DecodeError } from "../../base/index.ts";
import { checksum } from "../checksum.ts";
import {
  chainOf,
  decodeSegmentHeader,
  logStart,
  recordAlignment,
  recordHeaderBytes,
  recordMagic,
  recordSizeBytes,
  sealOf,
  segmentHeaderBytes,
} from "./wal-codec.ts";
import type { Seal, SegmentHeader, WritePosition } from "./wal-codec.ts";
import { decodeBody } from "./wal-records.ts";
import type { WalRecord } from "./wal-records.ts";

/** Of a record's first four bytes, those that are the same for all types and kinds below 16. */
const fixedBits = 0xfff0_f0ff | 0;

/** `unused`: prepared and never written. `damaged`: neither that nor a whole header. */
export type SegmentStart =
  | { readonly kind: "used"; readonly header: SegmentHeader }
  | { readonly kind: "unused" }
  | { readonly kind: "damaged" };

/** `previous` is the header of the segment before it, if there is one. */
export function readSegmentStart(
  bytes: Uint8Array,
  previous: SegmentHeader | undefined,
): SegmentStart {
  const header = decodeSegmentHeader(bytes);
  if (header !== undefined) {
    return { kind: "used", header };
  }
  const isUnused =
    lastNonZero(bytes, 0) < 0 ||
    (previous !== undefined && judgeDamagedStart(bytes, previous).kind === "clean");
  return { kind: isUnused ? "unused" : "damaged" };
}

/**
 * How the records of a segment end. The last batch that left whole records begins at `batchAt`: no
 * later record proves it durable. `torn`: bytes from `position` to `to` are the rest of a write
 * that was cut short. `damaged`: the record at `at` was whole once, as the later record at
 * `provenBy` shows.
 */
export type SegmentEnd =
  | { readonly kind: "clean"; readonly position: WritePosition; readonly batchAt: number }
  | {
      readonly kind: "torn";
      readonly position: WritePosition;
      readonly batchAt: number;
      readonly to: number;
    }
  | { readonly kind: "damaged"; readonly at: number; readonly provenBy: number };

/**
 * Hands out the records of a segment in order. A record whose checksum holds and that still
 * cannot be read throws CorruptionError: it was written by a release that knows more.
 */
export function scanSegment(
  bytes: Uint8Array,
  header: SegmentHeader,
  visit: (record: WalRecord) => void,
): SegmentEnd {
  const start = { offset: segmentHeaderBytes, chain: header.previousChain, seal: sealOf(header) };
  const { batchAt, ...position } = scanRecords(bytes.subarray(segmentHeaderBytes), start, visit);
  return header.version === 1
    ? endBeforeZeros(bytes, position, batchAt, [position.seal])
    : endBeforeStaleBytes(bytes, position, batchAt, endOfBegunRecord(bytes, position));
}

/**
 * The same for the bytes of a segment from `start` on. Returns where the whole records end, and
 * where the batch of the last one begins.
 */
export function scanRecords(
  bytes: Uint8Array,
  start: WritePosition,
  visit: (record: WalRecord) => void,
): WritePosition & { readonly batchAt: number } {
  const view = viewOf(bytes);
  const { seal } = start;
  let at = 0;
  let batchAt = 0;
  let { chain } = start;
  for (;;) {
    const offset = start.offset + at;
    if (!isWholeRecord(bytes, view, at, offset, seal) || !continuesChain(view, at, chain, seal)) {
      return { offset, chain, seal, batchAt };
    }
    for (const record of decodeRecord(bytes, view, at, offset, view.getInt32(at) ^ seal.mask)) {
      visit(record);
    }
    chain = view.getUint32(at + 16);
    batchAt = view.getUint32(at + 8);
    at += recordSizeBytes(view.getUint32(at + 4));
  }
}

/** Judges a segment without a whole header: as `scanSegment` does for a record at offset 0. */
export function judgeDamagedStart(bytes: Uint8Array, previous: SegmentHeader): SegmentEnd {
  const seal = sealOf({ version: 2, sequence: previous.sequence + 1, salt: previous.salt });
  if (previous.version === 1) {
    // It may be of either version, but no file is reused before a segment of version 2 is durable.
    return endBeforeZeros(bytes, logStart, 0, [sealOf(previous), seal]);
  }
  const begunTo = lastNonZero(bytes.subarray(0, segmentHeaderBytes), 0) + 1;
  return endBeforeStaleBytes(bytes, { ...logStart, seal }, 0, begunTo);
}

function endBeforeZeros(
  bytes: Uint8Array,
  position: WritePosition,
  batchAt: number,
  seals: readonly Seal[],
): SegmentEnd {
  const to = lastNonZero(bytes, position.offset) + 1;
  if (to === 0) {
    return { kind: "clean", position, batchAt };
  }
  for (const seal of seals) {
    const { provenBy } = searchRecords(bytes, position.offset, to, seal);
    if (provenBy !== undefined) {
      return { kind: "damaged", at: position.offset, provenBy };
    }
  }
  return { kind: "torn", position, batchAt, to };
}

/**
 * Only what bears the segment's seal shows a write here, beside one that is known to have reached
 * `begunTo`. What else such a write has left can be neither a record nor a proof.
 */
function endBeforeStaleBytes(
  bytes: Uint8Array,
  position: WritePosition,
  batchAt: number,
  begunTo: number,
): SegmentEnd {
  const { offset, seal } = position;
  const { provenBy, lastEnd } = searchRecords(bytes, offset, lastNonZero(bytes, offset) + 1, seal);
  if (provenBy !== undefined) {
    return { kind: "damaged", at: offset, provenBy };
  }
  const to = Math.min(bytes.length, Math.max(begunTo, lastEnd));
  return to > offset
    ? { kind: "torn", position, batchAt, to }
    : { kind: "clean", position, batchAt };
}

/** Where the record at `position` would end, if its header is whole; else 0. */
function endOfBegunRecord(bytes: Uint8Array, { offset, chain, seal }: WritePosition): number {
  const view = viewOf(bytes);
  return hasMagic(view, offset, seal) && continuesChain(view, offset, chain, seal)
    ? offset + recordSizeBytes(view.getUint32(offset + 4))
    : 0;
}

/**
 * Of the whole records that begin from `from` on and before `to`: the first of a batch that begins
 * after `from`, and without one, where the last of them ends.
 */
function searchRecords(
  bytes: Uint8Array,
  from: number,
  to: number,
  seal: Seal,
): { readonly provenBy: number | undefined; readonly lastEnd: number } {
  const view = viewOf(bytes);
  const end = Math.min(to, bytes.length - recordHeaderBytes + 1);
  const { mask } = seal;
  let lastEnd = 0;
  for (let at = from; at < end; at += recordAlignment) {
    const mayBeRecord = ((view.getInt32(at) ^ mask) & fixedBits) === recordMagic << 24;
    if (mayBeRecord && isWholeRecord(bytes, view, at, at, seal)) {
      if (view.getUint32(at + 8) > from) {
        return { provenBy: at, lastEnd };
      }
      lastEnd = Math.max(lastEnd, at + recordSizeBytes(view.getUint32(at + 4)));
    }
  }
  return { provenBy: undefined, lastEnd };
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function hasMagic(view: DataView, at: number, { mask }: Seal): boolean {
  return (
    at + recordHeaderBytes <= view.byteLength && (view.getInt32(at) ^ mask) >>> 24 === recordMagic
  );
}

/** Whether frame and body CRC hold of the record at `at`, which is `offset` in its segment. */
function isWholeRecord(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  offset: number,
  seal: Seal,
): boolean {
  if (!hasMagic(view, at, seal)) {
    return false;
  }
  const bodyBytes = view.getUint32(at + 4);
  const bodyAt = at + recordHeaderBytes;
  if (bodyBytes > bytes.length - bodyAt || view.getUint32(at + 8) > offset) {
    return false;
  }
  const crc = checksum(bytes.subarray(bodyAt, bodyAt + bodyBytes), seal.salt);
  return crc === view.getUint32(at + 12);
}

function continuesChain(view: DataView, at: number, chain: number, { mask }: Seal): boolean {
  const next = chainOf(
    chain,
    view.getInt32(at) ^ mask,
    view.getUint32(at + 4),
    view.getUint32(at + 8),
    view.getUint32(at + 12),
  );
  return next === view.getUint32(at + 16);
}

function decodeRecord(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  offset: number,
  word: number,
): readonly WalRecord[] {
  const bodyBytes = view.getUint32(at + 4);
  const bodyAt = at + recordHeaderBytes;
  try {
    return decodeBody(
      { type: (word >>> 16) & 0xff, entryKind: (word >>> 8) & 0xff },
      bytes.subarray(bodyAt, bodyAt + bodyBytes),
    );
  } catch (error) {
    if (error instanceof DecodeError) {
      throw new CorruptionError(`record at offset ${offset}: ${error.message}`, { cause: error });
    }
    throw error;
  }
}

/** Offset of the last byte at or after `from` that is not zero; -1 when there is none. */
function lastNonZero(bytes: Uint8Array, from: number): number {
  const wordsFrom = bytes.byteOffset + Math.ceil(from / 8) * 8;
  let end = bytes.length;
  if (wordsFrom % 8 === 0 && bytes.byteOffset + end > wordsFrom) {
    const words = new BigUint64Array(
      bytes.buffer,
      wordsFrom,
      Math.floor((bytes.byteOffset + end - wordsFrom) / 8),
    );
    const tail = wordsFrom - bytes.byteOffset + words.length * 8;
    for (let i = end - 1; i >= tail; i--) {
      if (bytes[i] !== 0) {
        return i;
      }
    }
    let word = words.length - 1;
    while (word >= 0 && words[word] === 0n) {
      word--;
    }
    end = wordsFrom - bytes.byteOffset + (word + 1) * 8;
  }
  for (let i = end - 1; i >= from; i--) {
    if (bytes[i] !== 0) {
      return i;
    }
  }
  return -1;
}
