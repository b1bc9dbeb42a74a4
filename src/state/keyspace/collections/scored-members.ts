// The members of a sorted set. Two elements in its collection for each:
//
//   'm' hash(4) member -> score     finds the score, and is what ZSCAN goes through
//   's' score(8) member             the order: by score, then by member
//
// So ranks, counts and ranges cost O(log n) and what they return.

import {
  emptyBytes,
  partOf,
  putBytes,
  readU32,
  release03Level,
  successor,
  writeU32,
} from "../../../base/index.ts";
import type { Collection } from "./collection.ts";
import { packedElementsMax } from "./packed-map.ts";
import { elementKeys } from "./scratch-keys.ts";
import { newRecord } from "../records.ts";
import { memberTag, scanByHash, hashedKey, hashedName, hashOrderOf } from "./hash-order.ts";
import { emptyVisit, type Visit } from "./visit.ts";
import { ScoredRun, type TakeMember } from "./scored-run.ts";
import type { TakePart } from "../data-store.ts";

const scoreTag = 0x73;
/** Tag and score. */
const orderedNameAt = 9;
/** From so many members on it pays to sort their rows before they are written. */
const sortedMembersMin = 1_000;

export interface ScoredMember {
  readonly member: Uint8Array;
  readonly score: number;
}

/** A part of the order, [start, end). */
export interface ScoreRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

export interface ScoreBound {
  readonly score: number;
  readonly isExclusive: boolean;
}

export interface NameBound {
  readonly name: Uint8Array;
  readonly isExclusive: boolean;
}

export const allScores: ScoreRange = {
  start: Uint8Array.of(scoreTag),
  end: Uint8Array.of(scoreTag + 1),
};

const signBit = 0x8000_0000;
const allBits = 0xffff_ffff;
const double = new DataView(new ArrayBuffer(8));

/** 8 bytes whose order is that of numbers: all bits of negative ones are flipped. -0 is 0. */
function writeScore(bytes: Uint8Array, at: number, score: number): void {
  double.setFloat64(0, score === 0 ? 0 : score);
  const high = double.getUint32(0);
  const isNegative = high >= signBit;
  writeU32(bytes, at, (high ^ (isNegative ? allBits : signBit)) >>> 0);
  writeU32(bytes, at + 4, (double.getUint32(4) ^ (isNegative ? allBits : 0)) >>> 0);
}

function readScore(bytes: Uint8Array, at: number): number {
  const high = readU32(bytes, at);
  const isNegative = high < signBit;
  double.setUint32(0, high ^ (isNegative ? allBits : signBit));
  double.setUint32(4, readU32(bytes, at + 4) ^ (isNegative ? allBits : 0));
  return double.getFloat64(0);
}

/** Valid until the next key of an element is made. */
function orderedKey(score: number, member: Uint8Array): Uint8Array {
  const key = elementKeys.make(orderedNameAt + member.length);
  key[0] = scoreTag;
  writeScore(key, 1, score);
  putBytes(key, orderedNameAt, member);
  return key;
}

/** Valid until the next record is made. */
function scoreValue(score: number): Uint8Array {
  const value = newRecord(8);
  writeScore(value, 0, score);
  return value;
}

function withScore(take: TakeMember): TakePart {
  return (key, start, end) => take(key, start + orderedNameAt, end, readScore(key, start + 1));
}

function parseOrdered(key: Uint8Array): ScoredMember {
  return { member: partOf(key, orderedNameAt), score: readScore(key, 1) };
}

/** Where the members of a score begin, or where they end. */
function scoreEdge(score: number, isEnd: boolean): Uint8Array {
  const key = orderedKey(score, emptyBytes).slice();
  for (let at = key.length - 1, carry = isEnd; carry; at--) {
    key[at] = ((key[at] as number) + 1) & 0xff;
    carry = key[at] === 0;
  }
  return key;
}

export function scoreRange(min: ScoreBound, max: ScoreBound): ScoreRange {
  return {
    start: scoreEdge(min.score, min.isExclusive),
    end: scoreEdge(max.score, !max.isExclusive),
  };
}

/** Among the members of one score; an undefined bound lets all of them in. */
export function nameRange(
  score: number,
  min: NameBound | undefined,
  max: NameBound | undefined,
): ScoreRange {
  return {
    start: min === undefined ? scoreEdge(score, false) : nameEdge(score, min.name, min.isExclusive),
    end: max === undefined ? scoreEdge(score, true) : nameEdge(score, max.name, !max.isExclusive),
  };
}

