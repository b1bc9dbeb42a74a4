// Random sampling for SRANDMEMBER, HRANDFIELD and ZRANDMEMBER. A small sample is looked up by rank.
// For a large one all elements are read in order, in chunks (../long-reads.ts), and the chosen ones
// kept.

import { copyBytes, type Steps } from "../../../../base/index.ts";
import type { TakePart, Visit } from "../../../../state/keyspace/index.ts";
import { BulkStrings, type Shape } from "../../resp/bulk-strings.ts";
import { formatDouble } from "../../resp/doubles.ts";
import { DoubleReply, PairsReply, type Reply } from "../../resp/reply.ts";
import { parseCount } from "../arguments/arguments.ts";
import type { CommandContext } from "../command.ts";
import { AbortingError } from "../limits.ts";
import { forEachInChunks } from "../long-reads.ts";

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

/** Finding an element by its rank costs as much as reading so many in order. */
const readsPerLookup = 64;

export interface Sample {
  /** To be asked once for each element. */
  readonly wantsNext: () => boolean;
  /** For an element that is wanted, and then for its value if the reply has pairs. */
  readonly add: TakePart;
  readonly addScore: (score: number) => void;
}

interface Drawing extends Sample {
  /** Once all elements were shown. */
  reply(): Steps<Reply>;
}

/**
 * `count` is as from `parseRandomCount`. `show` shows all `size` elements at once, or returns the
 * visit that will. Undefined for a sample that is small enough to look up.
 */
export function sampleLong(
  context: CommandContext,
  count: number,
  size: number,
  shape: Shape,
  show: (sample: Sample) => Visit | undefined,
): Reply | undefined {
  const { deferring } = context;
  const chosenCount = count < 0 ? -count : Math.min(count, size);
  const isLong = deferring !== undefined && chosenCount > deferring.elementsAtOnceMax;
  if (!isLong || size === 0 || chosenCount * readsPerLookup < size) {
    return undefined;
  }
  const drawing =
    count < 0
      ? withRepetition(context, size, count, shape)
      : distinct(context, size, chosenCount, shape);
  const visit = show(drawing);
  return deferring.defer({
    elementCount: Math.max(size, chosenCount),
    *chunks({ pinned }) {
      yield* visit?.inSteps(pinned) ?? [];
      return yield* drawing.reply();
    },
  });
}

/** Selection sampling: every choice of `count` elements is as likely as the others. */
function distinct({ random }: CommandContext, size: number, count: number, shape: Shape): Drawing {
  const strings = new BulkStrings(shape);
  let [leftCount, wantedCount] = [size, count];
  return {
    wantsNext() {
      const isWanted = random() * leftCount-- < wantedCount;
      wantedCount -= Number(isWanted);
      return isWanted;
    },
    add: strings.add,
    addScore: (score) => strings.addText(formatDouble(score)),
    *reply() {
      yield;
      return strings;
    },
  };
}

/** An element is in memory once, however often it is drawn. */
function withRepetition(
  context: CommandContext,
  size: number,
  count: number,
  shape: Shape,
): Drawing {
  const ranks = randomRanks(size, count, context);
  const kept: (Uint8Array | DoubleReply)[] = [];
  /** For each rank that is drawn, where its element stands in `kept`; until then -1. */
  const places = new Int32Array(size);
  ranks.forEach((rank) => (places[rank] = -1));
  let rank = 0;
  return {
    wantsNext() {
      const isWanted = places[rank] === -1;
      places[rank++] = kept.length;
      return isWanted;
    },
    add: (bytes, start, end) => kept.push(copyBytes(bytes.subarray(start, end))),
    addScore: (score) => kept.push(new DoubleReply(score)),
    *reply() {
      const items: Reply[] = [];
      const width = shape === "array" ? 1 : 2;
      yield* forEachInChunks(width * ranks.length, (at) => {
        const place = places[ranks[Math.floor(at / width)] as number] as number;
        const item = kept[place + (at % width)] as (typeof kept)[number];
        context.work.read(0, item instanceof Uint8Array ? item.length : 0);
        items.push(item);
      });
      return shape === "array" ? items : new PairsReply(items);
    },
  };
}
