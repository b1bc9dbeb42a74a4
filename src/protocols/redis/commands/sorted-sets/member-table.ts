// An open-addressing hash table of members and scores, keyed by bytes. It makes neither a string
// nor an array for a member: for millions that would take longer than all the rest.

import { ByteRun, NumberList, type ScoredMember } from "../../../../state/keyspace/index.ts";

const slotsMin = 64;
const movedAtOnce = 2;

export class FoundMembers {
  /** In the order in which they came. */
  readonly names: ByteRun = new ByteRun();
  readonly scores: NumberList = new NumberList();
  readonly #hashes = new NumberList();
  /** By hash: the index of a member + 1, or 0. At most half full. */
  #slots = new Int32Array(slotsMin);
  /** The smaller table, while the first so many members are only there. */
  #former: Int32Array | undefined;
  #unmovedCount = 0;

  /** A member that is there already gets what `aggregate` makes of its score and this one. */
  add(
    bytes: Uint8Array,
    start: number,
    end: number,
    score: number,
    aggregate: (first: number, second: number) => number,
  ): void {
    const hash = hashOf(bytes, start, end);
    const index = this.#find(hash, bytes, start, end);
    if (index >= 0) {
      this.scores.set(index, aggregate(this.scores.get(index), score));
      return;
    }
    this.names.add(bytes, start, end);
    this.scores.push(score);
    this.#hashes.push(hash);
    this.#enter(this.#hashes.length - 1);
    this.#grow();
  }

  /** -1 for a member that is not there. */
  indexOf(bytes: Uint8Array, start: number, end: number): number {
    return this.#find(hashOf(bytes, start, end), bytes, start, end);
  }

  list(): ScoredMember[] {
    const { names, scores } = this;
    const members: ScoredMember[] = [];
    for (let index = 0; index < scores.length; index++) {
      members.push({ member: names.at(index), score: scores.get(index) });
    }
    return members;
  }

  #find(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const index = this.#findIn(this.#slots, hash, bytes, start, end);
    return index >= 0 || this.#former === undefined
      ? index
      : this.#findIn(this.#former, hash, bytes, start, end);
  }

  #findIn(slots: Int32Array, hash: number, bytes: Uint8Array, start: number, end: number): number {
    const mask = slots.length - 1;
    for (let slot = hash & mask; slots[slot] !== 0; slot = (slot + 1) & mask) {
      const index = (slots[slot] as number) - 1;
      if (
        this.#hashes.get(index) === hash &&
        this.names.compareWith(index, bytes, start, end) === 0
      ) {
        return index;
      }
    }
    return -1;
  }

  #enter(index: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = this.#hashes.get(index) & mask;
    while (slots[slot] !== 0) {
      slot = (slot + 1) & mask;
    }
    slots[slot] = index + 1;
  }

  /** Rehashes incrementally: to move ten million at once would take seconds. */
  #grow(): void {
    if (2 * this.scores.length >= this.#slots.length) {
      this.#former = this.#slots;
      this.#unmovedCount = this.scores.length;
      this.#slots = new Int32Array(4 * this.#former.length);
    }
    for (let left = Math.min(movedAtOnce, this.#unmovedCount); left > 0; left--) {
      this.#enter(--this.#unmovedCount);
    }
    if (this.#unmovedCount === 0) {
      this.#former = undefined;
    }
  }
}

function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = end - start;
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ (bytes[at] as number), 0x9e37_79b1);
  }
  return hash ^ (hash >>> 15);
}
