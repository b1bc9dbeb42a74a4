// SINTERCARD and ZINTERCARD of large collections, for who only reads.

import { isWorthReadingAll, IntersectionCount } from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import type { CommandContext, Deferring } from "../command.ts";
import { filterByLookups } from "./combined-long.ts";
import { smallestFirst, type Source, type Sources } from "./combined-sources.ts";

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
    *steps(moment) {
      let count = 0;
      yield* filterByLookups(moment, ordered, Math.min, () => ++count === limit);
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
    *steps({ pinned }) {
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
