// Collects and orders the results of a geo search, at once or in chunks (../long-reads.ts).

import { finish, type Steps } from "../../../../base/index.ts";
import {
  ByteRun,
  NumberList,
  type ScoredMember,
  type ScoredMembers,
  type ScoreRange,
  type TakeMember,
} from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import type { CommandContext, LongRead } from "../command.ts";
import { orderOf } from "../collections/merge-sort.ts";
import { forEachInChunks, visitUntil, encodeInChunks } from "../long-reads.ts";
import type { Position } from "./hash.ts";
import type { SearchOptions } from "./options.ts";
import { distanceWithin, rangesOf, type Shape } from "./search.ts";

export interface FoundMember extends ScoredMember {
  /** In meters, from the center. */
  readonly distance: number;
}

type Make<T> = (found: FoundMember) => T;

/** What `make` makes of each member that is wanted, in order. */
export function findMembers<T>(members: ScoredMembers, options: SearchOptions, make: Make<T>): T[] {
  const search = searchOf(members, options);
  if (search === undefined) {
    return [];
  }
  searchAtOnce(search, members, Number.POSITIVE_INFINITY);
  return finish(search.results(make));
}

/** The same as a reply, in chunks if very many must be looked at. */
export function listMembers(
  { deferring }: CommandContext,
  members: ScoredMembers,
  options: SearchOptions,
  make: Make<Reply>,
): Reply {
  if (deferring === undefined || !members.isVisitable) {
    return findMembers(members, options, make);
  }
  const search = searchOf(members, options);
  if (search === undefined) {
    return [];
  }
  return searchAtOnce(search, members, deferring.elementsAtOnceMax)
    ? finish(search.results(make))
    : deferring.defer(searchInChunks(searchOf(members, options) as Search, members, make));
}

function searchOf(members: ScoredMembers, options: SearchOptions): Search | undefined {
  const { center, shape } = options;
  return center === undefined || shape === undefined || members.size === 0
    ? undefined
    : new Search(options, center, shape);
}

/** Filters the candidates from the cells around the center. */
class Search {
  readonly ranges: readonly ScoreRange[];
  readonly #options: SearchOptions;
  readonly #distanceOf: (score: number) => number | undefined;
  readonly #names = new ByteRun();
  readonly #scores = new NumberList();
  readonly #distances = new NumberList();

  constructor(options: SearchOptions, center: Position, shape: Shape) {
    this.ranges = rangesOf(center, shape);
    this.#options = options;
    this.#distanceOf = (score) => distanceWithin(center, shape, score);
  }

  get mayEndEarly(): boolean {
    return this.#options.isAny;
  }

  get isOver(): boolean {
    const { count, isAny } = this.#options;
    return isAny && this.#names.count === count;
  }

  readonly see: TakeMember = (bytes, start, end, score) => {
    const distance = this.isOver ? undefined : this.#distanceOf(score);
    if (distance !== undefined) {
      this.#names.add(bytes, start, end);
      this.#scores.push(score);
      this.#distances.push(distance);
    }
  };

  *results<T>(make: Make<T>): Steps<T[]> {
    const { count, isAny, order } = this.#options;
    const distances = this.#distances;
    // A count means the nearest ones, unless any will do.
    const sign = order === "DESC" ? -1 : order !== undefined || (count > 0 && !isAny) ? 1 : 0;
    const compare = (a: number, b: number): number => sign * (distances.get(a) - distances.get(b));
    const indexes = yield* orderOf(distances.length, compare, count === 0 ? undefined : count);
    const results: T[] = [];
    yield* forEachInChunks(indexes.length, (at) => {
      const index = indexes[at] as number;
      const [score, distance] = [this.#scores.get(index), distances.get(index)];
      results.push(make({ member: this.#names.at(index), score, distance }));
    });
    return results;
  }
}

/** False if it would look at `lookedAtMax` members or more. */
function searchAtOnce(search: Search, members: ScoredMembers, lookedAtMax: number): boolean {
  let lookedAt = 0;
  for (const range of search.ranges) {
    if (members.isVisitable && !search.mayEndEarly) {
      const visit = members.visitOf(range, 0, Number.MAX_SAFE_INTEGER, false, search.see);
      lookedAt += visit.elementCount;
      if (lookedAt >= lookedAtMax) {
        return false;
      }
      visit.run();
      continue;
    }
    for (const { member, score } of members.walk(range)) {
      search.see(member, 0, member.length, score);
      if (search.isOver || ++lookedAt === lookedAtMax) {
        return search.isOver;
      }
    }
  }
  return true;
}

function searchInChunks(search: Search, members: ScoredMembers, make: Make<Reply>): LongRead {
  const all = Number.MAX_SAFE_INTEGER;
  const visits = search.ranges.map((range) => members.visitOf(range, 0, all, false, search.see));
  return {
    elementCount: visits.reduce((sum, { elementCount }) => sum + elementCount, 0),
    *chunks(snapshot) {
      for (const visit of visits) {
        if (yield* visitUntil(snapshot, visit, () => search.isOver)) {
          break;
        }
      }
      return yield* encodeInChunks(yield* search.results(make));
    },
  };
}
