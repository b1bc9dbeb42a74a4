// A page: a sorted run of entries in one byte buffer, changed in place.
//
//   | header 32 | shared key prefix | entries, in any order ... free ... | slots, in key order |
//   slot  = offset of an entry, 3 bytes; first 4 bytes of its suffix, padded with zeros;
//           the slots end at the end of the buffer
//   entry = suffix length 3 | image | suffix
//   image = flags 1 | payload (one fixed size per tree) | extras, 10 bytes each
//
// Entries are not objects: a search reads the bytes, and an update overwrites an image. The first
// bytes in the slots decide nearly every step of a search. The common prefix of all keys is stored
// once, which halves the index of path-like keys. The engine stores this buffer without its free
// space, and it is used as it was loaded.
//
// Flag bit 0 hides an entry from the `visible` count (a tombstone), 4 to 6 count extras, 1 and 2
// are free for the tree.

import { commonLength, CorruptionError, emptyBytes, newBytes } from "../../../base/index.ts";
import { putPart, skipEqual, writeU32 } from "../../../base/index.ts";
import type { JoinedPairs } from "../range/joined-pairs.ts";
import { getU24, headOf, setU24 } from "../numbers.ts";
import { getU32, getU48, setU48 } from "../../paging/index.ts";
import {
  capacityFor,
  entriesAddUp,
  entryHeadBytes,
  extraBytes,
  format,
  headerBytes,
  hiddenFlag,
  putHead,
  slotBytes,
} from "./page-layout.ts";
import type { VisibleSlots } from "./visible-slots.ts";

export const extrasMax = 7;

/** Bytes of an image whose first byte is `flags`. */
export function imageLength(payloadBytes: number, flags: number): number {
  return 1 + payloadBytes + ((flags >> 4) & 7) * extraBytes;
}

export interface ImageWriter {
  write(bytes: Uint8Array, at: number): void;
}

export class Page {
  /** The whole buffer, free space included. */
  bytes: Uint8Array;
  count = 0;
  /** Entries without the hidden flag. */
  visible = 0;
  visibleSlots: VisibleSlots | undefined;
  touched = true;
  dirty = false;
  /** Dirty, and can only go when it was written. */
  isHeld = false;
  /** Never evicted: the page that new entries are appended to without asking. */
  pinned = false;
  /** Its pairs were read since it changed last; see range/joined-pairs.ts. */
  wasPassed = false;
  joined: JoinedPairs | undefined;
  /** Entries that changed since the record was written have a later revision than this. */
  writtenRevision = 0;
  /** Not all have: entries have gone since then, or have come from another page. */
  isRebuilt = true;
  readonly payloadBytes: number;
  #prefixBytes = 0;
  #heapEnd = headerBytes;
  #garbageBytes = 0;

  constructor(payloadBytes: number, capacityBytes: number) {
    this.payloadBytes = payloadBytes;
    this.bytes = new Uint8Array(capacityBytes);
  }

  /** Bytes that the page would take without free space and garbage. */
  get usedBytes(): number {
    return this.#heapEnd - this.#garbageBytes + this.count * slotBytes;
  }

  get prefixBytes(): number {
    return this.#prefixBytes;
  }

  /** The slot that holds `key`, or -1 - (the slot where it belongs). */
  find(key: Uint8Array): number {
    const b = this.bytes;
    const prefix = this.#prefixBytes;
    const shared = key.length < prefix ? key.length : prefix;
    for (let i = skipEqual(key, 0, b, headerBytes, shared); i < shared; i++) {
      const difference = (key[i] as number) - (b[headerBytes + i] as number);
      if (difference !== 0) {
        return difference < 0 ? -1 : -1 - this.count;
      }
    }
    if (key.length < prefix) {
      return -1;
    }
    const slots = b.length - this.count * slotBytes;
    const head = headOf(key, prefix, key.length);
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const slot = slots + middle * slotBytes;
      let order = head - getU32(b, slot + 3);
      if (order === 0) {
        order = this.#compareSuffix(key, prefix, getU24(b, slot));
        if (order === 0) {
          return middle;
        }
      }
      if (order < 0) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return -1 - low;
  }

  /** The slot of the first entry whose key is not below `key`. */
  lowerBound(key: Uint8Array): number {
    const slot = this.find(key);
    return slot < 0 ? -1 - slot : slot;
  }

  /** Offset in `bytes` of an entry's flags, where its image begins. Valid until the next change. */
  imageAt(slot: number): number {
    const b = this.bytes;
    return getU24(b, b.length - (this.count - slot) * slotBytes) + 3;
  }

  isAt(slot: number, key: Uint8Array): boolean {
    const entry = this.#entryAt(slot);
    return this.#hasPrefix(key) && this.#compareSuffix(key, this.#prefixBytes, entry) === 0;
  }

