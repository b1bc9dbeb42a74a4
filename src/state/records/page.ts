// A node of the tree: entries in the order of their keys. Its record is also its form in memory.
//
//   page  := entries, in any order and with gaps | slots | count u32 | used bytes u32 | stamp
//             u32 | height u8
//   slot  := where an entry begins u32
//   entry := length of the payload u16 | length of the key, a varint | key | payload
//
// A page that was loaded or handed to a checkpoint is *sealed*, and looks like that. A change opens
// it: the slots move to the end of its frame, so that the free space lies before them. Frames are
// used again, so no view of one may leave the store.

import {
  CorruptionError,
  copyOfPart,
  emptyBytes,
  putBytes,
  putPart,
  readVarint,
  skipEqual,
  varintLength,
  writeU32,
  writeVarint,
} from "../../base/index.ts";
import { getU32 } from "../paging/index.ts";
import { Block } from "./block.ts";
import type { Frames } from "./frames.ts";

const slotBytes = 4;
/** What a frame has beside entries and slots. */
export const trailerBytes = 13;
/** Of a record, the share that may be gaps. */
const gapShareMax = 1 / 8;

export function keyStartOf(bytes: Uint8Array, entry: number): number {
  let at = entry + 2;
  while ((bytes[at++] as number) >= 0x80);
  return at;
}

/** Also where the payload begins. */
export function keyEndOf(bytes: Uint8Array, entry: number): number {
  const length = bytes[entry + 2] as number;
  return length < 0x80
    ? entry + 3 + length
    : keyStartOf(bytes, entry) + readVarint(bytes, entry + 2);
}

export function endOf(bytes: Uint8Array, entry: number): number {
  return keyEndOf(bytes, entry) + (((bytes[entry] as number) << 8) | (bytes[entry + 1] as number));
}

/** A copy. */
export function keyOf(bytes: Uint8Array, entry: number): Uint8Array {
  return copyOfPart(bytes, keyStartOf(bytes, entry), keyEndOf(bytes, entry));
}

/** What an entry takes in a page. */
export function entryBytes(keyLength: number, payloadLength: number): number {
  return slotBytes + 2 + varintLength(keyLength) + keyLength + payloadLength;
}

export class Page extends Block {
  /** 0 for a leaf. */
  readonly height: number;
  count = 0;
  /** The slot that was inserted last, which tells whether keys come in order. */
  lastInserted = -2;
  /** Of entries and slots. */
  usedBytes = 0;
  readonly #frames: Frames;
  #slotsAt = 0;
  #entriesEnd = 0;
  #isSealed = true;
  /** As in `Frames.give`. */
  #lease = -1;
  /** Where the last search ended. */
  #hint = 0;

  constructor(id: number, stamp: number, height: number, frames: Frames) {
    super(id, stamp, emptyBytes);
    this.height = height;
    this.#frames = frames;
  }

  /** Copies the record. Throws CorruptionError. */
  static parse(id: number, record: Uint8Array, frames: Frames): Page {
    const trailerAt = record.length - trailerBytes;
    const count = trailerAt < 0 ? 1 : getU32(record, trailerAt);
    if (count * slotBytes > trailerAt || getU32(record, trailerAt + 4) > trailerAt) {
      throw new CorruptionError(`page ${id} of the data store does not parse`);
    }
    const [stamp, height] = [getU32(record, trailerAt + 8), record[trailerAt + 12] as number];
    const page = new Page(id, stamp, height, frames);
    page.bytes = frames.take(record.length);
    page.bytes.set(record);
    page.count = count;
    page.usedBytes = getU32(record, trailerAt + 4);
    page.#slotsAt = page.#entriesEnd = trailerAt - count * slotBytes;
    return page;
  }

