// The sorted sets that ZUNION and its kin combine, and plain sets, whose members have the score 1.

import {
  allScores,
  type Collection,
  type ScoredMember,
  ScoredMembers,
  SetMembers,
  type TakeMember,
  type Visit,
} from "../../types/index.ts";
import type { CommandContext } from "./command.ts";
import { scoredMembers } from "./sorted-sets-access.ts";

export type Aggregate = (first: number, second: number) => number;

export interface Members {
  readonly key: Uint8Array;
  readonly collection: Collection;
  readonly size: number;
  readonly scoreOf: (member: Uint8Array) => number | undefined;
  readonly walk: () => Iterable<ScoredMember>;
  /** Shows what `walk` gives. */
  readonly visitAll: (take: TakeMember) => void;
  /** To show the same later; undefined where that cannot be done. */
  readonly visitOf: (take: TakeMember) => Visit | undefined;
}

export interface Source extends Members {
  readonly weight: number;
}

export type Sources = readonly [Source, ...Source[]];

/** Throws WrongTypeError. */
export function membersOf({ database }: CommandContext, key: Uint8Array): Members {
  const type = database.typeOf(key) === "set" ? "set" : "zset";
  const collection = database.collection(key, type);
  if (type === "zset") {
    const scored = new ScoredMembers(collection);
    const all = Number.MAX_SAFE_INTEGER;
    return {
      key,
      collection,
      get size() {
        return scored.size;
      },
      scoreOf: (member) => scored.scoreOf(member),
      walk: () => scored.walk(),
      visitAll: (take) => scored.visitAll(take),
      visitOf: (take) =>
        scored.isVisitable ? scored.visitOf(allScores, 0, all, false, take) : undefined,
    };
  }
  return membersOfSet(key, collection);
}

export function membersOfSet(key: Uint8Array, collection: Collection): Members {
  const set = new SetMembers(collection);
  return {
    key,
    collection,
    size: set.size,
    scoreOf: (member) => scoreIn(set, member),
    *walk() {
      for (const member of set.walk()) {
        yield { member, score: 1 };
      }
    },
    visitAll: (take) => set.visitAll((bytes, start, end) => take(bytes, start, end, 1)),
    visitOf: (take) =>
      set.isVisitable ? set.visitOf((bytes, start, end) => take(bytes, start, end, 1)) : undefined,
  };
}

/** The weight is 1 where none is given. */
export function withWeights(all: readonly Members[], weights: readonly number[] = []): Sources {
  return all.map((members, at) => ({ ...members, weight: weights[at] ?? 1 })) as [
    Source,
    ...Source[],
  ];
}

/** As `scoreOf`, without counting the members: at an old revision that may take long. */
export function scoresOf(
  context: CommandContext,
  key: Uint8Array,
  members: readonly Uint8Array[],
): (number | undefined)[] {
  const set = plainSetOf(context, key) ?? scoredMembers(context.database, key);
  return members.map((member) =>
    set instanceof SetMembers ? scoreIn(set, member) : set.scoreOf(member),
  );
}

function plainSetOf({ database }: CommandContext, key: Uint8Array): SetMembers | undefined {
  const isSet = database.typeOf(key) === "set";
  return isSet ? new SetMembers(database.collection(key, "set")) : undefined;
}

function scoreIn(set: SetMembers, member: Uint8Array): number | undefined {
  return set.has(member) ? 1 : undefined;
}

/** Infinities that cancel each other out make 0. */
export function numberOr0(value: number): number {
  return Number.isNaN(value) ? 0 : value;
}

export function weighted({ weight }: Source, score: number): number {
  return numberOr0(weight * score);
}

export function smallestFirst(sources: Sources): Sources {
  return sources.toSorted((a, b) => a.size - b.size) as [Source, ...Source[]];
}
