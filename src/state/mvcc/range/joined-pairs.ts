// Encoded key-value pairs of one page of keys, joined in one buffer for long ranges.
//
// Keys written at random are scattered over history, and finding their pairs is most of the cost
// of a long range. The second range that passes an unchanged page therefore leaves its pairs here,
// and later ranges copy the whole buffer or a part of it. A change of the page discards the
// buffer.

import { concatBytes } from "../../../base/index.ts";
import { isDeletedAt, modRevisionAt } from "../tree/key-entry.ts";
import type { Page } from "../tree/page.ts";

/** Fewer are found as fast as a piece is cut. */
const pairsMin = 8;
/** Of large values the copy costs more than finding them. */
const pieceBytesMax = 256 * 1024;
/** What a piece costs besides its bytes, roughly. */
const overheadBytes = 400;

export class JoinedPairs {
  readonly #firstSlot: number;
  /** Where the pair of each slot begins, and the last one ends; a deleted key's is empty. */
  readonly #starts: Uint32Array;
  readonly #bytes: Uint8Array;
  /** The newest change among these keys, deletions included. */
  readonly newest: number;
  touched = true;

  /** `fields` are the pairs of the keys in slots from..to that are not deleted. */
  constructor(page: Page, from: number, to: number, fields: readonly Uint8Array[]) {
    this.#firstSlot = from;
    this.#starts = new Uint32Array(to - from + 1);
    this.#bytes = concatBytes(fields);
    let newest = 0;
    let next = 0;
    let at = 0;
    for (let slot = from; slot < to; slot++) {
      newest = Math.max(newest, modRevisionAt(page, slot));
      at += isDeletedAt(page, slot) ? 0 : (fields[next++] as Uint8Array).length;
      this.#starts[slot - from + 1] = at;
    }
    this.newest = newest;
  }

  get count(): number {
    return this.#starts.length - 1;
  }

  get costBytes(): number {
    return this.#bytes.length + this.#starts.byteLength + overheadBytes;
  }

  covers(from: number, to: number): boolean {
    return from >= this.#firstSlot && to <= this.#firstSlot + this.count;
  }

  /** Bytes of the pair of a slot; 0 if the key is deleted. */
  lengthAt(slot: number): number {
    const index = slot - this.#firstSlot;
    return (this.#starts[index + 1] as number) - (this.#starts[index] as number);
  }

  /** The pairs of the keys in slots from..to, one after the other. */
  slice(from: number, to: number): Uint8Array {
    const first = this.#firstSlot;
    return this.#bytes.subarray(this.#starts[from - first], this.#starts[to - first]);
  }
}

/**
 * The joined pairs in memory, each known to its page. Ranges that only look ahead for records, and
 * may run again, come here too: so what is new pushes out its like and nothing else.
 */
export class JoinedPages {
  bytes = 0;
  readonly #bytesMax: number;
  readonly #pages = new Set<Page>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** A range has read `fields`, the pairs of the keys in slots from..to. */
  passed(page: Page, from: number, to: number, fields: readonly Uint8Array[]): void {
    if (!page.wasPassed) {
      page.wasPassed = true;
      return;
    }
    if (fields.length < pairsMin || to - from <= (page.joined?.count ?? 0)) {
      return;
    }
    if (fields.reduce((sum, { length }) => sum + length, 0) > pieceBytesMax) {
      return;
    }
    this.drop(page);
    page.joined = new JoinedPairs(page, from, to, fields);
    this.#pages.add(page);
    this.bytes += page.joined.costBytes;
    this.#evict();
  }

  /** The page has changed, or leaves memory. */
  drop(page: Page): void {
    if (page.joined !== undefined) {
      this.bytes -= page.joined.costBytes;
      page.joined = undefined;
      this.#pages.delete(page);
    }
  }

  /** Drops what was not asked for lately until the rest fits (second chance). */
  #evict(): void {
    let looks = this.#pages.size * 2;
    for (const page of this.#pages) {
      if (this.bytes <= this.#bytesMax || looks-- <= 0) {
        return;
      }
      const joined = page.joined as JoinedPairs;
      if (joined.touched) {
        joined.touched = false;
        this.#pages.delete(page);
        this.#pages.add(page);
      } else {
        this.drop(page);
      }
    }
  }
}
