// ZUNION, ZINTER, ZDIFF and the counts of intersections on very many members, in steps
// (long-reads.ts).

import { copyBytes, type Steps } from "../../base/index.ts";
import type { ReadSteps } from "../../mvcc/contract.ts";
import {
  type Algebra,
  ByteRun,
  isWorthReadingAll,
  type ScoredMember,
  type TakeMember,
} from "../../types/index.ts";
import { BulkStrings } from "../bulk-strings.ts";
import type { Reply } from "../reply.ts";
import { formatDouble } from "./arguments.ts";
import {
  type Aggregate,
  membersOf,
  scoresOf,
  smallestFirst,
  type Source,
  type Sources,
  weighted,
} from "./combined-sources.ts";
import type { CommandContext } from "./command.ts";
import { FoundMembers } from "./found-members.ts";
import { forEachInSteps, type LongRead, type Moment, visitUntil } from "./long-reads.ts";
import { orderOf } from "./ordering.ts";

/** The score of a member after a look into another source; undefined if it is not wanted. */
type Rescore = (score: number, other: Source, otherScore: number | undefined) => number | undefined;

/** Members that are looked up in one step. */
const lookedUpMax = 1_024;

export function combinedInSteps(
  sources: Sources,
  algebra: Algebra,
  aggregate: Aggregate,
  withScores: boolean,
): LongRead {
  const ordered = algebra === "difference" ? sources : smallestFirst(sources);
  if (algebra === "union") {
    return {
      elementCount: sources.reduce((sum, { size }) => sum + size, 0),
      *steps(moment) {
        const found = new FoundMembers();
        for (const source of ordered) {
          yield* show(moment, source, (bytes, start, end, score) =>
            found.add(bytes, start, end, weighted(source, score), aggregate),
          );
        }
        return yield* replyOf(found.names, found.scores, withScores);
      },
    };
  }
  const rescore: Rescore =
    algebra === "difference"
      ? (score, _other, otherScore) => (otherScore === undefined ? score : undefined)
      : sharedScore(aggregate);
  return {
    elementCount: ordered[0].size,
    *steps(moment) {
      const [names, scores]: [ByteRun, number[]] = [new ByteRun(), []];
      yield* filter(moment, ordered, rescore, (bytes, start, end, score) => {
        names.add(bytes, start, end);
        scores.push(score);
      });
      return yield* replyOf(names, scores, withScores);
    },
  };
}

/**
 * How many members all sources have, up to `limit` unless that is 0. Undefined where the smallest
 * one is short.
 */
export function countInSteps(
  { deferring }: CommandContext,
  sources: Sources,
  limit: number,
): Reply | undefined {
  const ordered = smallestFirst(sources);
  const [smallest, ...others] = ordered;
  if (deferring === undefined || smallest.size <= deferring.elementsAtOnceMax) {
    return undefined;
  }
  if (limit > 0 && reaches(smallest, others, limit, deferring.elementsAtOnceMax)) {
    return limit;
  }
  return deferring.defer({
    elementCount: smallest.size,
    *steps(moment) {
      let count = 0;
      const rescore = sharedScore(Math.min);
      yield* limit === 0
        ? filter(moment, ordered, rescore, () => count++)
        : filterByLookups(moment, ordered, rescore, () => ++count === limit);
      return count;
    },
  });
}

/** Whether `limit` of the first members are shared. A limit is mostly there to end soon. */
function reaches(first: Source, others: readonly Source[], limit: number, lookedAtMax: number) {
  let [count, lookedAt] = [0, 0];
  for (const { member } of first.walk()) {
    count += Number(others.every((other) => other.scoreOf(member) !== undefined));
    if (count === limit || lookedAtMax - ++lookedAt < limit - count) {
      break;
    }
  }
  return count === limit;
}

function sharedScore(aggregate: Aggregate): Rescore {
  return (score, { weight }, otherScore) =>
    otherScore === undefined ? undefined : aggregate(score, weight * otherScore);
}

