// SINTERCARD, SUNIONCARD and SDIFFCARD.

import { SetMembers, unionOf } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { parseNumberedKeys } from "../arguments/numbered-keys.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { numberedKeys } from "../key-specs.ts";
import { countLarge } from "../sorted-sets/combined-chunked.ts";
import { Source, withWeights } from "../sorted-sets/combined-sources.ts";
import { type FoundMembers, intersection, readLarge, setsOf } from "./algebra.ts";

const negativeLimit = "ERR LIMIT can't be negative";

/** Infinity for none. `ignored` is an option without a value. */
function parseLimit(options: Args, ignored?: string): number {
  let limit = 0;
  for (let at = 0; at < options.length; at++) {
    const [option, value] = [optionOf(options[at]), options[at + 1]];
    if (option === "LIMIT" && value !== undefined) {
      limit = parseCount(value, negativeLimit);
      if (limit < 0) {
        throw new ErrorReply(negativeLimit);
      }
      at++;
    } else if (option !== ignored) {
      throw new ErrorReply(syntaxError);
    }
  }
  return limit === 0 ? Number.POSITIVE_INFINITY : limit;
}

class CountedMembers implements FoundMembers {
  readonly #limit: number;
  #count = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  readonly add = (): void => {
    this.#count++;
  };

  *replyAfter<Pause>(showing: Iterable<Pause>): Generator<Pause, Reply, undefined> {
    for (const pause of showing) {
      if (this.#count >= this.#limit) {
        break;
      }
      yield pause;
    }
    return Math.min(this.#count, this.#limit);
  }
}

function sintercard(context: CommandContext, args: Args): Reply {
  const { keys, rest } = parseNumberedKeys(args, 0);
  const limit = parseLimit(rest);
  const collections = keys.map((key) => context.database.collection(key, "set"));
  const sets = collections.map((collection) => new SetMembers(collection));
  const long =
    context.deferring !== undefined && sets.every((set) => set.isVisitable)
      ? countLarge(
          context,
          withWeights(
            collections.map((each, at) => new Source(keys[at] as Uint8Array, each, "set")),
          ),
          Number.isFinite(limit) ? limit : 0,
        )
      : undefined;
  return long === undefined ? intersection(sets, limit).length : long;
}

function sunioncard(context: CommandContext, args: Args): Reply {
  const { keys, rest } = parseNumberedKeys(args, 0);
  // An estimate would have to read as much as the exact count does.
  const limit = parseLimit(rest, "APPROX");
  const sets = setsOf(context, keys);
  const sizes = sets.map(({ size }) => size).filter((size) => size > 0);
  const largest = sizes.reduce((one, other) => Math.max(one, other), 0);
  if (largest >= limit || sizes.length < 2) {
    return Math.min(largest, limit);
  }
  const long = readLarge(context, keys, sets, "union", () => new CountedMembers(limit));
  return long === undefined ? Math.min(unionOf(sets).length, limit) : long;
}

/** Up to `limit`. Undefined if the first `lookedAtMax` members of `first` do not tell. */
function countApart(
  first: SetMembers,
  others: readonly SetMembers[],
  limit: number,
  lookedAtMax: number,
): number | undefined {
  let [count, lookedAt] = [0, 0];
  for (const member of first.walk()) {
    if (lookedAtMax - lookedAt++ < limit - count) {
      return undefined;
    }
    if (!others.some((set) => set.has(member)) && ++count === limit) {
      break;
    }
  }
  return count;
}

function sdiffcard(context: CommandContext, args: Args): Reply {
  const { keys, rest } = parseNumberedKeys(args, 0);
  const limit = parseLimit(rest);
  const sets = setsOf(context, keys);
  const [first, ...others] = sets as [SetMembers, ...SetMembers[]];
  const othersSize = others.reduce((sum, { size }) => sum + size, 0);
  const countMin = first.size - othersSize;
  if (countMin >= limit || othersSize === 0) {
    return Math.min(countMin, limit);
  }
  // A limit is mostly there to end soon.
  const atOnceMax = context.deferring?.elementsAtOnceMax ?? Number.POSITIVE_INFINITY;
  const soon = countApart(first, others, limit, atOnceMax);
  if (soon !== undefined) {
    return soon;
  }
  const long = readLarge(context, keys, sets, "difference", () => new CountedMembers(limit));
  return long === undefined
    ? (countApart(first, others, limit, Number.POSITIVE_INFINITY) as number)
    : long;
}

const common = { arity: -3, flags: ["readonly"], keys: [numberedKeys(1, "RO access")] } as const;

export const setCountCommands: readonly Command[] = defineCommands("set", [
  { name: "sintercard", execute: sintercard, ...common },
  { name: "sunioncard", execute: sunioncard, ...common },
  { name: "sdiffcard", execute: sdiffcard, ...common },
]);
