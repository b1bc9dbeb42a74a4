// Read-only ZUNION, ZINTER, ZDIFF, ZINTERCARD and SINTERCARD of large collections, in chunks
// (../long-reads.ts).

import { copyBytes, type Steps } from "../../../../base/index.ts";
import {
  type Algebra,
  ByteRun,
  IntersectionCount,
  isWorthReadingAll,
  NumberList,
  type ScoredMember,
  type TakeMember,
} from "../../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../../state/records/contract.ts";
import { BulkStrings } from "../../resp/bulk-strings.ts";
import { formatDouble } from "../../resp/doubles.ts";
import type { Reply } from "../../resp/reply.ts";
import { orderOf } from "../collections/merge-sort.ts";
import type { CommandContext, Deferring, LongRead, ReadSnapshot } from "../command.ts";
import { forEachInChunks, visitUntil } from "../long-reads.ts";
import {
  type Aggregate,
  scoresOf,
  smallestFirst,
  type Source,
  sourceOf,
  type Sources,
  weighted,
} from "./combined-sources.ts";
import { FoundMembers } from "./member-table.ts";

/** Members that all others have are wanted, with such scores; or those that none of them has. */
type Rule = Aggregate | "difference";

/** Members that one chunk looks up. */
const lookedUpMax = 1_024;

export function combineInChunks(
  sources: Sources,
  algebra: Algebra,
  aggregate: Aggregate,
  withScores: boolean,
): LongRead {
  const ordered = algebra === "difference" ? sources : smallestFirst(sources);
  if (algebra === "union") {
    return {
      elementCount: sources.reduce((sum, { size }) => sum + size, 0),
      *chunks(snapshot) {
        const found = new FoundMembers();
        for (const source of ordered) {
          yield* show(snapshot, source, (bytes, start, end, score) =>
            found.add(bytes, start, end, weighted(source, score), aggregate),
          );
        }
        return yield* replyOf(found.names, found.scores, withScores);
      },
    };
  }
  const rule = algebra === "difference" ? algebra : aggregate;
  return {
    elementCount: ordered[0].size,
    *chunks(snapshot) {
      const [names, scores] = [new ByteRun(), new NumberList()];
      yield* filter(snapshot, ordered, rule, (bytes, start, end, score) => {
        names.add(bytes, start, end);
        scores.push(score);
      });
      return yield* replyOf(names, scores, withScores);
    },
  };
}

/** Gives `take` the members of the first source that the others let through. */
function* filter(
  snapshot: ReadSnapshot,
  sources: Sources,
  rule: Rule,
  take: TakeMember,
): ReadSteps<void> {
  const [first, ...others] = sources;
  if (!isWorthReadingAll(first.size, others)) {
    yield* filterByLookups(snapshot, sources, rule, ({ member, score }) => {
      take(member, 0, member.length, score);
      return false;
    });
    return;
  }
  const found = new FoundMembers();
  const { names, scores } = found;
  yield* show(snapshot, first, (bytes, start, end, score) =>
    found.add(bytes, start, end, weighted(first, score), Math.min),
  );
  /** How many of the others have each. */
  const holders = new Uint32Array(scores.length);
  for (const other of others) {
    yield* show(snapshot, other, (bytes, start, end, score) => {
      const index = found.indexOf(bytes, start, end);
      if (index >= 0) {
        holders[index] = (holders[index] as number) + 1;
        scores.set(index, rescored(rule, scores.get(index), other, score));
      }
    });
  }
  const wantedHolders = rule === "difference" ? 0 : others.length;
  yield* forEachInChunks(scores.length, (index) =>
    holders[index] === wantedHolders
      ? names.show(index, (bytes, start, end) => take(bytes, start, end, scores.get(index)))
      : 0,
  );
}

function rescored(rule: Rule, score: number, other: Source, otherScore: number): number {
  return rule === "difference" ? score : rule(score, other.times(otherScore));
}