/** Gives `take` the members of the first source that the others let through. */
function* filter(
  moment: Moment,
  sources: Sources,
  rescore: Rescore,
  take: TakeMember,
): ReadSteps<void> {
  const [first, ...others] = sources;
  if (!isWorthReadingAll(first.size, others)) {
    yield* filterByLookups(moment, sources, rescore, ({ member, score }) => {
      take(member, 0, member.length, score);
      return false;
    });
    return;
  }
  const found = new FoundMembers();
  const { names, scores } = found;
  yield* show(moment, first, (bytes, start, end, score) =>
    found.add(bytes, start, end, weighted(first, score), Math.min),
  );
  // No score is NaN, so that stands for a member that is missing or not wanted.
  for (const other of others) {
    const otherScores = new Float64Array(scores.length).fill(Number.NaN);
    yield* show(moment, other, (bytes, start, end, score) => {
      const index = found.indexOf(bytes, start, end);
      if (index >= 0) {
        otherScores[index] = score;
      }
    });
    yield* forEachInSteps(scores.length, (index) => {
      const [score, otherScore] = [scores[index] as number, otherScores[index] as number];
      if (!Number.isNaN(score)) {
        const known = Number.isNaN(otherScore) ? undefined : otherScore;
        scores[index] = rescore(score, other, known) ?? Number.NaN;
      }
    });
  }
  yield* forEachInSteps(scores.length, (index) => {
    const score = scores[index] as number;
    if (!Number.isNaN(score)) {
      take(names.bytes, names.startOf(index), names.ends[index] as number, score);
    }
  });
}

/** The same without reading the others whole, and only until `take` says true. */
function* filterByLookups(
  moment: Moment,
  [first, ...others]: Sources,
  rescore: Rescore,
  take: (member: ScoredMember) => boolean,
): ReadSteps<void> {
  const shown: ScoredMember[] = [];
  const add: TakeMember = (bytes, start, end, score) => {
    shown.push({ member: copyBytes(bytes.subarray(start, end)), score: weighted(first, score) });
  };
  yield* show(moment, first, add, function* () {
    while (shown.length > 0) {
      let members = shown.splice(0, lookedUpMax);
      for (const other of others) {
        members = members.length === 0 ? members : yield* lookUp(moment, members, other, rescore);
      }
      if (members.some(take)) {
        return true;
      }
    }
    return false;
  });
}

function* lookUp(
  moment: Moment,
  members: readonly ScoredMember[],
  other: Source,
  rescore: Rescore,
): ReadSteps<ScoredMember[]> {
  const names = members.map(({ member }) => member);
  const found = yield* moment.read("own", (context) => scoresOf(context, other.key, names));
  return members
    .map(({ member, score }, at) => ({ member, score: rescore(score, other, found[at]) }))
    .filter((each): each is ScoredMember => each.score !== undefined);
}

/** `after` is as for `visitUntil`. */
function* show(
  moment: Moment,
  { key, visitOf }: Source,
  take: TakeMember,
  after: () => ReadSteps<boolean> | boolean = () => false,
): ReadSteps<void> {
  const keep: TakeMember = (bytes, start, end, score) => {
    moment.work.keep(0, end - start);
    take(bytes, start, end, score);
  };
  const visit = visitOf(keep);
  if (visit !== undefined) {
    yield* visitUntil(moment, visit, after);
    return;
  }
  const members = yield* moment.read("own", (context) => [...membersOf(context, key).walk()]);
  members.forEach(({ member, score }) => keep(member, 0, member.length, score));
  const last = after();
  yield* typeof last === "boolean" ? [] : last;
}

function* replyOf(names: ByteRun, scores: readonly number[], withScores: boolean): Steps<Reply> {
  const order = yield* orderOf(names.count, (first, second) => {
    const a = scores[first] as number;
    const b = scores[second] as number;
    return a === b ? names.compare(first, second) : a < b ? -1 : 1;
  });
  const strings = new BulkStrings(withScores ? "scores" : "array");
  yield* forEachInSteps(order.length, (at) => {
    const index = order[at] as number;
    names.show(index, strings.add);
    if (withScores) {
      strings.addText(formatDouble(scores[index] as number));
    }
  });
  return strings;
}
