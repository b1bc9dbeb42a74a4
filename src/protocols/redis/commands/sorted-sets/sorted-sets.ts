// Sorted set commands on single members: ZADD, ZINCRBY, ZREM, ZSCORE, ZRANK; and ZCARD and ZSCAN.

import { utf8 } from "../../../../base/index.ts";
import {
  allScores,
  type ScoredMember,
  type ScoredMembers,
} from "../../../../state/keyspace/index.ts";
import { doubleBytes } from "../../resp/doubles.ts";
import { DoubleReply, ErrorReply, interleave, nullArray, type Reply } from "../../resp/reply.ts";
import { type Args, mayBeOption, optionOf, syntaxError } from "../arguments/arguments.ts";
import { parseDouble } from "../arguments/floats.ts";
import {
  emptyScan,
  parseCursor,
  parseScanOptions,
  scannedWhole,
  takeFlag,
} from "../collections/scan.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { nameOf, notifyRemoval, scoredMembers } from "./access.ts";

const notANumber = "ERR resulting score is not a number (NaN)";
export const bothExist = "ERR XX and NX options at the same time are not compatible";
const bothCompare = "ERR GT, LT, and/or NX options at the same time are not compatible";
const oneIncrement = "ERR INCR option supports a single increment-element pair";

function scoreReply(score: number | undefined): Reply {
  return score === undefined ? null : new DoubleReply(score);
}

const addOptions = ["NX", "XX", "GT", "LT", "CH", "INCR"] as const;
type AddOption = (typeof addOptions)[number];
export type AddOptions = ReadonlySet<AddOption>;

function checkOptions(options: AddOptions, count: number): void {
  if (options.has("NX") && options.has("XX")) {
    throw new ErrorReply(bothExist);
  }
  if (["NX", "GT", "LT"].filter((name) => options.has(name as AddOption)).length > 1) {
    throw new ErrorReply(bothCompare);
  }
  if (options.has("INCR") && count > 1) {
    throw new ErrorReply(oneIncrement);
  }
}

function parseAdditions(args: Args): { options: AddOptions; additions: ScoredMember[] } {
  const options = new Set<AddOption>();
  let at = 1;
  for (; mayBeOption(args[at]); at++) {
    const word = optionOf(args[at]);
    const option = addOptions.find((name) => name === word);
    if (option === undefined) {
      break;
    }
    options.add(option);
  }
  const count = (args.length - at) / 2;
  if (count === 0 || !Number.isInteger(count)) {
    throw new ErrorReply(syntaxError);
  }
  if (options.size > 0) {
    checkOptions(options, count);
  }
  const additions: ScoredMember[] = [];
  for (; at < args.length; at += 2) {
    const score = parseDouble(args[at] as Uint8Array);
    additions.push({ score, member: args[at + 1] as Uint8Array });
  }
  return { options, additions };
}

/** The score that a member gets, or undefined if it stays as it is. */
function nextScore(
  old: number | undefined,
  score: number,
  options: AddOptions,
): number | undefined {
  if (old === undefined) {
    return options.has("XX") ? undefined : score;
  }
  const isRefused =
    options.has("NX") || (options.has("GT") && score <= old) || (options.has("LT") && score >= old);
  return isRefused ? undefined : score;
}

/** Writes it if it differs; returns what happened. */
export function place(
  members: ScoredMembers,
  member: Uint8Array,
  old: number | undefined,
  score: number | undefined,
): "added" | "changed" | "same" {
  if (score === undefined || score === old) {
    return "same";
  }
  if (old === undefined) {
    members.add(member, score);
    return "added";
  }
  members.move(member, old, score);
  return "changed";
}

function increase(
  context: CommandContext,
  key: Uint8Array,
  { member, score: delta }: ScoredMember,
  options: AddOptions,
): Reply {
  const members = scoredMembers(context.database, key);
  const old = members.scoreOf(member);
  const sum = (old ?? 0) + delta;
  if (Number.isNaN(sum)) {
    throw new ErrorReply(notANumber);
  }
  const score = nextScore(old, sum, options);
  if (place(members, member, old, score) !== "same") {
    context.notify("z", "zincr", key);
  }
  return scoreReply(score);
}

function zadd(context: CommandContext, args: Args): Reply {
  const [key] = args as [Uint8Array];
  const { options, additions } = parseAdditions(args);
  return options.has("INCR")
    ? increase(context, key, additions[0] as ScoredMember, options)
    : addMembers(context, key, additions, options);
}

