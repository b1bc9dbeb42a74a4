// Collects and orders the results of a geo search.

import type { ScoredMember, ScoredMembers } from "../../../../state/keyspace/index.ts";
import type { Position } from "./hash.ts";
import type { SearchOptions } from "./options.ts";
import { distanceWithin, rangesOf, type Shape } from "./search.ts";

export interface FoundMember extends ScoredMember {
  /** In meters, from the center. */
  readonly distance: number;
}

/** Those that are wanted, in order. */
export function findMembers(members: ScoredMembers, options: SearchOptions): FoundMember[] {
  const { center, shape, count, isAny, order } = options;
  if (center === undefined || shape === undefined || members.size === 0) {
    return [];
  }
  const within = membersWithin(members, center, shape);
  const found = (isAny ? within.take(count) : within).toArray();
  // A count means the nearest ones, unless any will do.
  if (order !== undefined || (count > 0 && !isAny)) {
    const sign = order === "DESC" ? -1 : 1;
    found.sort((a, b) => sign * (a.distance - b.distance));
  }
  return count === 0 ? found : found.slice(0, count);
}

/** Filters the candidates from the cells around the center. */
function* membersWithin(
  members: ScoredMembers,
  center: Position,
  shape: Shape,
): Generator<FoundMember> {
  for (const range of rangesOf(center, shape)) {
    for (const { member, score } of members.walk(range)) {
      const distance = distanceWithin(center, shape, score);
      if (distance !== undefined) {
        yield { member, score, distance };
      }
    }
  }
}
