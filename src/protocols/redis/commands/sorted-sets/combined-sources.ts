// The weighted inputs of ZUNION, ZINTER and ZDIFF: sorted sets, and plain sets, whose members have
// the score 1.

import { greatestOf } from "../../../../base/index.ts";
import {
  type Algebra,
  type Collection,
  packedElementsMax,
  type ScoredMember,
  ScoredMembers,
  SetMembers,
  type TakeMember,
} from "../../../../state/keyspace/index.ts";
import type { CommandContext } from "../command.ts";

export type Aggregate = (first: number, second: number) => number;

/** A set of either kind, as a command combines it with others. */
export class Source {
  readonly key: Uint8Array;
  readonly collection: Collection;
  readonly #set: SetMembers | ScoredMembers;
  /**
   * 0 for a sorted set until `weigh` is called. Counting is charged as work, so all versions must
   * do it at the same point of a command.
   */
  size: number;
  weight = 1;
  /** Each member counts as if its score were 1. */
  ignoresScores = false;

  constructor(key: Uint8Array, collection: Collection, type: "set" | "zset") {
    this.key = key;
    this.collection = collection;
    this.#set = type === "set" ? new SetMembers(collection) : new ScoredMembers(collection);
    this.size = type === "set" ? this.#set.size : 0;
  }

  weigh(weight: number): void {
    this.weight = weight;
    if (this.#set instanceof ScoredMembers) {
      this.size = this.#set.size;
    }
  }

  /** May be NaN. */
  times(score: number): number {
    return this.ignoresScores ? this.weight : this.weight * score;
  }

  scoreOf(member: Uint8Array): number | undefined {
    if (this.#set instanceof ScoredMembers) {
      return this.#set.scoreOf(member);
    }
    return this.#set.has(member) ? 1 : undefined;
  }

  walk(): Iterable<ScoredMember> {
    return this.#set instanceof SetMembers ? walkScored(this.#set) : this.#set.walk();
  }

  /** Visits what `walk` gives. */
  visitAll(take: TakeMember): void {
    if (this.#set instanceof SetMembers) {
      this.#set.visitAll((bytes, start, end) => take(bytes, start, end, 1));
    } else {
      this.#set.visitAll(take);
    }
  }
}

export type Sources = readonly [Source, ...Source[]];

/** Throws WrongTypeError. */
export function sourceOf({ database }: CommandContext, key: Uint8Array): Source {
  const type = database.typeOf(key) === "set" ? "set" : "zset";
  return new Source(key, database.collection(key, type), type);
}

function* walkScored(set: SetMembers): Iterable<ScoredMember> {
  for (const member of set.walk()) {
    yield { member, score: 1 };
  }
}

/** The weight is 1 where none is given. */
export function withWeights(all: readonly Source[], weights: readonly number[] = []): Sources {
  all.forEach((source, at) => source.weigh(weights[at] ?? 1));
  return all as Sources;
}

/** Infinities that cancel each other out make 0. */
export function numberOr0(value: number): number {
  return Number.isNaN(value) ? 0 : value;
}

export function weighted(source: Source, score: number): number {
  return numberOr0(source.times(score));
}

export function smallestFirst<Some extends readonly Source[]>(sources: Some): Some {
  return sources.toSorted((a, b) => a.size - b.size) as readonly Source[] as Some;
}

/** Refuses a combination by the least that it reads, and writes with `recordsPerMember`. */
export function expectCombined(
  { keySpace }: CommandContext,
  algebra: Algebra,
  sources: readonly { readonly size: number }[],
  recordsPerMember: number,
): void {
  // The members of a small set have no records.
  const charged = (size: number): number => (size > packedElementsMax ? size : 0);
  const sizes = sources.map(({ size }) => size);
  if (algebra === "union" || sizes.length === 1) {
    const all = sizes.reduce((sum, size) => sum + charged(size), 0);
    keySpace.expect(all, recordsPerMember * charged(greatestOf(sizes)));
  } else if (algebra === "intersection") {
    // Each member of the smallest is looked up in another one.
    keySpace.expect(2 * charged(sizes.reduce((least, size) => Math.min(least, size))), 0);
  } else {
    const kept = sizes.reduce((left, size) => left - size);
    keySpace.expect(charged(sizes[0] as number), recordsPerMember * charged(kept));
  }
}
