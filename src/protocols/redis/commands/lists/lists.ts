// List commands that work on the ends or by index: LPUSH, LPOP, LRANGE, LTRIM, LSET and the like.

import { ListElements } from "../../../../state/keyspace/index.ts";
import { ErrorReply, nullArray, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  mustBePositive,
  noSuchKey,
  optionOf,
  parseCount,
  syntaxError,
} from "../arguments/arguments.ts";
import { parseNumberedKeys, parsePopCount } from "../arguments/numbered-keys.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  countBehindKey,
  countOption,
  defineCommands,
} from "../command.ts";
import { numberedKeys } from "../key-specs.ts";
import { listingOf } from "../collections/listing.ts";
import { listedBy, replyOf } from "../long-reads.ts";

export function listOf({ database }: CommandContext, key: Uint8Array): ListElements {
  return new ListElements(database.collection(key, "list"));
}

/** Emits the event for removed elements, and "del" if they were the last. */
export function notifyRemoval(
  { notify }: CommandContext,
  event: string,
  key: Uint8Array,
  list: ListElements,
): void {
  notify("l", event, key);
  if (list.isEmpty) {
    notify("g", "del", key);
  }
}

function push(name: string, isLeft: boolean, needsKey: boolean): CommandDefinition {
  const execute = (context: CommandContext, [key, ...values]: Args): Reply => {
    const list = listOf(context, key as Uint8Array);
    if (needsKey && list.isEmpty) {
      return 0;
    }
    list.push(values, isLeft);
    context.notify("l", isLeft ? "lpush" : "rpush", key as Uint8Array);
    return list.size;
  };
  return {
    name,
    arity: -3,
    flags: ["write", "denyoom", "fast"],
    keys: "RW insert",
    ...(!needsKey && { addedCount: (args: Args) => args.length - 1 }),
    execute,
  };
}

/** Up to `limit` elements, the one at the very end first. */
export function popFrom(
  context: CommandContext,
  key: Uint8Array,
  limit: number,
  isLeft: boolean,
): Uint8Array[] {
  const list = listOf(context, key);
  const values = list.pop(limit, isLeft);
  if (values.length > 0) {
    notifyRemoval(context, isLeft ? "lpop" : "rpop", key, list);
  }
  return values;
}

function pop(name: string, isLeft: boolean): CommandDefinition {
  const execute = (context: CommandContext, args: Args): Reply => {
    const [key, limit] = args as [Uint8Array, Uint8Array?];
    if (args.length > 2) {
      throw new ErrorReply(`ERR wrong number of arguments for '${name}' command`);
    }
    if (limit === undefined) {
      return popFrom(context, key, 1, isLeft)[0] ?? null;
    }
    const count = parseCount(limit, mustBePositive);
    if (count < 0) {
      throw new ErrorReply(mustBePositive);
    }
    return listOf(context, key).isEmpty ? nullArray : popFrom(context, key, count, isLeft);
  };
  const keys = "RW access delete";
  return { name, arity: -2, flags: ["write", "fast"], keys, cost: countBehindKey, execute };
}

/** Redis' bounds, both inclusive and from the end if negative, as [from, to). */
function boundsOf([first, last]: Args, size: number): readonly [from: number, to: number] {
  const [from, to] = [parseCount(first as Uint8Array), parseCount(last as Uint8Array)];
  const start = Math.max(0, from < 0 ? size + from : from);
  const end = Math.min(size, (to < 0 ? size + to : to) + 1);
  return start < end ? [start, end] : [0, 0];
}

function lrange(context: CommandContext, [key, ...bounds]: Args): Reply {
  boundsOf(bounds, 0);
  const list = listOf(context, key as Uint8Array);
  const [from, to] = boundsOf(bounds, list.size);
  const listing = listingOf(context, "array");
  return replyOf(context, listedBy(list.visitOf(from, to - from, listing.add), listing));
}

function ltrim(context: CommandContext, [key, ...bounds]: Args): Reply {
  boundsOf(bounds, 0);
  const list = listOf(context, key as Uint8Array);
  if (!list.isEmpty) {
    list.keep(...boundsOf(bounds, list.size));
    notifyRemoval(context, "ltrim", key as Uint8Array, list);
  }
  context.database.discardIfEmpty(key as Uint8Array, list);
  return "OK";
}

function lindex(context: CommandContext, [key, index]: Args): Reply {
  const list = listOf(context, key as Uint8Array);
  const { size } = list;
  if (size === 0) {
    return null;
  }
  const at = parseCount(index as Uint8Array);
  const rank = at < 0 ? size + at : at;
  return rank < 0 ? null : (list.at(rank) ?? null);
}

function lset(context: CommandContext, args: Args): Reply {
  const [key, index, value] = args as [Uint8Array, Uint8Array, Uint8Array];
  const list = listOf(context, key);
  const { size } = list;
  if (size === 0) {
    throw new ErrorReply(noSuchKey);
  }
  const at = parseCount(index);
  const rank = at < 0 ? size + at : at;
  if (rank < 0 || rank >= size) {
    throw new ErrorReply("ERR index out of range");
  }
  list.setAt(rank, value);
  context.notify("l", "lset", key);
  return "OK";
}

export function isLeftEnd(arg: Uint8Array | undefined): boolean {
  const side = optionOf(arg);
  if (side !== "LEFT" && side !== "RIGHT") {
    throw new ErrorReply(syntaxError);
  }
  return side === "LEFT";
}

export function lmpop(context: CommandContext, args: Args): Reply {
  const { keys, rest } = parseNumberedKeys(args, 0, syntaxError);
  const isLeft = isLeftEnd(rest[0]);
  const limit = parsePopCount(rest.slice(1));
  const key = keys.find((name) => !listOf(context, name).isEmpty);
  return key === undefined ? nullArray : [key, popFrom(context, key, limit, isLeft)];
}

export const listCommands: readonly Command[] = defineCommands("list", [
  push("lpush", true, false),
  push("rpush", false, false),
  push("lpushx", true, true),
  push("rpushx", false, true),
  pop("lpop", true),
  pop("rpop", false),
  {
    name: "llen",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: (context, [key]) => listOf(context, key as Uint8Array).size,
  },
  { name: "lindex", arity: 3, flags: ["readonly"], execute: lindex },
  { name: "lrange", arity: 4, flags: ["readonly"], execute: lrange },
  { name: "lset", arity: 4, flags: ["write", "denyoom"], execute: lset },
  {
    name: "ltrim",
    arity: 4,
    flags: ["write"],
    keys: "RW delete",
    execute: ltrim,
  },
  {
    name: "lmpop",
    arity: -4,
    flags: ["write"],
    keys: [numberedKeys(1, "RW access delete")],
    cost: countOption,
    execute: lmpop,
  },
]);
