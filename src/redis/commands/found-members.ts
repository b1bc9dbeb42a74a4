// Members with scores, found by the bytes of their names. Neither a text nor an array of its own is
// made of each: for very many that would take longer than all the rest.

import { ByteRun, type ScoredMember } from "../../types/index.ts";

const slotsMin = 64;

export class FoundMembers {
  /** In the order in which they came. */
  readonly names: ByteRun = new ByteRun();
  readonly scores: number[] = [];
  readonly #hashes: number[] = [];
  /** By hash: the index of a member + 1, or 0. At most half full. */
  #slots = new Int32Array(slotsMin);

  /** A member that is there already gets what `aggregate` makes of its score and this one. */
  add(
    bytes: Uint8Array,
    start: number,
    end: number,
    score: number,
    aggregate: (first: number, second: number) => number,
  ): void {
    const hash = hashOf(bytes, start, end);
    const slot = this.#slotOf(hash, bytes, start, end);
    const index = (this.#slots[slot] as number) - 1;
    if (index >= 0) {
      this.scores[index] = aggregate(this.scores[index] as number, score);
      return;
    }
    this.names.add(bytes, start, end);
    this.#hashes.push(hash);
    this.#slots[slot] = this.scores.push(score);
    if (2 * this.scores.length >= this.#slots.length) {
      this.#grow();
    }
  }

  /** -1 for a member that is not there. */
  indexOf(bytes: Uint8Array, start: number, end: number): number {
    return (this.#slots[this.#slotOf(hashOf(bytes, start, end), bytes, start, end)] as number) - 1;
  }

  /** Where the member is, or would be. */
  #slotOf(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const mask = this.#slots.length - 1;
    let slot = hash & mask;
    for (; this.#slots[slot] !== 0; slot = (slot + 1) & mask) {
      const index = (this.#slots[slot] as number) - 1;
      if (this.#hashes[index] === hash && this.names.compareWith(index, bytes, start, end) === 0) {
        break;
      }
    }
    return slot;
  }

  list(): ScoredMember[] {
    return this.scores.map((score, index) => ({ member: this.names.at(index), score }));
  }

  #grow(): void {
    const slots = new Int32Array(4 * this.#slots.length);
    const mask = slots.length - 1;
    this.#hashes.forEach((hash, index) => {
      let slot = hash & mask;
      while (slots[slot] !== 0) {
        slot = (slot + 1) & mask;
      }
      slots[slot] = index + 1;
    });
    this.#slots = slots;
  }
}

function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = end - start;
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ (bytes[at] as number), 0x9e37_79b1);
  }
  return hash ^ (hash >>> 15);
}
