// ZMOVE and ZMOVEMEMBER: moves of members between sorted sets, with their scores.

import { equalBytes } from "../../../../base/index.ts";
import {
  allScores,
  type ScoredMember,
  type ScoredMembers,
  type ScoreRange,
} from "../../../../state/keyspace/index.ts";
import { DoubleReply, ErrorReply, nullArray, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, syntaxError } from "../arguments/arguments.ts";
import { parsePopCount, parsePositiveCount } from "../arguments/numbered-keys.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  countOption,
  defineCommands,
} from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { notifyRemoval, scoredMembers } from "./access.ts";
import { parseScoreRange } from "./ranges.ts";
import { isMaxEnd } from "./pops.ts";
import { bothExist, place } from "./sorted-sets.ts";

/** Removes members from the source, and returns them. */
type Take = (source: ScoredMembers, target: ScoredMembers) => readonly ScoredMember[];

/** `event` is that of the source. */
function move(context: CommandContext, keys: Args, event: string, take: Take): Reply {
  const { database, notify } = context;
  const [sourceKey, targetKey] = keys as [Uint8Array, Uint8Array];
  const source = scoredMembers(database, sourceKey);
  if (!database.has(sourceKey) || equalBytes(sourceKey, targetKey)) {
    return nullArray;
  }
  const target = scoredMembers(database, targetKey);
  const moved = take(source, target);
  if (moved.length === 0) {
    return nullArray;
  }
  let isChanged = false;
  for (const { member, score } of moved) {
    isChanged = place(target, member, target.scoreOf(member), score) !== "same" || isChanged;
  }
  notifyRemoval(context, sourceKey, event);
  if (isChanged) {
    notify("z", "zadd", targetKey);
  }
  return moved.map(({ member, score }) => [member, new DoubleReply(score)]);
}

/** The first members of a range, or the last ones beginning with the very last. */
function takeRange(range: ScoreRange, limit: number, isReverse: boolean): Take {
  return (source, target) => {
    source.expectMove(range, limit, target);
    const members = source.list(range, 0, limit, isReverse);
    source.deleteListed(members);
    return members;
  };
}

/** `options` are COUNT and a number, or nothing. `keys` begin with source and target. */
export function moveFromEnd(
  context: CommandContext,
  keys: Args,
  isMax: boolean,
  options: Args,
): Reply {
  const take = takeRange(allScores, parseMoveCount(options), isMax);
  return move(context, keys, isMax ? "zpopmax" : "zpopmin", take);
}

/** Unlike a pop, Redis tells of a word too many before it looks at the count. Throws ErrorReply. */
export function parseMoveCount(options: Args): number {
  if (options.length > 2) {
    throw new ErrorReply(syntaxError);
  }
  return parsePopCount(options);
}

function zmove(context: CommandContext, args: Args): Reply {
  const [, , selection, min, max, ...options] = args;
  if (optionOf(selection) !== "BYSCORE") {
    return moveFromEnd(context, args, isMaxEnd(selection), args.slice(3));
  }
  if (min === undefined || max === undefined) {
    throw new ErrorReply("ERR wrong number of arguments for 'zmove' command");
  }
  const range = parseScoreRange(min, max);
  const limit = options.length === 0 ? Number.MAX_SAFE_INTEGER : parseMoveCount(options);
  return move(context, args, "zrem", takeRange(range, limit, false));
}

interface NamedMembers {
  readonly names: Args;
  /** Whether the target must have a member, or must not; undefined where both will do. */
  readonly mustBeInTarget: boolean | undefined;
}

function parseNamedMembers(options: Args): NamedMembers {
  const conditions = new Set<string>();
  let names: Args | undefined;
  for (let at = 0; at < options.length; at++) {
    const option = optionOf(options[at]);
    const value = options[at + 1];
    if ((option === "NX" || option === "XX") && !conditions.has(option)) {
      conditions.add(option);
    } else if (option === "MEMBERS" && names === undefined && value !== undefined) {
      const count = parsePositiveCount(value, "ERR Number of members must be a positive integer");
      names = options.slice(at + 2, at + 2 + count);
      if (names.length < count) {
        throw new ErrorReply("ERR The `num-members` parameter must match the number of arguments");
      }
      at += 1 + count;
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  if (names === undefined) {
    throw new ErrorReply("ERR Mandatory argument MEMBERS is missing");
  }
  if (conditions.size > 1) {
    throw new ErrorReply(bothExist);
  }
  return { names, mustBeInTarget: conditions.size === 0 ? undefined : conditions.has("XX") };
}

function zmovemember(context: CommandContext, args: Args): Reply {
  const { names, mustBeInTarget } = parseNamedMembers(args.slice(2));
  return move(context, args, "zrem", (source, target) => {
    const taken: ScoredMember[] = [];
    for (const member of names) {
      const score = source.scoreOf(member);
      if (
        score !== undefined &&
        (mustBeInTarget === undefined || mustBeInTarget === (target.scoreOf(member) !== undefined))
      ) {
        source.delete({ member, score });
        taken.push({ member, score });
      }
    }
    return taken;
  });
}

/** What all moves between sorted sets have in common. */
export const memberMove: Pick<CommandDefinition, "flags" | "keys" | "addedCount"> = {
  flags: ["write", "denyoom"],
  keys: [keyAt(1, "RW access delete"), keyAt(2, "RW update")],
  addedCount: () => 1,
};

export const sortedSetMoveCommands: readonly Command[] = defineCommands("sortedset", [
  { name: "zmove", arity: -4, ...memberMove, cost: countOption, execute: zmove },
  { name: "zmovemember", arity: -6, ...memberMove, execute: zmovemember },
]);
