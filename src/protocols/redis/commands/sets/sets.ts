// Set commands on one key, and SMOVE.

import { equalBytes, utf8 } from "../../../../base/index.ts";
import { SetMembers } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply, SetReply } from "../../resp/reply.ts";
import { type Args, mustBePositive, parseCount, syntaxError } from "../arguments/arguments.ts";
import { parseRandomCount, randomRank, randomRanks } from "../collections/sampling.ts";
import { emptyScan, parseCursor, parseScanOptions, scannedWhole } from "../collections/scan.ts";
import { type Command, type CommandContext, countBehindKey, defineCommands } from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { listedBy, replyOf } from "../long-reads.ts";
import { inListedOrder, integersOf, ListedMembers } from "./integer-sets.ts";

function setOf({ database }: CommandContext, key: Uint8Array | undefined): SetMembers {
  return new SetMembers(database.collection(key as Uint8Array, "set"));
}

/** Emits the event for removed members, and "del" if they were the last. */
function notifyRemoval(
  { notify }: CommandContext,
  event: string,
  key: Uint8Array,
  set: SetMembers,
): void {
  notify("s", event, key);
  if (set.isEmpty) {
    notify("g", "del", key);
  }
}

function sadd(context: CommandContext, [key, ...members]: Args): Reply {
  const set = setOf(context, key);
  const added = members.filter((member) => set.add(member)).length;
  if (added > 0) {
    context.notify("s", "sadd", key as Uint8Array);
  }
  return added;
}

function srem(context: CommandContext, [key, ...members]: Args): Reply {
  const set = setOf(context, key);
  const removed = members.filter((member) => set.delete(member)).length;
  if (removed > 0) {
    notifyRemoval(context, "srem", key as Uint8Array, set);
  }
  return removed;
}

function smove(context: CommandContext, [from, to, member]: Args): Reply {
  const [source, target] = [from as Uint8Array, to as Uint8Array];
  const moved = member as Uint8Array;
  if (!context.database.has(source)) {
    return 0;
  }
  const sourceSet = setOf(context, source);
  const targetSet = setOf(context, target);
  if (!sourceSet.has(moved)) {
    return 0;
  }
  if (!equalBytes(source, target)) {
    sourceSet.delete(moved);
    notifyRemoval(context, "srem", source, sourceSet);
    if (targetSet.add(moved)) {
      context.notify("s", "sadd", target);
    }
  }
  return 1;
}

function spop(context: CommandContext, args: Args): Reply {
  const [key, limit] = args as [Uint8Array, Uint8Array?];
  if (args.length > 2) {
    throw new ErrorReply(syntaxError);
  }
  const count = limit === undefined ? 1 : parseCount(limit, mustBePositive);
  if (count < 0) {
    throw new ErrorReply(mustBePositive);
  }
  const popped = popFrom(context, setOf(context, key), count);
  if (popped.length > 0) {
    notifyRemoval(context, "spop", key, setOf(context, key));
  }
  return limit === undefined ? (popped[0] ?? null) : new SetReply(popped);
}

function popFrom(context: CommandContext, set: SetMembers, count: number): Uint8Array[] {
  const { size } = set;
  if (count >= size) {
    const all = inListedOrder(context, set.all());
    if (size > 0) {
      set.clear();
    }
    return all;
  }
  set.expectPops(count);
  return Array.from({ length: count }, (_, taken) => {
    const member = set.at(randomRank(size - taken, context.random));
    set.delete(member);
    return member;
  });
}

function srandmember(context: CommandContext, args: Args): Reply {
  const [key, limit] = args as [Uint8Array, Uint8Array?];
  if (args.length > 2) {
    throw new ErrorReply(syntaxError);
  }
  const count = limit === undefined ? 1 : parseRandomCount(limit);
  const set = setOf(context, key);
  const { size } = set;
  if (size === 0) {
    return limit === undefined ? null : [];
  }
  const members =
    count >= size
      ? inListedOrder(context, set.all())
      : randomRanks(size, count, context).map((rank) => set.at(rank));
  return limit === undefined ? (members[0] as Uint8Array) : members;
}

function sscan(context: CommandContext, args: Args): Reply {
  const { database, work } = context;
  const [key, position, ...rest] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const cursor = parseCursor(position);
  const set = new SetMembers(database.collection(key, "set"));
  if (!database.has(key)) {
    return emptyScan;
  }
  const { limit, matches } = parseScanOptions(rest, work);
  const integers = cursor === 0n ? integersOf(context, set) : undefined;
  if (integers !== undefined) {
    return [utf8("0"), integers.filter(matches)];
  }
  // One more than there are, so that the end is seen.
  const atOnce = set.size <= scannedWhole ? scannedWhole + 1 : limit;
  const { cursor: next, members } = set.scan(Number(cursor), atOnce);
  return [utf8(String(next)), members.filter(matches)];
}

export const setCommands: readonly Command[] = defineCommands("set", [
  {
    name: "sadd",
    arity: -3,
    flags: ["write", "denyoom", "fast"],
    keys: "RW insert",
    execute: sadd,
  },
  { name: "srem", arity: -3, flags: ["write", "fast"], keys: "RW delete", execute: srem },
  {
    name: "scard",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: (context, [key]) => setOf(context, key).size,
  },
  {
    name: "sismember",
    arity: 3,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: (context, [key, member]) => (setOf(context, key).has(member as Uint8Array) ? 1 : 0),
  },
  {
    name: "smismember",
    arity: -3,
    flags: ["readonly", "fast"],
    execute: (context, [key, ...members]) => {
      const set = setOf(context, key);
      return members.map((member) => (set.has(member) ? 1 : 0));
    },
  },
  {
    name: "smembers",
    arity: 2,
    flags: ["readonly"],
    tips: ["nondeterministic_output_order"],
    execute(context, [key]) {
      const members = new ListedMembers(context);
      return replyOf(context, listedBy(setOf(context, key).visitOf(members.add), members));
    },
  },
  {
    name: "smove",
    arity: 4,
    flags: ["write", "fast"],
    keys: [keyAt(1, "RW access delete"), keyAt(2, "RW insert")],
    execute: smove,
  },
  {
    name: "spop",
    arity: -2,
    flags: ["write", "fast"],
    keys: "RW access delete",
    tips: ["nondeterministic_output"],
    cost: countBehindKey,
    execute: spop,
  },
  {
    name: "srandmember",
    arity: -2,
    flags: ["readonly"],
    tips: ["nondeterministic_output"],
    execute: srandmember,
  },
  {
    name: "sscan",
    arity: -3,
    flags: ["readonly"],
    tips: ["nondeterministic_output"],
    execute: sscan,
  },
]);