  keyAt(slot: number): Uint8Array {
    const key = new Uint8Array(this.keyLengthAt(slot));
    this.copyKey(slot, key);
    return key;
  }

  keyLengthAt(slot: number): number {
    return this.#prefixBytes + getU24(this.bytes, this.#entryAt(slot));
  }

  /** Writes an entry's key into `key`, which is long enough. */
  copyKey(slot: number, key: Uint8Array, at = 0): void {
    putPart(key, at, this.bytes, headerBytes, this.#prefixBytes);
    this.copySuffix(slot, key, at + this.#prefixBytes);
  }

  copySuffix(slot: number, key: Uint8Array, at: number): void {
    const entry = this.#entryAt(slot);
    putPart(key, at, this.bytes, this.#suffixAt(entry), getU24(this.bytes, entry));
  }

  /** Bytes that an entry would take with its whole key; the page's prefix makes no difference. */
  weightAt(slot: number): number {
    return this.#entryBytes(this.#entryAt(slot)) + slotBytes + this.#prefixBytes;
  }

  /** Adds an entry at the slot that `find` named. */
  insert(slot: number, key: Uint8Array, image: Uint8Array): void {
    const imageBytes = imageLength(this.payloadBytes, image[0] as number);
    const need = 3 + imageBytes + key.length - this.#prefixBytes + slotBytes;
    if (!this.#hasPrefix(key)) {
      this.#rebuild(key, need + this.#prefixBytes);
    } else if (this.#freeBytes() < need) {
      this.#grow(key, need);
    }
    const b = this.bytes;
    const prefix = this.#prefixBytes;
    const length = key.length - prefix;
    const entry = this.#heapEnd;
    setU24(b, entry, length);
    let at = entry + 3;
    for (let i = 0; i < imageBytes; i++) {
      b[at++] = image[i] as number;
    }
    putPart(b, at, key, prefix, length);
    this.#heapEnd = at + length;
    const slots = b.length - this.count * slotBytes;
    b.copyWithin(slots - slotBytes, slots, slots + slot * slotBytes);
    this.count++;
    setU24(b, slots - slotBytes + slot * slotBytes, entry);
    writeU32(b, slots - slotBytes + slot * slotBytes + 3, headOf(key, prefix, key.length));
    if (((image[0] as number) & hiddenFlag) === 0) {
      this.visible++;
    }
    this.visibleSlots?.insert(slot, image[0] as number);
  }

  /** Overwrites an entry's image. */
  replace(slot: number, image: Uint8Array): void {
    let b = this.bytes;
    let entry = this.#entryAt(slot);
    const oldFlags = b[entry + 3] as number;
    const flags = image[0] as number;
    const length = imageLength(this.payloadBytes, flags);
    if (oldFlags >> 4 !== flags >> 4) {
      const need = this.#entryBytes(entry) + extrasMax * extraBytes;
      if (this.#freeBytes() < need) {
        this.#grow(undefined, need);
        b = this.bytes;
        entry = this.#entryAt(slot);
      }
      entry = this.#relocate(slot, entry, length);
    }
    this.visible += (oldFlags & hiddenFlag) - (flags & hiddenFlag);
    this.visibleSlots?.set(slot, flags);
    for (let i = 0, at = entry + 3; i < length; i++) {
      b[at++] = image[i] as number;
    }
  }

  /** Has an image overwritten by one of the same length. Returns by how much `visible` changes. */
  rewrite(slot: number, writer: ImageWriter): number {
    const b = this.bytes;
    const at = this.imageAt(slot);
    const wasHidden = (b[at] as number) & hiddenFlag;
    writer.write(b, at);
    const change = wasHidden - ((b[at] as number) & hiddenFlag);
    this.visible += change;
    this.visibleSlots?.set(slot, b[at] as number);
    return change;
  }

  /** Gets `bytes` free for entries to come, where there is less. */
  reserve(bytes: number): void {
    if (this.#freeBytes() < bytes) {
      this.#grow(undefined, bytes);
    }
  }

  /** A page of the entries in these slots, which are in order. */
  extract(slots: readonly number[]): Page {
    const old = this.bytes;
    const heapStart = headerBytes + this.#prefixBytes;
    const size = slots.reduce((sum, slot) => sum + this.#entryBytes(this.#entryAt(slot)), 0);
    const page = new Page(this.payloadBytes, heapStart + size + slots.length * slotBytes);
    const b = page.bytes;
    putPart(b, headerBytes, old, headerBytes, this.#prefixBytes);
    let at = heapStart;
    let slotAt = heapStart + size;
    for (const slot of slots) {
      const entry = this.#entryAt(slot);
      const length = this.#entryBytes(entry);
      putPart(b, at, old, entry, length);
      setU24(b, slotAt, at);
      const oldSlot = old.length - (this.count - slot) * slotBytes;
      writeU32(b, slotAt + 3, getU32(old, oldSlot + 3));
      page.visible += 1 - ((old[entry + 3] as number) & hiddenFlag);
      at += length;
      slotAt += slotBytes;
    }
    page.#prefixBytes = this.#prefixBytes;
    page.#heapEnd = at;
    page.count = slots.length;
    return page;
  }

  remove(slot: number): void {
    const b = this.bytes;
    this.isRebuilt = true;
    this.visibleSlots = undefined;
    const entry = this.#entryAt(slot);
    this.#garbageBytes += this.#entryBytes(entry);
    if (((b[entry + 3] as number) & hiddenFlag) === 0) {
      this.visible--;
    }
    const slots = b.length - this.count * slotBytes;
    b.copyWithin(slots + slotBytes, slots, slots + slot * slotBytes);
    this.count--;
    if (this.count === 0) {
      this.#prefixBytes = 0;
      this.#heapEnd = headerBytes;
      this.#garbageBytes = 0;
    }
  }

  /** The first slot of the upper part when the page is cut at `share` (0 to 1) of its bytes. */
  splitSlot(share: number): number {
    const goal = (this.usedBytes - headerBytes - this.#prefixBytes) * share;
    let sum = 0;
    for (let slot = 0; slot < this.count - 1; slot++) {
      sum += this.weightAt(slot) - this.#prefixBytes;
      if (sum >= goal) {
        return slot + 1;
      }
    }
    return this.count - 1;
  }

  /** Moves the entries from `slot` on to a new page. Both parts keep at least one entry. */
  split(slot: number): Page {
    const slack = this.usedBytes >> 3;
    const upper = this.#copy(slot, this.count, undefined, 0, slack);
    this.#adopt(this.#copy(0, slot, undefined, 0, slack));
    this.isRebuilt = true;
    this.visibleSlots = undefined;
    return upper;
  }

  /**
   * The record: a copy without free space. `stamp` names the checkpoint that it belongs to, and no
   * entry will change at `revision` or before.
   */
  serialize(stamp: number, revision: number): Uint8Array {
    if (this.#garbageBytes > 0) {
      this.#rebuild(undefined, 0);
    }
    const slots = this.count * slotBytes;
    const record = newBytes(this.#heapEnd + slots);
    record.set(this.bytes.subarray(headerBytes, this.#heapEnd), headerBytes);
    record.set(this.bytes.subarray(this.bytes.length - slots), this.#heapEnd);
    putHead(record, this, this.#prefixBytes, this.#heapEnd);
    setU48(record, 15, stamp);
    setU48(record, 21, revision);
    return record;
  }

  /** The checkpoint that wrote a page record. */
  static stampOf(record: Uint8Array): number {
    return record.length < headerBytes ? -1 : getU48(record, 15);
  }

  /** Takes a record over as it is. CorruptionError if it is no page of this kind. */
  static parse(record: Uint8Array, payloadBytes: number, name: string): Page {
    if (record.length < headerBytes || record[0] !== format || record[1] !== payloadBytes) {
      throw new CorruptionError(`${name} has an unknown form`);
    }
    const page = new Page(payloadBytes, 0);
    page.bytes = record;
    page.#prefixBytes = getU24(record, 2);
    page.count = getU24(record, 5);
    page.visible = getU24(record, 8);
    page.#heapEnd = getU32(record, 11);
    page.writtenRevision = getU48(record, 21);
    page.isRebuilt = false;
    const bounds = page.#heapEnd + page.count * slotBytes;
    if (
      bounds !== record.length ||
      page.#heapEnd < headerBytes + page.#prefixBytes ||
      !entriesAddUp(record, payloadBytes, headerBytes + page.#prefixBytes, page)
    ) {
      throw new CorruptionError(`${name} does not add up`);
    }
    return page;
  }

  /** Orders the rest of `key` against an entry's suffix. */
  #compareSuffix(key: Uint8Array, prefix: number, entry: number): number {
    const b = this.bytes;
    const length = getU24(b, entry);
    const suffix = this.#suffixAt(entry);
    const rest = key.length - prefix;
    const common = rest < length ? rest : length;
    for (let i = skipEqual(key, prefix, b, suffix, common); i < common; i++) {
      const order = (key[prefix + i] as number) - (b[suffix + i] as number);
      if (order !== 0) {
        return order;
      }
    }
    return rest - length;
  }

  #entryAt(slot: number): number {
    const b = this.bytes;
    return getU24(b, b.length - (this.count - slot) * slotBytes);
  }

  #suffixAt(entry: number): number {
    const extras = (this.bytes[entry + 3] as number) >> 4;
    return entry + entryHeadBytes + this.payloadBytes + extras * extraBytes;
  }

  #entryBytes(entry: number): number {
    return this.#suffixAt(entry) - entry + getU24(this.bytes, entry);
  }

  /** None where no offset reaches, as behind a very long entry and its garbage. */
  #freeBytes(): number {
    const start = this.#heapEnd;
    return start >= 2 ** 24 ? 0 : this.bytes.length - this.count * slotBytes - start;
  }

  #hasPrefix(key: Uint8Array): boolean {
    const prefix = this.#prefixBytes;
    if (key.length < prefix) {
      return false;
    }
    for (let i = skipEqual(key, 0, this.bytes, headerBytes, prefix); i < prefix; i++) {
      if (key[i] !== this.bytes[headerBytes + i]) {
        return false;
      }
    }
    return true;
  }

  /** Copies an entry behind the others, with space for an image of `imageBytes`. */
  #relocate(slot: number, old: number, imageBytes: number): number {
    const b = this.bytes;
    const length = getU24(b, old);
    const suffix = this.#suffixAt(old);
    const entry = this.#heapEnd;
    this.#garbageBytes += suffix - old + length;
    setU24(b, entry, length);
    b.copyWithin(entry + 3 + imageBytes, suffix, suffix + length);
    this.#heapEnd = entry + 3 + imageBytes + length;
    setU24(b, b.length - (this.count - slot) * slotBytes, entry);
    return entry;
  }

  /** Gets at least `needBytes` free for `key`. */
  #grow(key: Uint8Array | undefined, needBytes: number): void {
    if (this.#garbageBytes > 0 || this.count === 0) {
      this.#rebuild(key, needBytes);
      return;
    }
    const old = this.bytes;
    const slots = this.count * slotBytes;
    const larger = new Uint8Array(capacityFor(this.usedBytes + needBytes, this.#slackBytes));
    larger.set(old.subarray(0, this.#heapEnd));
    larger.set(old.subarray(old.length - slots), larger.length - slots);
    this.bytes = larger;
  }

  /** Rebuilds the page, without garbage, with at least `needBytes` free for `key`. */
  #rebuild(key: Uint8Array | undefined, needBytes: number): void {
    this.#adopt(this.#copy(0, this.count, key, needBytes, needBytes === 0 ? 0 : this.#slackBytes));
  }

  get #slackBytes(): number {
    return Math.max(256, this.usedBytes >> 3);
  }

  #adopt(other: Page): void {
    this.bytes = other.bytes;
    this.count = other.count;
    this.visible = other.visible;
    this.#prefixBytes = other.#prefixBytes;
    this.#heapEnd = other.#heapEnd;
    this.#garbageBytes = 0;
  }

  /** Entries from..to in a page of their own, whose prefix suits `key` too. */
  #copy(from: number, to: number, key: Uint8Array | undefined, need: number, slack: number): Page {
    const old = this.bytes;
    const oldPrefix = this.#prefixBytes;
    const prefix = from === to ? emptyBytes : this.#commonPrefix(from, to, key);
    const prefixBytes = prefix.length;
    const shift = oldPrefix - prefixBytes;
    // Bytes of each key that leave the prefix, or enter it.
    const gained = Math.max(0, shift);
    const lost = Math.max(0, -shift);
    let size = headerBytes + prefixBytes + need;
    for (let slot = from; slot < to; slot++) {
      size += this.weightAt(slot) - prefixBytes;
    }
    const page = new Page(this.payloadBytes, capacityFor(size, slack));
    page.#prefixBytes = prefixBytes;
    page.count = to - from;
    const b = page.bytes;
    b.set(prefix, headerBytes);
    let at = headerBytes + prefixBytes;
    let slotAt = b.length - page.count * slotBytes;
    for (let slot = from; slot < to; slot++) {
      const entry = this.#entryAt(slot);
      const suffix = this.#suffixAt(entry);
      const length = getU24(old, entry);
      setU24(b, slotAt, at);
      setU24(b, at, length + shift);
      page.visible += 1 - ((old[entry + 3] as number) & hiddenFlag);
      at += 3;
      for (let i = entry + 3; i < suffix; i++) {
        b[at++] = old[i] as number;
      }
      putPart(b, at, old, headerBytes + prefixBytes, gained);
      putPart(b, at + gained, old, suffix + lost, length - lost);
      at += length + shift;
      writeU32(b, slotAt + 3, headOf(b, at - length - shift, at));
      slotAt += slotBytes;
    }
    page.#heapEnd = at;
    return page;
  }

  #commonPrefix(from: number, to: number, key: Uint8Array | undefined): Uint8Array {
    const first = this.keyAt(from);
    let length = to - from === 1 ? first.length : commonLength(first, this.keyAt(to - 1));
    if (key !== undefined) {
      length = Math.min(length, commonLength(first, key));
    }
    return first.subarray(0, length);
  }
}
