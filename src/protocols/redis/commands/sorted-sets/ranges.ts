// Parses ranges of ranks, scores and names, and finds them in a sorted set.

import { compareBytes } from "../../../../base/index.ts";
import {
  allScores,
  type NameBound,
  nameRange,
  type ScoreBound,
  type ScoredMember,
  type ScoredMembers,
  scoreRange,
  type ScoreRange,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { floatSyntax } from "../arguments/floats.ts";

export type RangeKind = "rank" | "score" | "name";

const notAScore = "ERR min or max is not a float";
const notAName = "ERR min or max not valid string range item";
const noLimit =
  "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX";
const noScores = "ERR syntax error, WITHSCORES not supported in combination with BYLEX";

const [plus, minus, parenthesis, bracket] = [0x2b, 0x2d, 0x28, 0x5b];
/** Sets of up to so many members are walked as Redis does it where names are not in order. */
const walkedMax = 128;

/** What a command returns or removes of a sorted set. */
export interface Part {
  readonly range: ScoreRange;
  readonly offset: number;
  readonly limit: number;
}

export type FindPart = (members: ScoredMembers) => Part;

const nothing: Part = { range: allScores, offset: 0, limit: 0 };

function scoreBound(arg: Uint8Array): ScoreBound {
  const isExclusive = arg[0] === parenthesis;
  const text = isExclusive ? arg.subarray(1) : arg;
  const score = floatSyntax().bound(text);
  if (score === undefined) {
    throw new ErrorReply(notAScore);
  }
  return { score, isExclusive };
}

/** Throws ErrorReply. */
export function parseScoreRange(min: Uint8Array, max: Uint8Array): ScoreRange {
  return scoreRange(scoreBound(min), scoreBound(max));
}

/** The least or the greatest of all names, or a name. */
type NameLimit = "-" | "+" | NameBound;

function nameLimit(arg: Uint8Array): NameLimit {
  const [first] = arg;
  if (arg.length === 1 && (first === minus || first === plus)) {
    return first === minus ? "-" : "+";
  }
  if (first !== parenthesis && first !== bracket) {
    throw new ErrorReply(notAName);
  }
  return { name: arg.subarray(1), isExclusive: first === parenthesis };
}

/** Whether a name stands at or above `min`; or at or below `max`, with `sign` -1. */
function isWithin(name: Uint8Array, limit: NameLimit, sign: 1 | -1): boolean {
  if (typeof limit === "string") {
    return limit === (sign === 1 ? "-" : "+");
  }
  const order = compareBytes(name, limit.name) * sign;
  return limit.isExclusive ? order > 0 : order >= 0;
}

/**
 * The first of the ranks [from, to) that is accepted, or `to`; all others behind it are accepted
 * too if names are in order.
 */
function findRank(from: number, to: number, isWalked: boolean, accepts: (rank: number) => boolean) {
  let [low, high] = [from, to];
  while (low < high) {
    const middle = isWalked ? low : (low + high) >>> 1;
    if (!accepts(middle)) {
      low = middle + 1;
    } else if (isWalked) {
      return middle;
    } else {
      high = middle;
    }
  }
  return low;
}

/**
 * Members have to have the same score, or else Redis promises nothing. What it does is this: it
 * finds the first member that is not below the range, and goes on while members are not beyond.
 */
function findNames(
  members: ScoredMembers,
  min: NameLimit,
  max: NameLimit,
  isReverse: boolean,
): ScoreRange | undefined {
  const { size } = members;
  if (size === 0 || min === "+" || max === "-") {
    return undefined;
  }
  const [first, last] = [members.at(0), members.at(size - 1)];
  if (first.score === last.score) {
    return nameRange(first.score, min === "-" ? undefined : min, max === "+" ? undefined : max);
  }
  if (!isWithin(last.member, min, 1) || !isWithin(first.member, max, -1)) {
    return undefined;
  }
  const isWalked = size <= walkedMax;
  const nameAt = (rank: number) => members.at(isReverse ? size - 1 - rank : rank).member;
  const [near, far] = isReverse ? [max, min] : [min, max];
  const sign = isReverse ? -1 : 1;
  const from = findRank(0, size, isWalked, (rank) => isWithin(nameAt(rank), near, sign));
  const to = findRank(
    from,
    size,
    isWalked,
    (rank) => !isWithin(nameAt(rank), far, sign === 1 ? -1 : 1),
  );
  return isReverse ? members.rankRange(size - to, size - from) : members.rankRange(from, to);
}

/** `first` and `last` as the command has them: with `isReverse` the greater bound is the first. */
export function parseRange(
  kind: RangeKind,
  first: Uint8Array,
  last: Uint8Array,
  isReverse = false,
  offset = 0,
  limit = -1,
): FindPart {
  if (kind === "rank") {
    return rankPart(parseCount(first), parseCount(last));
  }
  const [low, high] = isReverse ? [last, first] : [first, last];
  const limits = { offset, limit: limit < 0 ? Number.MAX_SAFE_INTEGER : limit };
  const partOf = (range: ScoreRange | undefined): Part =>
    range === undefined || offset < 0 ? nothing : { range, ...limits };
  if (kind === "score") {
    const range = parseScoreRange(low, high);
    return () => partOf(range);
  }
  const [min, max] = [nameLimit(low), nameLimit(high)];
  return (members) => partOf(findNames(members, min, max, isReverse));
}

function rankPart(first: number, last: number): FindPart {
  return (members) => {
    const { size } = members;
    const from = Math.max(0, first < 0 ? size + first : first);
    const to = Math.min(size, (last < 0 ? size + last : last) + 1);
    return from < to ? { range: allScores, offset: from, limit: to - from } : nothing;
  };
}

export function countPart(members: ScoredMembers, { range, offset, limit }: Part): number {
  return Math.min(limit, Math.max(0, members.count(range) - offset));
}

export interface RangeQuery {
  readonly find: FindPart;
  readonly isReverse: boolean;
  readonly withScores: boolean;
}

/** ZRANGE leaves the kind and the direction to its options; the older commands do not. */
export interface RangeForm {
  readonly kind?: RangeKind;
  readonly isReverse?: boolean;
  readonly isStored?: boolean;
}

/** `args`: two bounds, then options. */
export function parseRangeQuery(args: Args, form: RangeForm): RangeQuery {
  let { kind, isReverse } = form;
  let withScores = false;
  let [offset, limit] = [0, -1];
  for (let at = 2; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "WITHSCORES" && form.isStored !== true) {
      withScores = true;
    } else if (option === "LIMIT" && at + 2 < args.length) {
      offset = parseCount(args[at + 1] as Uint8Array);
      limit = parseCount(args[at + 2] as Uint8Array);
      at += 2;
    } else if (option === "REV" && isReverse === undefined) {
      isReverse = true;
    } else if ((option === "BYSCORE" || option === "BYLEX") && kind === undefined) {
      kind = option === "BYSCORE" ? "score" : "name";
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  kind ??= "rank";
  isReverse ??= false;
  if (kind === "rank" && limit !== -1) {
    throw new ErrorReply(noLimit);
  }
  if (kind === "name" && withScores) {
    throw new ErrorReply(noScores);
  }
  const [first, last] = args as [Uint8Array, Uint8Array];
  const find = parseRange(kind, first, last, isReverse, offset, limit);
  return { find, isReverse, withScores };
}

export function listPart(
  members: ScoredMembers,
  { find, isReverse }: Pick<RangeQuery, "find" | "isReverse">,
): ScoredMember[] {
  const { range, offset, limit } = find(members);
  return members.list(range, offset, limit, isReverse);
}
