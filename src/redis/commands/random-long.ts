// SRANDMEMBER, HRANDFIELD and ZRANDMEMBER of very many elements, in steps (long-reads.ts). All
// elements are read in order, and the chosen ones kept.

import { ByteRun, type TakePart, type Visit } from "../../types/index.ts";
import { BulkStrings, type Shape } from "../bulk-strings.ts";
import type { Reply } from "../reply.ts";
import type { CommandContext } from "./command.ts";
import { forEachInSteps } from "./long-reads.ts";
import { randomRanks } from "./random-ranks.ts";

/** Finding an element by its rank costs as much as reading so many in order. */
const readsPerLookup = 64;

export interface Sample {
  /** To be asked once for each element. */
  readonly wantsNext: () => boolean;
  /** For an element that is wanted, and then for its value or score if the reply has pairs. */
  readonly add: TakePart;
}

/**
 * `count` is as from `parseRandomCount`. `show` shows all `size` elements at once, or returns the
 * visit that will. Undefined for what is done in one step.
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
  const strings = new BulkStrings(shape);
  const { sample, end } =
    count < 0
      ? withRepetition(context, size, count, strings)
      : { sample: distinct(context, size, chosenCount, strings.add), end: () => [] };
  const visit = show(sample);
  return deferring.defer({
    elementCount: Math.max(size, chosenCount),
    *steps({ pinned }) {
      yield* visit?.inSteps(pinned) ?? [];
      yield* end();
      return strings;
    },
  });
}

/** Selection sampling: every choice of `count` elements is as likely as the others. */
function distinct({ random }: CommandContext, size: number, count: number, add: TakePart): Sample {
  let [leftCount, wantedCount] = [size, count];
  const wantsNext = (): boolean => {
    const isWanted = random() * leftCount-- < wantedCount;
    wantedCount -= Number(isWanted);
    return isWanted;
  };
  return { wantsNext, add };
}

function withRepetition(
  context: CommandContext,
  size: number,
  count: number,
  strings: BulkStrings,
) {
  const { add, shape } = strings;
  const ranks = randomRanks(size, count, context);
  const kept = new ByteRun();
  /** For each rank that is drawn, where its element stands in `kept`; until then -1. */
  const places = new Int32Array(size);
  ranks.forEach((rank) => (places[rank] = -1));
  let rank = 0;
  const wantsNext = (): boolean => {
    const isWanted = places[rank] === -1;
    places[rank++] = kept.count;
    return isWanted;
  };
  const addCounted: TakePart = (bytes, start, end) => {
    context.work.keep(0, end - start);
    add(bytes, start, end);
  };
  const end = () =>
    forEachInSteps(ranks.length, (at) => {
      const place = places[ranks[at] as number] as number;
      kept.show(place, addCounted);
      if (shape !== "array") {
        kept.show(place + 1, addCounted);
      }
    });
  return { sample: { wantsNext, add: kept.add }, end };
}