/** The same without reading the others whole, and only until `take` says true. */
export function* filterByLookups(
  snapshot: ReadSnapshot,
  [first, ...others]: Sources,
  rule: Rule,
  take: (member: ScoredMember) => boolean,
): ReadSteps<void> {
  const shown: ScoredMember[] = [];
  const add: TakeMember = (bytes, start, end, score) => {
    shown.push({ member: copyBytes(bytes.subarray(start, end)), score: weighted(first, score) });
  };
  yield* show(snapshot, first, add, function* () {
    while (shown.length > 0) {
      let members = shown.splice(0, lookedUpMax);
      for (const other of others) {
        members = members.length === 0 ? members : yield* lookUp(snapshot, members, other, rule);
      }
      if (members.some(take)) {
        return true;
      }
    }
    return false;
  });
}

function* lookUp(
  snapshot: ReadSnapshot,
  members: readonly ScoredMember[],
  other: Source,
  rule: Rule,
): ReadSteps<ScoredMember[]> {
  const names = members.map(({ member }) => member);
  const found = yield* snapshot.read("own", (context) => scoresOf(context, other.key, names));
  return members.flatMap(({ member, score }, at) => {
    const otherScore = found[at];
    const isWanted = (otherScore === undefined) === (rule === "difference");
    return isWanted ? [{ member, score: rescored(rule, score, other, otherScore ?? 0) }] : [];
  });
}

/** `after` is as for `visitUntil`. */
function* show(
  snapshot: ReadSnapshot,
  source: Source,
  take: TakeMember,
  after: () => ReadSteps<boolean> | boolean = () => false,
): ReadSteps<void> {
  const keep: TakeMember = (bytes, start, end, score) => {
    snapshot.work.keep(0, end - start);
    take(bytes, start, end, score);
  };
  const visit = source.visitOf(keep);
  if (visit !== undefined) {
    yield* visitUntil(snapshot, visit, after);
    return;
  }
  const members = yield* snapshot.read("own", (context) => [
    ...sourceOf(context, source.key).walk(),
  ]);
  members.forEach(({ member, score }) => keep(member, 0, member.length, score));
  const last = after();
  yield* typeof last === "boolean" ? [] : last;
}

function* replyOf(names: ByteRun, scores: NumberList, withScores: boolean): Steps<Reply> {
  const order = yield* orderOf(names.count, (first, second) => {
    const a = scores.get(first);
    const b = scores.get(second);
    return a === b ? names.compare(first, second) : a < b ? -1 : 1;
  });
  const strings = new BulkStrings(withScores ? "scores" : "array");
  yield* forEachInChunks(order.length, (at) => {
    const index = order[at] as number;
    const length = names.show(index, strings.add);
    if (withScores) {
      strings.addText(formatDouble(scores.get(index)));
    }
    return length;
  });
  return strings;
}

/**
 * How many members all sources have, up to `limit` unless that is 0. Undefined where it is best to
 * look them up at once.
 */
export function countLarge(
  { deferring }: CommandContext,
  sources: Sources,
  limit: number,
): Reply | undefined {
  if (deferring === undefined) {
    return undefined;
  }
  const ordered = smallestFirst(sources);
  const [smallest, ...others] = ordered;
  const merged = limit === 0 ? countMerged(deferring, ordered) : undefined;
  if (merged !== undefined || smallest.size <= deferring.elementsAtOnceMax) {
    return merged;
  }
  if (limit > 0 && reaches(smallest, others, limit, deferring.elementsAtOnceMax)) {
    return limit;
  }
  return deferring.defer({
    elementCount: smallest.size,
    *chunks(snapshot) {
      let count = 0;
      yield* filterByLookups(snapshot, ordered, Math.min, () => ++count === limit);
      return count;
    },
  });
}

/** Undefined where looking members up costs less. */
function countMerged(deferring: Deferring, sources: Sources): Reply | undefined {
  const [smallest, ...others] = sources;
  const collections = sources.map(({ collection }) => collection);
  if (!collections.every((each) => each.isVisitable) || !isWorthReadingAll(smallest.size, others)) {
    return undefined;
  }
  const { elementsAtOnceMax } = deferring;
  const shared = new IntersectionCount(collections, Math.ceil(smallest.size / elementsAtOnceMax));
  const elementCount = sources.reduce((sum, { size }) => sum + size, 0);
  if (elementCount <= elementsAtOnceMax) {
    for (const visit of shared.visits()) {
      visit.run();
    }
    return shared.count;
  }
  return deferring.defer({
    elementCount,
    *chunks({ pinned }) {
      for (const visit of shared.visits()) {
        yield* visit.inSteps(pinned);
      }
      return shared.count;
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