/** Returns how many are new; with CH those with another score count too. */
export function addMembers(
  context: CommandContext,
  key: Uint8Array,
  additions: readonly ScoredMember[],
  options: AddOptions,
): number {
  const members = scoredMembers(context.database, key);
  let [added, changed] = [0, 0];
  for (const { member, score } of additions) {
    const old = members.scoreOf(member);
    const result = place(members, member, old, nextScore(old, score, options));
    added += result === "added" ? 1 : 0;
    changed += result === "changed" ? 1 : 0;
  }
  if (added + changed > 0) {
    context.notify("z", "zadd", key);
  }
  return options.has("CH") ? added + changed : added;
}

function zincrby(context: CommandContext, args: Args): Reply {
  const [key, delta, member] = args as [Uint8Array, Uint8Array, Uint8Array];
  return increase(context, key, { member, score: parseDouble(delta) }, new Set());
}

function zrem(context: CommandContext, [key, ...names]: Args): Reply {
  const members = scoredMembers(context.database, key as Uint8Array);
  let removed = 0;
  for (const member of names) {
    const score = members.scoreOf(member);
    if (score !== undefined) {
      members.delete({ member, score });
      removed++;
    }
  }
  context.database.discardIfEmpty(key as Uint8Array, members);
  if (removed > 0) {
    notifyRemoval(context, key as Uint8Array, "zrem");
  }
  return removed;
}

/** With WITHSCORE, of Redis 7.2, the rank and the score. */
function rank(isReverse: boolean) {
  return ({ database }: CommandContext, args: Args): Reply => {
    const [key, member] = args as [Uint8Array, Uint8Array];
    const withScore = args.length === 3 && optionOf(args[2]) === "WITHSCORE";
    if (args.length > 2 && !withScore) {
      throw new ErrorReply(syntaxError);
    }
    const members = scoredMembers(database, key);
    const score = members.scoreOf(member);
    if (score === undefined) {
      return withScore ? nullArray : null;
    }
    const before = members.rankOf({ member, score });
    const place = isReverse ? members.size - 1 - before : before;
    return withScore ? [place, new DoubleReply(score)] : place;
  };
}

function zscan({ database, work }: CommandContext, args: Args): Reply {
  const [key, position, ...rest] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const cursor = parseCursor(position);
  const set = scoredMembers(database, key);
  const { size } = set;
  if (size === 0) {
    return emptyScan;
  }
  const { options, hasFlag: isNamesOnly } = takeFlag(rest, "NOSCORES");
  const { limit, matches } = parseScanOptions(options, work);
  const { cursor: next, members } =
    cursor === 0n && size <= scannedWhole
      ? { cursor: 0, members: set.list(allScores, 0, size, false) }
      : set.scan(Number(cursor), limit);
  const found = members.filter(({ member }) => matches(member));
  return [
    utf8(String(next)),
    isNamesOnly ? found.map(nameOf) : interleave(found, nameOf, ({ score }) => doubleBytes(score)),
  ];
}

export const sortedSetCommands: readonly Command[] = defineCommands("sortedset", [
  {
    name: "zadd",
    arity: -4,
    flags: ["write", "denyoom", "fast"],
    addedCount: (args) => Math.floor((args.length - 1) / 2),
    execute: zadd,
  },
  {
    name: "zincrby",
    arity: 4,
    flags: ["write", "denyoom", "fast"],
    keys: "RW access update",
    addedCount: () => 1,
    execute: zincrby,
  },
  { name: "zrem", arity: -3, flags: ["write", "fast"], keys: "RW delete", execute: zrem },
  {
    name: "zcard",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: ({ database }, [key]) => scoredMembers(database, key as Uint8Array).size,
  },
  {
    name: "zscore",
    arity: 3,
    flags: ["readonly", "fast"],
    execute: ({ database }, [key, member]) =>
      scoreReply(scoredMembers(database, key as Uint8Array).scoreOf(member as Uint8Array)),
  },
  {
    name: "zmscore",
    arity: -3,
    flags: ["readonly", "fast"],
    execute: ({ database }, [key, ...names]) => {
      const members = scoredMembers(database, key as Uint8Array);
      return names.map((member) => scoreReply(members.scoreOf(member)));
    },
  },
  { name: "zrank", arity: -3, flags: ["readonly", "fast"], execute: rank(false) },
  { name: "zrevrank", arity: -3, flags: ["readonly", "fast"], execute: rank(true) },
  {
    name: "zscan",
    arity: -3,
    flags: ["readonly"],
    tips: ["nondeterministic_output"],
    execute: zscan,
  },
]);
