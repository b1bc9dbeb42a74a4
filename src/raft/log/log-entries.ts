// The log entries in memory, by index.
//
// New entries are objects, since they are about to be written, sent and applied. Most entries were
// applied long ago and are kept for followers that lag. These are packed into shared buffers,
// because the garbage collector traces and copies every object. The buffers are reused, because
// allocating new ones triggers collections.

import { must } from "../../base/index.ts";
import type { Entry, LogIndex, Term } from "../../base/index.ts";
import { entryOverheadBytes } from "../config.ts";
import { fitsSharedPack, LonePack, packBytes, SharedPack } from "./entry-packs.ts";
import type { EntryPack } from "./entry-packs.ts";

/**
 * Applied entries are packed once they would fill a buffer, or once there are so many: small ones
 * would wait until their objects are old garbage.
 */
const packEntriesMax = 256;
/** Buffers kept for later. */
const sparesMax = 256;

export class LogEntries {
  /** The index before the first entry. */
  #base: number;
  #packs: EntryPack[] = [];
  readonly #spares: Uint8Array[] = [];
  /** The index of the last packed entry, or `#base`. */
  #packedTo: number;
  #recent: Entry[] = [];
  /** Applied but not packed: up to which index, and their data. */
  #settledTo: number;
  #settledBytes = 0;
  #sizeBytes = 0;
  #unsettledBytes = 0;

  constructor(base: number) {
    this.#base = base;
    this.#packedTo = base;
    this.#settledTo = base;
  }

  get base(): LogIndex {
    return this.#base as LogIndex;
  }

  get last(): LogIndex {
    return (this.#packedTo + this.#recent.length) as LogIndex;
  }

  /** Data and overhead of all entries. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The same of those that are not settled. */
  get unsettledBytes(): number {
    return this.#unsettledBytes;
  }

  /** Adds the entry after the last. */
  push(entry: Entry): void {
    this.#recent.push(entry);
    const bytes = entry.data.length + entryOverheadBytes;
    this.#sizeBytes += bytes;
    this.#unsettledBytes += bytes;
  }

  /** Undefined for an index that is not here. */
  entryAt(index: number): Entry | undefined {
    if (index > this.#packedTo) {
      return this.#recent[index - this.#packedTo - 1];
    }
    return index > this.#base ? this.#packOf(index).entryAt(index) : undefined;
  }

  termAt(index: number): Term | undefined {
    if (index > this.#packedTo) {
      return this.#recent[index - this.#packedTo - 1]?.term;
    }
    return index > this.#base ? this.#packOf(index).termAt(index) : undefined;
  }

  /** Data bytes of the entries from `from` to `through`, which are here. */
  dataBytes(from: number, through: number): number {
    let bytes = 0;
    let at = from;
    while (at <= through && at <= this.#packedTo) {
      const pack = this.#packOf(at);
      const end = Math.min(through, pack.lastIndex);
      bytes += pack.dataBytes(at, end);
      at = end + 1;
    }
    for (; at <= through; at++) {
      bytes += (this.#recent[at - this.#packedTo - 1] as Entry).data.length;
    }
    return bytes;
  }

  /** The entries from `from` to `through`, which are here. */
  slice(from: number, through: number): readonly Entry[] {
    const packedTo = this.#packedTo;
    if (from > packedTo) {
      return this.#recent.slice(from - packedTo - 1, through - packedTo);
    }
    return Array.from({ length: through + 1 - from }, (_, i) => must(this.entryAt(from + i)));
  }

  /** Everything up to `index` is applied: it is packed, now or with what follows. */
  settle(index: number): void {
    if (index <= this.#settledTo) {
      return;
    }
    const bytes = this.dataBytes(this.#settledTo + 1, index);
    this.#settledBytes += bytes;
    this.#unsettledBytes -= bytes + (index - this.#settledTo) * entryOverheadBytes;
    this.#settledTo = index;
    if (this.#settledBytes >= packBytes || index - this.#packedTo >= packEntriesMax) {
      for (const entry of this.#recent.splice(0, index - this.#packedTo)) {
        this.#pack(entry);
      }
      this.#packedTo = index;
      this.#settledBytes = 0;
    }
  }

  #pack(entry: Entry): void {
    const last = this.#packs.at(-1);
    if (last instanceof SharedPack) {
      if (last.add(entry)) {
        return;
      }
      this.#keepSpare(last.shrink());
    }
    if (fitsSharedPack(entry)) {
      const pack = new SharedPack(entry.index, this.#spares.pop() ?? new Uint8Array(packBytes));
      pack.add(entry);
      this.#packs.push(pack);
    } else {
      this.#packs.push(new LonePack(entry));
    }
  }

  #keepSpare(buffer: Uint8Array | undefined): void {
    if (buffer !== undefined && this.#spares.length < sparesMax) {
      this.#spares.push(buffer);
    }
  }

  /** Forgets the entries from `index` on; none of them is settled. */
  cutFrom(index: number): void {
    const bytes = this.#weight(index, this.last);
    this.#sizeBytes -= bytes;
    this.#unsettledBytes -= bytes;
    this.#recent.length = index - this.#packedTo - 1;
  }

  /** Forgets the entries up to `index`, which are settled. */
  dropTo(index: number): void {
    this.#sizeBytes -= this.#weight(this.#base + 1, index);
    this.#base = index;
    const stale = this.#packs.findIndex((pack) => pack.lastIndex > index);
    for (const pack of this.#packs.splice(0, stale === -1 ? this.#packs.length : stale)) {
      if (pack instanceof SharedPack) {
        this.#keepSpare(pack.reusable);
      }
    }
    if (index > this.#packedTo) {
      this.#recent.splice(0, index - this.#packedTo);
      this.#packedTo = index;
      this.#settledBytes = this.dataBytes(index + 1, this.#settledTo);
    }
  }

  /** The least index from which on the entries here take at most `bytesMax`. */
  firstWithin(bytesMax: number): number {
    let left = bytesMax;
    let from = this.last + 1;
    while (from > this.#base + 1) {
      // A whole pack at once, if it fits.
      const pack = from - 1 <= this.#packedTo ? this.#packOf(from - 1) : undefined;
      const packFrom = Math.max(this.#base + 1, pack?.firstIndex ?? from - 1);
      const next = this.#weight(packFrom, from - 1) <= left ? packFrom : from - 1;
      left -= this.#weight(next, from - 1);
      if (left < 0) {
        break;
      }
      from = next;
    }
    return from;
  }

  /** Data and overhead of the entries from `from` to `through`. */
  #weight(from: number, through: number): number {
    return this.dataBytes(from, through) + (through + 1 - from) * entryOverheadBytes;
  }

  #packOf(index: number): EntryPack {
    let low = 0;
    let high = this.#packs.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if ((this.#packs[middle] as EntryPack).firstIndex <= index) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return this.#packs[low] as EntryPack;
  }
}
