// Random sampling for SRANDMEMBER, HRANDFIELD and ZRANDMEMBER: chooses the ranks to look up.

import { parseCount } from "../arguments/arguments.ts";
import type { CommandContext } from "../command.ts";
import { AbortingError } from "../limits.ts";

/**
 * Elements that may be asked for with repetition; the answer has them all, whatever is stored.
 * @limit redis: Random elements with repetition, as of `SRANDMEMBER`. The command fails.
 */
const repeatedMax = 1_000_000;
const outOfRange =
  `ERR value is out of range, value must between -${repeatedMax} and ` + "9223372036854775807";

/** A count above 0 is for different elements, one below for elements that may repeat. */
export function parseRandomCount(arg: Uint8Array): number {
  const count = parseCount(arg);
  if (count < -repeatedMax) {
    throw new AbortingError(outOfRange);
  }
  return count;
}

export function randomRank(size: number, random: () => number): number {
  return Math.floor(random() * size);
}

/** Ranks below `size`, which is above 0. */
export function randomRanks(
  size: number,
  count: number,
  { random, work }: CommandContext,
): number[] {
  if (count < 0) {
    work.keep(-count, 0);
    return Array.from({ length: -count }, () => randomRank(size, random));
  }
  // Floyd's algorithm: each round adds one of the ranks up to `last`, or `last` when that one is
  // taken. Every choice of `count` ranks is equally likely.
  const ranks = new Set<number>();
  for (let last = Math.max(0, size - count); last < size; last++) {
    const rank = randomRank(last + 1, random);
    ranks.add(ranks.has(rank) ? last : rank);
  }
  return [...ranks];
}
