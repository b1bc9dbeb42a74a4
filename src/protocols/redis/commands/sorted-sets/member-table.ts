// An open-addressing hash table of members and scores, keyed by bytes. It makes neither a string
// nor an array for a member: for millions that would take longer than all the rest.

import { ScoredRun } from "../../../../state/keyspace/index.ts";

const slotsMin = 16;

export class MemberTable {
  /** In the order in which they came. */
  readonly members: ScoredRun = new ScoredRun();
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
    const { members } = this;
    const hash = hashOf(bytes, start, end);
    const index = this.#find(hash, bytes, start, end);
    if (index >= 0) {
      members.scores[index] = aggregate(members.scores[index] as number, score);
      return;
    }
    members.add(bytes, start, end, score);
    this.#hashes.push(hash);
    if (2 * members.count < this.#slots.length) {
      this.#enter(hash, members.count - 1);
    } else {
      this.#slots = new Int32Array(4 * this.#slots.length);
      this.#hashes.forEach((each, at) => this.#enter(each, at));
    }
  }

  /** -1 for a member that is not there. */
  indexOf(bytes: Uint8Array, start: number, end: number): number {
    return this.#find(hashOf(bytes, start, end), bytes, start, end);
  }

  #find(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = hash & mask; slots[slot] !== 0; slot = (slot + 1) & mask) {
      const index = (slots[slot] as number) - 1;
      if (
        this.#hashes[index] === hash &&
        this.members.names.compareWith(index, bytes, start, end) === 0
      ) {
        return index;
      }
    }
    return -1;
  }

  #enter(hash: number, index: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = hash & mask;
    while (slots[slot] !== 0) {
      slot = (slot + 1) & mask;
    }
    slots[slot] = index + 1;
  }
}

function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = end - start;
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ (bytes[at] as number), 0x9e37_79b1);
  }
  return hash ^ (hash >>> 15);
}
