// ZUNION, ZINTER, ZDIFF, their STORE forms, and ZINTERCARD. Members of a plain set have the score
// 1.

import { type Algebra, ScoredRun } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { parseDouble } from "../arguments/floats.ts";
import { memberListingOf } from "../collections/listing.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
} from "../command.ts";
import { keyAt, numberedKeys } from "../key-specs.ts";
import { scoredMembers, storeMembers } from "./access.ts";
import { combine, countShared, tableOf } from "./combinations.ts";
import { inPlaceOf, noteStored } from "./combined-in-place.ts";
import {
  type Aggregate,
  expectCombined,
  numberOr0,
  smallestFirst,
  type Source,
  sourceOf,
  type Sources,
  withWeights,
} from "./combined-sources.ts";

const notAWeight = "ERR weight value is not a float";
const negativeLimit = "ERR LIMIT can't be negative";

const aggregates: Readonly<Record<string, Aggregate>> = {
  SUM: (first, second) => numberOr0(first + second),
  // NaN changes neither.
  MIN: (first, second) => (second < first ? second : first),
  MAX: (first, second) => (second > first ? second : first),
};

/** The number of keys stands first, the keys follow. */
function parseSources(context: CommandContext, args: Args, command: string) {
  const count = parseCount(args[0] as Uint8Array);
  if (count < 1) {
    throw new ErrorReply(`ERR at least 1 input key is needed for '${command}' command`);
  }
  if (count > args.length - 1) {
    throw new ErrorReply(syntaxError);
  }
  const sources = args.slice(1, 1 + count).map((key) => sourceOf(context, key));
  return { sources, options: args.slice(1 + count) };
}

interface CombineOptions {
  readonly weights: readonly number[];
  readonly aggregate: Aggregate;
  readonly withScores: boolean;
}

/** Tells the sources whether their scores count. */
function parseOptions(
  options: Args,
  sources: readonly Source[],
  isWeighted: boolean,
  isStored: boolean,
): CombineOptions {
  const count = sources.length;
  let weights: number[] = [];
  let aggregate = aggregates["SUM"] as Aggregate;
  let isCount = false;
  let withScores = false;
  for (let at = 0; at < options.length; at++) {
    const option = optionOf(options[at]);
    if (isWeighted && option === "WEIGHTS" && at + count < options.length) {
      weights = options
        .slice(at + 1, at + 1 + count)
        .map((weight) => parseDouble(weight, notAWeight));
      at += count;
    } else if (isWeighted && option === "AGGREGATE") {
      const name = optionOf(options[++at]);
      isCount = name === "COUNT";
      const chosen = aggregates[isCount ? "SUM" : name];
      if (chosen === undefined) {
        throw new ErrorReply(syntaxError);
      }
      aggregate = chosen;
    } else if (!isStored && option === "WITHSCORES") {
      withScores = true;
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  for (const source of sources) {
    source.ignoresScores = isCount;
  }
  return { weights, aggregate, withScores };
}

/** Returns the size of the target; undefined if that must be made anew. */
function combineInPlace(
  context: CommandContext,
  algebra: Algebra,
  target: Uint8Array,
  sources: Sources,
  aggregate: Aggregate,
): number | undefined {
  const keys = sources.map(({ key }) => key);
  const inPlace = inPlaceOf(algebra, target, keys, sources);
  if (
    inPlace?.own.weight !== 1 ||
    inPlace.own.ignoresScores ||
    context.database.typeOf(target) !== "zset"
  ) {
    return undefined;
  }
  const set = scoredMembers(context.database, target);
  const { members } = tableOf(smallestFirst(inPlace.others), aggregate);
  if (algebra === "union") {
    // The largest source comes last in any union, so sums are rounded alike.
    set.merge(members, (score, before) =>
      before === undefined ? score : aggregate(score, before),
    );
  } else {
    set.merge(members, () => undefined);
  }
  return set.size;
}

function zintercard(context: CommandContext, args: Args): Reply {
  const { sources, options } = parseSources(context, args, "zintercard");
  let limit = 0;
  for (let at = 0; at < options.length; at += 2) {
    const value = options[at + 1];
    if (optionOf(options[at]) !== "LIMIT" || value === undefined) {
      throw new ErrorReply(syntaxError);
    }
    limit = parseCount(value, negativeLimit);
    if (limit < 0) {
      throw new ErrorReply(negativeLimit);
    }
  }
  return countShared(context.work, withWeights(sources), limit);
}

function commandsOf(name: string, algebra: Algebra): CommandDefinition[] {
  const parse = (context: CommandContext, args: Args, command: string) => {
    const { sources, options } = parseSources(context, args, command);
    const isStored = command !== name;
    const parsed = parseOptions(options, sources, algebra !== "difference", isStored);
    return { sources: withWeights(sources, parsed.weights), ...parsed };
  };
  const store = `${name}store`;
  return [
    {
      name,
      arity: -3,
      flags: ["readonly"],
      keys: [numberedKeys(1, "RO access")],
      execute(context, args) {
        const { sources, aggregate, withScores } = parse(context, args, name);
        if (algebra === "union") {
          expectCombined(context, algebra, sources, 0);
        }
        const { listing, take } = memberListingOf(context, withScores);
        combine(context.work, sources, algebra, aggregate).showSorted(take);
        return listing.reply;
      },
    },
    {
      name: store,
      arity: -4,
      flags: ["write", "denyoom"],
      keys: [keyAt(1, "OW update"), numberedKeys(2, "RO access")],
      execute(context, [target, ...args]) {
        const { sources, aggregate } = parse(context, args, store);
        const size = combineInPlace(context, algebra, target as Uint8Array, sources, aggregate);
        if (size !== undefined) {
          noteStored(context, "z", store, target as Uint8Array);
          return size;
        }
        expectCombined(context, algebra, sources, 2);
        const members = new ScoredRun();
        combine(context.work, sources, algebra, aggregate).showSorted(members.add);
        return storeMembers(context, target as Uint8Array, members, store);
      },
    },
  ];
}

export const combiningCommands: readonly Command[] = defineCommands("sortedset", [
  ...commandsOf("zunion", "union"),
  ...commandsOf("zinter", "intersection"),
  ...commandsOf("zdiff", "difference"),
  {
    name: "zintercard",
    arity: -3,
    flags: ["readonly"],
    keys: [numberedKeys(1, "RO access")],
    execute: zintercard,
  },
]);
