// Computes the union, intersection and difference of weighted sources.

import {
  type Algebra,
  isWorthReadingAll,
  mergeMembers,
  type ScoredMember,
  ScoredRun,
  type Work,
} from "../../../../state/keyspace/index.ts";
import {
  type Aggregate,
  smallestFirst,
  type Source,
  type Sources,
  weighted,
} from "./combined-sources.ts";
import { MemberTable } from "./member-table.ts";

/** Members that all others have are wanted, with such scores; or those that none of them has. */
type Rule = Aggregate | "difference";

/** The members of the result, in any order. */
export function combine(
  work: Work,
  sources: Sources,
  algebra: Algebra,
  aggregate: Aggregate,
): ScoredRun {
  if (algebra === "union") {
    return tableOf(smallestFirst(sources), aggregate).members;
  }
  const ordered = algebra === "difference" ? sources : smallestFirst(sources);
  const rule = algebra === "difference" ? algebra : aggregate;
  if (isWorthReadingAll(work, ordered)) {
    return filterByTable(ordered, rule);
  }
  const found = new ScoredRun();
  for (const { member, score } of filterByLookups(ordered, rule)) {
    found.add(member, 0, member.length, score);
  }
  return found;
}

/** How many members all sources have, up to `limit` unless that is 0. */
export function countShared(work: Work, sources: Sources, limit: number): number {
  const ordered = smallestFirst(sources);
  let count = 0;
  if (limit === 0 && isWorthReadingAll(work, ordered)) {
    mergeMembers(
      ordered.map(({ collection }) => collection),
      "intersection",
      () => count++,
    );
    return count;
  }
  for (const _ of filterByLookups(ordered, Math.min)) {
    if (++count === limit) {
      break;
    }
  }
  return count;
}

/** Of all their members. */
export function tableOf(sources: readonly Source[], aggregate: Aggregate): MemberTable {
  const table = new MemberTable();
  for (const source of sources) {
    source.visitAll((bytes, start, end, score) =>
      table.add(bytes, start, end, weighted(source, score), aggregate),
    );
  }
  return table;
}

/** The members of the first source that the others let through. */
function filterByTable([first, ...others]: Sources, rule: Rule): ScoredRun {
  const table = tableOf([first], Math.min);
  const { members } = table;
  const holderCounts = new Uint32Array(members.count);
  for (const other of others) {
    other.visitAll((bytes, start, end, score) => {
      const index = table.indexOf(bytes, start, end);
      if (index >= 0) {
        holderCounts[index] = (holderCounts[index] as number) + 1;
        members.scores[index] = rescored(rule, members.scores[index] as number, other, score);
      }
    });
  }
  const found = new ScoredRun();
  const wantedCount = rule === "difference" ? 0 : others.length;
  holderCounts.forEach((count, index) => count === wantedCount && members.show(index, found.add));
  return found;
}

/** The same without reading the others whole. */
function* filterByLookups([first, ...others]: Sources, rule: Rule): Iterable<ScoredMember> {
  for (const { member, score } of first.walk()) {
    let value = weighted(first, score);
    const isWanted = others.every((other) => {
      const otherScore = other.scoreOf(member);
      value = rescored(rule, value, other, otherScore ?? 0);
      return (otherScore === undefined) === (rule === "difference");
    });
    if (isWanted) {
      yield { member, score: value };
    }
  }
}

/** As in Redis, 0 times an infinity makes a sum 0 here, and counts as 0 in a union. */
function rescored(rule: Rule, score: number, other: Source, otherScore: number): number {
  return rule === "difference" ? score : rule(score, other.times(otherScore));
}
