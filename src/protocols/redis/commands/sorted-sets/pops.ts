// ZPOPMIN, ZPOPMAX, ZMPOP and ZRANDMEMBER.

import { allScores, type ScoredMember } from "../../../../state/keyspace/index.ts";
import { DoubleReply, ErrorReply, nullArray, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  mustBePositive,
  optionOf,
  parseCount,
  syntaxError,
} from "../arguments/arguments.ts";
import { parseNumberedKeys, parsePopCount } from "../arguments/numbered-keys.ts";
import { parseRandomCount, randomRanks } from "../collections/sampling.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  countBehindKey,
  countOption,
  defineCommands,
} from "../command.ts";
import { numberedKeys } from "../key-specs.ts";
import { membersReply, notifyRemoval, scoredMembers, withScoresOf } from "./access.ts";

/** Removes the `count` first members, or the last ones beginning with the very last. */
export function popMembers(
  context: CommandContext,
  key: Uint8Array,
  count: number,
  isMax: boolean,
): ScoredMember[] {
  const members = scoredMembers(context.database, key);
  members.expectPops(count);
  const popped = members.list(allScores, 0, count, isMax);
  if (popped.length === 0) {
    return popped;
  }
  if (popped.length === members.size) {
    context.database.deleteEmptied(key);
  } else {
    popped.forEach((member) => members.delete(member));
  }
  notifyRemoval(context, key, isMax ? "zpopmax" : "zpopmin");
  return popped;
}

function popCommand(name: string, isMax: boolean): CommandDefinition {
  return {
    name,
    arity: -2,
    flags: ["write", "fast"],
    keys: "RW access delete",
    cost: countBehindKey,
    execute(context, args) {
      const [key, limit] = args as [Uint8Array, Uint8Array?];
      if (args.length > 2) {
        throw new ErrorReply(syntaxError);
      }
      const count = limit === undefined ? 1 : parseCount(limit, mustBePositive);
      if (count < 0) {
        throw new ErrorReply(mustBePositive);
      }
      const popped = popMembers(context, key, count, isMax);
      return limit === undefined ? withScoresOf(popped) : membersReply(popped, true);
    },
  };
}

export function isMaxEnd(arg: Uint8Array | undefined): boolean {
  const end = optionOf(arg);
  if (end !== "MIN" && end !== "MAX") {
    throw new ErrorReply(syntaxError);
  }
  return end === "MAX";
}

export function zmpop(context: CommandContext, args: Args): Reply {
  const { keys, rest } = parseNumberedKeys(args, 0, syntaxError);
  const isMax = isMaxEnd(rest[0]);
  const count = parsePopCount(rest.slice(1));
  const key = keys.find((name) => scoredMembers(context.database, name).size > 0);
  if (key === undefined) {
    return nullArray;
  }
  const popped = popMembers(context, key, count, isMax);
  return [key, popped.map(({ member, score }) => [member, new DoubleReply(score)])];
}

function zrandmember(context: CommandContext, args: Args): Reply {
  const [key, limit] = args as [Uint8Array, Uint8Array?];
  const withScores = args.length === 3 && optionOf(args[2]) === "WITHSCORES";
  const count = limit === undefined ? 1 : parseRandomCount(limit);
  if (args.length > 2 && !withScores) {
    throw new ErrorReply(syntaxError);
  }
  const members = scoredMembers(context.database, key);
  const { size } = members;
  if (size === 0) {
    return limit === undefined ? null : [];
  }
  // From the last to the first, as Redis answers when all are asked for.
  const chosen =
    count >= size
      ? members.list(allScores, 0, size, true)
      : randomRanks(size, count, context).map((rank) => members.at(rank));
  return limit === undefined
    ? (chosen[0] as ScoredMember).member
    : membersReply(chosen, withScores);
}

export const sampleCommands: readonly Command[] = defineCommands("sortedset", [
  popCommand("zpopmin", false),
  popCommand("zpopmax", true),
  {
    name: "zmpop",
    arity: -4,
    flags: ["write"],
    keys: [numberedKeys(1, "RW access delete")],
    cost: countOption,
    execute: zmpop,
  },
  {
    name: "zrandmember",
    arity: -2,
    flags: ["readonly"],
    tips: ["nondeterministic_output"],
    execute: zrandmember,
  },
]);
