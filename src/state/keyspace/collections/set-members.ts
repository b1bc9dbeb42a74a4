// The members of a set, each a key without a value in its collection.

import { emptyBytes } from "../../../base/index.ts";
import { ByteRun } from "../byte-run.ts";
import type { Collection } from "./collection.ts";
import type { TakePart } from "../data-store.ts";
import { memberTag, nameAt, scanNames, hashedKey, hashedName } from "./hash-order.ts";
import type { Visit } from "./visit.ts";

export interface ScannedMembers {
  /** The cursor of the next call; 0 at the end. */
  readonly cursor: number;
  readonly members: readonly Uint8Array[];
}

export class SetMembers {
  readonly collection: Collection;

  constructor(collection: Collection) {
    this.collection = collection;
  }

  get size(): number {
    return this.collection.size;
  }

  /** Costs less than `size`. */
  get isEmpty(): boolean {
    return this.collection.isEmpty;
  }

  has(member: Uint8Array): boolean {
    return this.collection.has(hashedKey(memberTag, member));
  }

  /** Returns whether it is new. */
  add(member: Uint8Array): boolean {
    const key = hashedKey(memberTag, member);
    return !this.collection.has(key) && this.collection.set(key, emptyBytes);
  }

  /** Adds distinct members that it does not have. */
  fill(members: ByteRun): void {
    this.collection.expect(0, members.count);
    members.forEach((member) => this.collection.set(hashedKey(memberTag, member), emptyBytes));
  }

  /** Distinct ones, to a large set. Too many are refused before any is written. */
  addAll(members: ByteRun): void {
    this.collection.expect(members.count, 0);
    const added = new ByteRun();
    members.forEach((member) => this.has(member) || added.add(member, 0, member.length));
    this.fill(added);
  }

  /** Announces the work of popping so many members one by one. */
  expectPops(count: number): void {
    this.collection.expect(count, count);
  }

  /** For a large one, where a deletion counts even if the member is not there. */
  deleteAll(members: ByteRun): void {
    this.collection.expect(0, members.count);
    members.forEach((member) => this.delete(member));
  }

  /** Returns whether it was there. */
  delete(member: Uint8Array): boolean {
    return this.collection.delete(hashedKey(memberTag, member));
  }

  /** The member of a rank below `size`, in the order of `all`. */
  at(rank: number): Uint8Array {
    return hashedName(this.collection.keyAt(rank) as Uint8Array);
  }

  all(): Uint8Array[] {
    return this.collection.keys(Number.MAX_SAFE_INTEGER).map(hashedName);
  }

  /** A visitor that passes the same members to `take`. */
  visitOf(take: TakePart): Visit {
    return this.collection.visitKeys((key, start, end) => take(key, start + nameAt, end));
  }

  /** As `Collection.visitForUnion`. */
  visitAll(take: TakePart): void {
    this.collection.visitForUnion((key, start, end) => take(key, start + nameAt, end));
  }

  /** Iterates lazily over all members. */
  *walk(): Generator<Uint8Array, void, undefined> {
    for (const key of this.collection.walkKeys()) {
      yield hashedName(key);
    }
  }

  clear(): void {
    this.collection.clear();
  }

  /** About `limit` members from a cursor on, 0 for the first; see `scanNames`. */
  scan(cursor: number, limit: number): ScannedMembers {
    const { cursor: next, keys } = scanNames(this.collection, memberTag, cursor, limit);
    return { cursor: next, members: keys.map(hashedName) };
  }
}