  entryAt(slot: number): number {
    return getU32(this.bytes, this.#slotsAt + slot * slotBytes);
  }

  payloadAt(slot: number): number {
    return keyEndOf(this.bytes, this.entryAt(slot));
  }

  keyAt(slot: number): Uint8Array {
    return keyOf(this.bytes, this.entryAt(slot));
  }

  /** The slot of the key, from `first` on; or the complement of the slot that it would get. */
  find(key: Uint8Array, first = 0): number {
    const { bytes } = this;
    let low = first;
    let high = this.count;
    // What the key shares with both borders it shares with all between them.
    let lowShared = 0;
    let highShared = 0;
    // Mostly the last key comes again, or its neighbour. Two probes settle both cases.
    let middle = Math.max(low, Math.min(this.#hint, high - 1));
    for (let isFirst = true; low < high; isFirst = false) {
      const entry = this.entryAt(middle);
      let length = bytes[entry + 2] as number;
      let start = entry + 3;
      let at = lowShared < highShared ? lowShared : highShared;
      if (length >= 0x80) {
        length = readVarint(bytes, entry + 2);
        start = keyStartOf(bytes, entry);
        at += skipEqual(key, at, bytes, start + at, Math.min(length, key.length) - at);
      }
      const end = length < key.length ? length : key.length;
      while (at < end && key[at] === bytes[start + at]) {
        at++;
      }
      const order =
        at < end ? (key[at] as number) - (bytes[start + at] as number) : key.length - length;
      if (order === 0) {
        this.#hint = middle;
        return middle;
      }
      if (order > 0) {
        low = middle + 1;
        lowShared = at;
      } else {
        high = middle;
        highShared = at;
      }
      middle = !isFirst ? (low + high) >>> 1 : order > 0 ? low : high - 1;
    }
    this.#hint = low;
    return ~low;
  }

  /** The first slot whose key is not below `key`. */
  lowerBound(key: Uint8Array): number {
    const found = this.find(key);
    return found < 0 ? ~found : found;
  }

  /** Adds an entry, and returns where its payload is to be written. */
  insert(slot: number, key: Uint8Array, payloadLength: number): number {
    const sizeBytes = entryBytes(key.length, payloadLength);
    this.open(sizeBytes);
    const from = this.#slotsAt;
    this.#slotsAt -= slotBytes;
    this.bytes.copyWithin(this.#slotsAt, from, from + slot * slotBytes);
    this.count++;
    this.lastInserted = slot;
    this.usedBytes += sizeBytes;
    return this.#append(slot, key, payloadLength);
  }

  /** The same in place of the entry with this key. */
  replace(slot: number, key: Uint8Array, payloadLength: number): number {
    if (entryBytes(key.length, payloadLength) === this.#bytesOf(slot, slot + 1)) {
      this.open(0);
      return this.payloadAt(slot);
    }
    const { lastInserted } = this;
    this.remove(slot);
    const payload = this.insert(slot, key, payloadLength);
    this.lastInserted = lastInserted;
    return payload;
  }

  remove(slot: number): void {
    this.open(0);
    this.usedBytes -= this.#bytesOf(slot, slot + 1);
    const from = this.#slotsAt;
    this.#slotsAt += slotBytes;
    this.bytes.copyWithin(this.#slotsAt, from, from + slot * slotBytes);
    this.count--;
  }

  /** Must be called before a payload is changed in place. */
  open(freeBytes: number): void {
    const slotsAt = this.bytes.length - this.count * slotBytes;
    const isLeased = this.#lease === this.#frames.lease;
    if (isLeased || slotsAt - this.#entriesEnd < freeBytes + trailerBytes) {
      this.fill([[this, 0, this.count]], freeBytes);
    } else if (this.#isSealed) {
      this.bytes.copyWithin(slotsAt, this.#slotsAt, this.#slotsAt + this.count * slotBytes);
      this.#slotsAt = slotsAt;
      this.#isSealed = false;
    }
  }

  /** Replaces the contents by runs of entries, its own or others', in another frame. */
  fill(runs: readonly (readonly [page: Page, from: number, to: number])[], freeBytes = 0): void {
    let count = 0;
    let usedBytes = 0;
    for (const [page, from, to] of runs) {
      count += to - from;
      usedBytes += to - from === page.count ? page.usedBytes : page.#bytesOf(from, to);
    }
    const bytes = this.#frames.take(usedBytes + freeBytes + trailerBytes);
    const slotsAt = bytes.length - count * slotBytes;
    let end = 0;
    let slotAt = slotsAt;
    for (const [page, from, to] of runs) {
      end = page.#copyTo(from, to, bytes, end, slotAt);
      slotAt += (to - from) * slotBytes;
    }
    this.release();
    this.bytes = bytes;
    this.count = count;
    this.#slotsAt = slotsAt;
    this.#entriesEnd = end;
    this.usedBytes = usedBytes;
    this.#isSealed = false;
  }

  /** The first slot behind which half of the bytes lie; neither the first nor beyond the last. */
  middle(): number {
    let slot = 1;
    for (let left = this.usedBytes / 2 - this.#bytesOf(0, 1); slot < this.count - 1; slot++) {
      left -= this.#bytesOf(slot, slot + 1);
      if (left < 0) {
        break;
      }
    }
    return slot;
  }

  override seal(): Uint8Array {
    this.open(0);
    const gapBytes = this.#entriesEnd + this.count * slotBytes - this.usedBytes;
    if (gapBytes > this.usedBytes * gapShareMax) {
      this.fill([[this, 0, this.count]]);
    }
    const { bytes } = this;
    const trailerAt = this.#entriesEnd + this.count * slotBytes;
    bytes.copyWithin(this.#entriesEnd, this.#slotsAt);
    writeU32(bytes, trailerAt, this.count);
    writeU32(bytes, trailerAt + 4, this.usedBytes);
    writeU32(bytes, trailerAt + 8, this.stamp);
    bytes[trailerAt + 12] = this.height;
    this.#slotsAt = this.#entriesEnd;
    this.#isSealed = true;
    this.#lease = this.#frames.lease;
    return bytes.subarray(0, trailerAt + trailerBytes);
  }

  override release(): void {
    this.#frames.give(this.bytes, this.#lease);
    this.bytes = emptyBytes;
    this.#lease = -1;
  }

  #append(slot: number, key: Uint8Array, payloadLength: number): number {
    const { bytes } = this;
    const entry = this.#entriesEnd;
    writeU32(bytes, this.#slotsAt + slot * slotBytes, entry);
    bytes[entry] = payloadLength >>> 8;
    bytes[entry + 1] = payloadLength;
    const keyStart = writeVarint(bytes, entry + 2, key.length);
    putBytes(bytes, keyStart, key);
    this.#entriesEnd = keyStart + key.length + payloadLength;
    return keyStart + key.length;
  }

  #bytesOf(from: number, to: number): number {
    let sum = (to - from) * slotBytes;
    for (let slot = from; slot < to; slot++) {
      const entry = this.entryAt(slot);
      sum += endOf(this.bytes, entry) - entry;
    }
    return sum;
  }

  /** Entries that lie behind each other are copied together. Returns where the copies end. */
  #copyTo(from: number, to: number, target: Uint8Array, at: number, slotAt: number): number {
    const { bytes } = this;
    let targetAt = at;
    let start = 0;
    let end = 0;
    for (let slot = from; slot < to; slot++) {
      const entry = this.entryAt(slot);
      if (entry !== end) {
        putPart(target, targetAt, bytes, start, end - start);
        targetAt += end - start;
        start = entry;
      }
      writeU32(target, slotAt + (slot - from) * slotBytes, targetAt + entry - start);
      end = endOf(bytes, entry);
    }
    putPart(target, targetAt, bytes, start, end - start);
    return targetAt + end - start;
  }
}
