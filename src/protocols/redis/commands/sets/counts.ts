// SINTERCARD, SUNIONCARD and SDIFFCARD.

import type { Algebra, SetMembers } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { parseNumberedKeys } from "../arguments/numbered-keys.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { numberedKeys } from "../key-specs.ts";
import { combineSets, setsOf } from "./algebra.ts";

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

function countOf(
  context: CommandContext,
  sets: readonly SetMembers[],
  algebra: Algebra,
  limit: number,
): number {
  let count = 0;
  combineSets(context, sets, algebra, () => count++, limit);
  return Math.min(count, limit);
}

function sintercard(context: CommandContext, args: Args): Reply {
  const { keys, rest } = parseNumberedKeys(args, 0);
  const limit = parseLimit(rest);
  return countOf(context, setsOf(context, keys), "intersection", limit);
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
  return countOf(context, sets, "union", limit);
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
  return countOf(context, sets, "difference", limit);
}

const common = { arity: -3, flags: ["readonly"], keys: [numberedKeys(1, "RO access")] } as const;

export const setCountCommands: readonly Command[] = defineCommands("set", [
  { name: "sintercard", execute: sintercard, ...common },
  { name: "sunioncard", execute: sunioncard, ...common },
  { name: "sdiffcard", execute: sdiffcard, ...common },
]);
