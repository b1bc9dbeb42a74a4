// The members of a set, each a key without a value in its collection.

import { compareBytes, copyBytes, emptyBytes } from "../../../base/index.ts";
import type { Collection } from "./collection.ts";
import type { CollectionRow } from "./collection-rows.ts";
import type { TakePart } from "../data-store.ts";
import { memberTag, nameAt, scanNames, hashedKey, hashedName } from "./hash-order.ts";
import type { Visit } from "./visit.ts";

export interface ScannedMembers {
  /** The cursor of the next call; 0 at the end. */
  readonly cursor: number;
  readonly members: readonly Uint8Array[];
}

/** What `add` writes. */
export function rowOfSetMember(member: Uint8Array): CollectionRow {
  return [copyBytes(hashedKey(memberTag, member)), emptyBytes];
}

export class SetMembers {
  readonly #collection: Collection;

  constructor(collection: Collection) {
    this.#collection = collection;
  }

  get size(): number {
    return this.#collection.size;
  }

  /** Costs less than `size`. */
  get isEmpty(): boolean {
    return this.#collection.isEmpty;
  }

  has(member: Uint8Array): boolean {
    return this.#collection.has(hashedKey(memberTag, member));
  }

  /** Returns whether it is new. */
  add(member: Uint8Array): boolean {
    const key = hashedKey(memberTag, member);
    return !this.#collection.has(key) && this.#collection.set(key, emptyBytes);
  }

  /** Adds members to an empty one. */
  fill(members: readonly Uint8Array[]): void {
    this.#collection.expect(0, members.length);
    this.#addNew(members);
  }

  /** Distinct ones, to a large set. Too many are refused before any is written. */
  addAll(members: readonly Uint8Array[]): void {
    this.#collection.expect(members.length, 0);
    const added = members.filter((member) => !this.has(member));
    this.#collection.expect(0, added.length);
    this.#addNew(added);
  }

  #addNew(members: readonly Uint8Array[]): void {
    members.forEach((member) => this.#collection.set(hashedKey(memberTag, member), emptyBytes));
  }

  /** Announces the work of popping so many members one by one. */
  expectPops(count: number): void {
    this.#collection.expect(count, count);
  }

  /** For a large one, where a deletion counts even if the member is not there. */
  deleteAll(members: readonly Uint8Array[]): void {
    this.#collection.expect(0, members.length);
    members.forEach((member) => this.delete(member));
  }

  /** Returns whether it was there. */
  delete(member: Uint8Array): boolean {
    return this.#collection.delete(hashedKey(memberTag, member));
  }

  /** The member of a rank below `size`, in the order of `all`. */
  at(rank: number): Uint8Array {
    return hashedName(this.#collection.keyAt(rank) as Uint8Array);
  }

  all(): Uint8Array[] {
    return this.keys().map(hashedName);
  }

  /** Whether `visitOf` can be called. */
  get isVisitable(): boolean {
    return this.#collection.isVisitable;
  }

  /** A visitor that passes the same members to `take`, or the first of them. */
  visitOf(take: TakePart, limit?: number): Visit {
    const show: TakePart = (key, start, end) => take(key, start + nameAt, end);
    return this.#collection.visitOf(show, false, limit);
  }

  /** The same for `keys`. */
  visitOfKeys(take: TakePart): Visit {
    return this.#collection.visitOf((key, start, end) => take(key, start, end), false);
  }

  /** What the members are stored under, in order. A member has the same key in every set. */
  keys(): readonly Uint8Array[] {
    return this.#collection.keys(Number.MAX_SAFE_INTEGER);
  }

  /** Visits all members. Nothing may be written meanwhile. */
  visitAll(take: TakePart): void {
    this.#collection.visitKeys((key, start, end) => take(key, start + nameAt, end));
  }

  /** Iterates lazily over all members. */
  *walk(): Generator<Uint8Array, void, undefined> {
    for (const key of this.#collection.walkKeys()) {
      yield hashedName(key);
    }
  }

  clear(): void {
    this.#collection.clear();
  }

  /** About `limit` members from a cursor on, 0 for the first; see `scanNames`. */
  scan(cursor: number, limit: number): ScannedMembers {
    const { cursor: next, keys } = scanNames(this.#collection, memberTag, cursor, limit);
    return { cursor: next, members: keys.map(hashedName) };
  }
}

/** What is in any of the sets, once. */
export function unionOf(sets: readonly SetMembers[]): Uint8Array[] {
  return mergedKeys(sets.map((set) => set.keys())).map(hashedName);
}

/** Merges halves, so that a key is compared as often as the number of lists can be halved. */
function mergedKeys(lists: readonly (readonly Uint8Array[])[]): readonly Uint8Array[] {
  if (lists.length < 2) {
    return lists[0] ?? [];
  }
  const middle = lists.length >> 1;
  const left = mergedKeys(lists.slice(0, middle));
  const right = mergedKeys(lists.slice(middle));
  const merged: Uint8Array[] = [];
  for (let [l, r] = [0, 0]; l < left.length || r < right.length;) {
    const [first, second] = [left[l], right[r]];
    const order = first === undefined ? 1 : second === undefined ? -1 : compareBytes(first, second);
    merged.push((order <= 0 ? first : second) as Uint8Array);
    l += order <= 0 ? 1 : 0;
    r += order >= 0 ? 1 : 0;
  }
  return merged;
}
