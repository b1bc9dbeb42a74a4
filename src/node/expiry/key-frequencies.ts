// Estimates how often keys were used lately, for LFU eviction.
//
// Nothing is kept for each key: a use raises two cells that the key's hash names, and the lower of
// the two counts (a count-min sketch). As in Redis, a high count rises rarely, and each falls by
// one a minute. A clock hand sweeps the cells for that. Each rise moves it on, too, or a stream of
// keys that are used once would fill all cells.

import type { Rng } from "../../base/index.ts";

const cellBits = 20;
/** Two tables, one behind the other. */
const tableCells = 2 ** cellBits;
const countMax = 255;
const roundMs = 60_000;
/** So about a quarter of the cells stand for keys that were used once. */
const agedForRise = 8;

export class KeyFrequencies {
  readonly #rng: Pick<Rng, "below">;
  readonly #cells = new Uint8Array(2 * tableCells);
  #hand = 0;
  #agedAtMs: number | undefined;

  constructor(rng: Pick<Rng, "below">) {
    this.#rng = rng;
  }

  /** Of a key, by its hash of 48 bits. After n uses it is about the root of 2n. */
  countOf(hash: number): number {
    const cells = this.#cells;
    return Math.min(cells[firstIndexOf(hash)] as number, cells[secondIndexOf(hash)] as number);
  }

  /** The key was used. True if its count has risen. */
  note(hash: number): boolean {
    const rises = this.#rng.below(this.countOf(hash) + 1) === 0;
    if (rises) {
      this.raise(hash);
    }
    return rises;
  }

  /** Also for a count that has risen on another member. */
  raise(hash: number): void {
    this.#age(agedForRise);
    const cells = this.#cells;
    const count = Math.min(countMax, this.countOf(hash) + 1);
    const first = firstIndexOf(hash);
    const second = secondIndexOf(hash);
    cells[first] = Math.max(count, cells[first] as number);
    cells[second] = Math.max(count, cells[second] as number);
  }

  /** Must be called several times a second, with monotonic milliseconds. */
  tick(nowMs: number): void {
    const rounds = Math.min(1, (nowMs - (this.#agedAtMs ?? nowMs)) / roundMs);
    this.#agedAtMs = nowMs;
    this.#age(Math.round(rounds * this.#cells.length));
  }

  #age(cellCount: number): void {
    const cells = this.#cells;
    let hand = this.#hand;
    for (let left = cellCount; left > 0; left--) {
      cells[hand] = Math.max(0, (cells[hand] as number) - 1);
      hand = (hand + 1) & (cells.length - 1);
    }
    this.#hand = hand;
  }
}

function firstIndexOf(hash: number): number {
  return hash & (tableCells - 1);
}

/** From bits of the hash that have nothing in common with those of the first. */
function secondIndexOf(hash: number): number {
  return tableCells + Math.floor(hash / 2 ** (48 - cellBits));
}