function nameEdge(score: number, name: Uint8Array, isEnd: boolean): Uint8Array {
  const key = orderedKey(score, name).slice();
  return isEnd ? successor(key) : key;
}

export class ScoredMembers {
  readonly #collection: Collection;

  constructor(collection: Collection) {
    this.#collection = collection;
  }

  get size(): number {
    return this.#collection.size / 2;
  }

  scoreOf(member: Uint8Array): number | undefined {
    const value = this.#collection.get(hashedKey(memberTag, member));
    return value === undefined ? undefined : readScore(value, 0);
  }

  /** Only for a member that is not there. `score` is a number. */
  add(member: Uint8Array, score: number): void {
    this.#collection.set(hashedKey(memberTag, member), scoreValue(score));
    this.#collection.set(orderedKey(score, member), emptyBytes);
  }

  /** Adds distinct members to an empty one. */
  fill(members: ScoredRun): void {
    this.#collection.expect(0, 2 * members.count);
    this.#forEachRow(members, (key, value) => this.#collection.set(key, value));
  }

  /** In the order of their keys, rows go to one page after the other, and fill new ones. */
  #forEachRow(members: ScoredRun, take: (key: Uint8Array, value: Uint8Array) => void): void {
    const { names, scores, count } = members;
    const byName = (name: Uint8Array, index: number): void =>
      take(hashedKey(memberTag, name), scoreValue(scores[index] as number));
    const byScore = (name: Uint8Array, index: number): void =>
      take(orderedKey(scores[index] as number, name), emptyBytes);
    // Members of release 0.2 compare the order of their writes too.
    if (count < sortedMembersMin || this.#collection.work.featureLevel < release03Level) {
      names.forEach((name, index) => {
        byName(name, index);
        byScore(name, index);
      });
      return;
    }
    hashOrderOf(names).forEach((index) => byName(names.at(index), index));
    names.forEach(byScore);
  }

  /**
   * Changes distinct members of a large set; an undefined score stands for no member. Too many
   * changes are refused before any is written.
   */
  merge(
    members: ScoredRun,
    scoreAfter: (score: number, before: number | undefined) => number | undefined,
  ): void {
    const changes: [member: Uint8Array, before: number | undefined, after: number | undefined][] =
      [];
    let reads = members.count;
    let writes = 0;
    members.names.forEach((member, index) => {
      const before = this.scoreOf(member);
      const after = scoreAfter(members.scores[index] as number, before);
      if (after !== before) {
        changes.push([member, before, after]);
        writes += before === undefined || after === undefined ? 2 : 3;
      }
      this.#collection.expect(--reads, writes);
    });
    for (const [member, before, after] of changes) {
      if (before === undefined) {
        this.add(member, after as number);
      } else if (after === undefined) {
        this.delete({ member, score: before });
      } else {
        this.move(member, before, after);
      }
    }
  }

  /** Gives another score to a member that has the score `from`. */
  move(member: Uint8Array, from: number, to: number): void {
    this.#collection.delete(orderedKey(from, member));
    this.add(member, to);
  }

  /** `score` is the one that it has. */
  delete({ member, score }: ScoredMember): void {
    this.#collection.delete(hashedKey(memberTag, member));
    this.#collection.delete(orderedKey(score, member));
  }

  /**
   * Deletes `count` members from a rank on. Costs as much as the smaller part, of what stays and
   * what goes.
   */
  deleteRanks(from: number, count: number): void {
    const { size } = this;
    const moved = Math.min(count, size - count);
    this.#collection.expect(moved, 2 * moved);
    const members = new ScoredRun();
    if (count <= size - count) {
      this.visitOf(allScores, from, count, false, members.add).run();
      this.#forEachRow(members, (key) => this.#collection.delete(key));
      return;
    }
    this.visitOf(allScores, 0, from, false, members.add).run();
    this.visitOf(allScores, from + count, size, false, members.add).run();
    this.#collection.clear();
    this.fill(members);
  }

  /** Announces the work of popping so many members. Popping all only deletes the key. */
  expectPops(count: number): void {
    if (this.#collection.isWorthCounting(count) && count < this.size) {
      this.#collection.expect(count, 2 * count);
    }
  }

  /** Announces the work of storing a range in another sorted set. */
  expectCopy(range: ScoreRange, offset: number, limit: number): void {
    if (this.#collection.isWorthCounting(limit)) {
      const count = Math.min(limit, this.count(range) - offset);
      this.#collection.expect(count, 2 * count);
    }
  }

  /** Announces the work of moving a range to another sorted set. */
  expectMove(range: ScoreRange, limit: number, target: ScoredMembers): void {
    if (this.#collection.isWorthCounting(limit)) {
      const count = Math.min(limit, this.count(range));
      // Each is looked up in the target, which counts once that is large.
      const reads = 2 * count - packedElementsMax;
      // The target may have them already, or stay small. Release 0.2 expects all to be written.
      const additions =
        this.#collection.work.featureLevel < release03Level
          ? 2 * count
          : Math.max(0, 2 * (count - target.size) - packedElementsMax);
      this.#collection.expect(reads, (count === this.size ? 0 : 2 * count) + additions);
    }
  }

  /** Deletes what `list` has returned. Deleting all costs as much as deleting one. */
  deleteListed(members: readonly ScoredMember[]): void {
    if (members.length === this.size) {
      this.#collection.clear();
    } else {
      members.forEach((member) => this.delete(member));
    }
  }

  /** The rank of a member. `score` is its current one. */
  rankOf({ member, score }: ScoredMember): number {
    return this.#collection.count(allScores.start, orderedKey(score, member));
  }

  /** The member of a rank below `size`. */
  at(rank: number): ScoredMember {
    return parseOrdered(this.#collection.keyAt(rank, allScores.start) as Uint8Array);
  }

  count({ start, end }: ScoreRange): number {
    return this.#collection.count(start, end);
  }

  /** The members from rank `from` up to, but without, rank `to`. */
  rankRange(from: number, to: number): ScoreRange {
    return { start: this.#keyAt(from), end: this.#keyAt(to) };
  }

  #keyAt(rank: number): Uint8Array {
    return this.#collection.keyAt(rank, allScores.start) ?? allScores.end;
  }

  /** Up to `limit` members of a range behind `offset` others, from its end backwards if reverse. */
  list(range: ScoreRange, offset: number, limit: number, isReverse: boolean): ScoredMember[] {
    const part = offset === 0 ? range : this.#skip(range, offset, isReverse);
    if (part === undefined) {
      return [];
    }
    return this.#collection.keys(limit, part.start, part.end, isReverse).map(parseOrdered);
  }

  /** A visitor that passes the same members and their scores to `take`. */
  visitOf(
    range: ScoreRange,
    offset: number,
    limit: number,
    isReverse: boolean,
    take: TakeMember,
  ): Visit {
    const part = offset === 0 ? range : this.#skip(range, offset, isReverse);
    return part === undefined
      ? emptyVisit
      : this.#collection.visitKeys(withScore(take), {
          start: part.start,
          end: part.end,
          limit,
          isReverse,
        });
  }

  #skip({ start, end }: ScoreRange, offset: number, isReverse: boolean): ScoreRange | undefined {
    const rank = isReverse ? this.#collection.count(start, end) - offset : offset;
    const key = rank < 0 ? undefined : this.#collection.keyAt(rank, start, end);
    if (key === undefined) {
      return undefined;
    }
    return isReverse ? { start, end: key } : { start: key, end };
  }

  /** As `Collection.visitForUnion`. */
  visitAll(take: TakeMember): void {
    this.#collection.visitForUnion(withScore(take), allScores);
  }

  /** Iterates lazily over the members of a range, in order. */
  *walk({ start, end }: ScoreRange = allScores): Generator<ScoredMember, void, undefined> {
    for (const key of this.#collection.walkKeys(start, end)) {
      yield parseOrdered(key);
    }
  }

  /** About `limit` members from a cursor on, 0 for the first; see `scanByHash`. */
  scan(cursor: number, limit: number): { cursor: number; members: readonly ScoredMember[] } {
    const { cursor: next, rows } = scanByHash(this.#collection, memberTag, cursor, limit);
    const members = rows.map(({ key, value }) => ({
      member: hashedName(key),
      score: readScore(value, 0),
    }));
    return { cursor: next, members };
  }
}
