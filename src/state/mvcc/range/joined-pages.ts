// Creates the joined pairs of pages (joined-pairs.ts) and keeps their memory within a bound.

import { concatBytes } from "../../../base/index.ts";
import { isDeletedAt, modRevisionAt } from "../tree/key-entry.ts";
import type { Page } from "../tree/page.ts";
import { JoinedPairs } from "./joined-pairs.ts";

/** Fewer are found as fast as a piece is cut. */
const pairsMin = 8;
/** Of large values the copy costs more than finding them. */
const pieceBytesMax = 256 * 1024;

/** `fields` are the pairs of the keys in slots from..to that are not deleted. */
function join(page: Page, from: number, to: number, fields: readonly Uint8Array[]): JoinedPairs {
  const starts = new Uint32Array(to - from + 1);
  let newest = 0;
  let next = 0;
  let at = 0;
  for (let slot = from; slot < to; slot++) {
    newest = Math.max(newest, modRevisionAt(page, slot));
    at += isDeletedAt(page, slot) ? 0 : (fields[next++] as Uint8Array).length;
    starts[slot - from + 1] = at;
  }
  return new JoinedPairs(from, starts, concatBytes(fields), newest);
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
    page.joined = join(page, from, to, fields);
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
