// Generic commands on keys and databases: DEL, EXISTS, TYPE, RENAME, COPY, MOVE, FLUSHDB, SWAPDB.

import { emptyBytes, equalBytes } from "../../../../base/index.ts";
import { databasesMax } from "../../../../state/keyspace/index.ts";
import type { KeyRange } from "../../../../state/mvcc/contract.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  integerOf,
  noSuchKey,
  optionOf,
  parseCount,
  syntaxError,
} from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands, deletionBy } from "../command.ts";
import { keyAt, keysAt } from "../key-specs.ts";
import { rangeOfKey } from "../permissions/roles.ts";

const sameObjects = "ERR source and destination objects are the same";
const noSuchDatabase = "ERR DB index is out of range";

function del({ database, notify }: CommandContext, args: Args): Reply {
  let deleted = 0;
  for (const key of args) {
    if (database.delete(key)) {
      notify("g", "del", key);
      deleted++;
    }
  }
  return deleted;
}

function exists({ database }: CommandContext, args: Args): Reply {
  return args.reduce((count, key) => count + (database.typeAlone(key) === undefined ? 0 : 1), 0);
}

/** Returns whether the key now has its new name. */
function renameTo(context: CommandContext, args: Args, mayReplace: boolean): boolean {
  const [from, to] = args as [Uint8Array, Uint8Array];
  const { database, notify } = context;
  if (!database.has(from)) {
    throw new ErrorReply(noSuchKey);
  }
  if (equalBytes(from, to)) {
    return mayReplace;
  }
  if (!mayReplace && database.has(to)) {
    return false;
  }
  database.rename(from, to);
  notify("g", "rename_from", from);
  notify("g", "rename_to", to);
  return true;
}

export function databaseIndexOf(arg: Uint8Array, fault?: string): number {
  const index = parseCount(arg, fault);
  if (index < 0 || index >= databasesMax) {
    throw new ErrorReply(noSuchDatabase);
  }
  return index;
}

function move(context: CommandContext, args: Args): Reply {
  const [key, to] = args as [Uint8Array, Uint8Array];
  const { database, databaseIndex, notify } = context;
  const targetIndex = databaseIndexOf(to);
  if (targetIndex === databaseIndex) {
    throw new ErrorReply(sameObjects);
  }
  const target = context.keySpace.database(targetIndex);
  if (!database.has(key) || target.has(key)) {
    return 0;
  }
  database.move(key, target, key);
  notify("g", "move_from", key);
  notify("g", "move_to", key, targetIndex);
  return 1;
}

function copy(context: CommandContext, args: Args): Reply {
  const [from, to] = args as [Uint8Array, Uint8Array];
  const { database, databaseIndex } = context;
  let targetIndex = databaseIndex;
  let mayReplace = false;
  for (let at = 2; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "REPLACE") {
      mayReplace = true;
    } else if (option === "DB" && at + 1 < args.length) {
      targetIndex = databaseIndexOf(args[++at] as Uint8Array);
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  if (targetIndex === databaseIndex && equalBytes(from, to)) {
    throw new ErrorReply(sameObjects);
  }
  const target = context.keySpace.database(targetIndex);
  if (!database.has(from) || (!mayReplace && target.has(to))) {
    return 0;
  }
  database.copy(from, target, to);
  context.notify("g", "copy_to", to, targetIndex);
  return 1;
}

/** A key in the database that an argument names; nothing if the command fails for that argument. */
export function rangeIn(database: Uint8Array | undefined, key: Uint8Array): KeyRange[] {
  const index = Number(integerOf(database ?? emptyBytes) ?? -1);
  return index < 0 || index >= databasesMax ? [] : [rangeOfKey(index, key)];
}

function rangesOfMove(databaseIndex: number, [key = emptyBytes, target]: Args): KeyRange[] {
  return [rangeOfKey(databaseIndex, key), ...rangeIn(target, key)];
}

function rangesOfCopy(
  databaseIndex: number,
  [from = emptyBytes, to = emptyBytes, ...options]: Args,
): KeyRange[] {
  const at = options.findLastIndex((option) => optionOf(option) === "DB");
  const target = at < 0 ? [rangeOfKey(databaseIndex, to)] : rangeIn(options[at + 1], to);
  return [rangeOfKey(databaseIndex, from), ...target];
}

/** How much is deleted does not matter for the time it takes: ASYNC and SYNC are the same. */
function checkFlushOption(args: Args): void {
  const option = optionOf(args[0]);
  if (args.length > 1 || (args.length === 1 && option !== "ASYNC" && option !== "SYNC")) {
    throw new ErrorReply(syntaxError);
  }
}

function flushdb(context: CommandContext, args: Args): Reply {
  checkFlushOption(args);
  context.notify("-", "flushdb", emptyBytes);
  context.keySpace.clear([context.databaseIndex], deletionBy(context, "FLUSHDB"));
  return "OK";
}

function flushall(context: CommandContext, args: Args): Reply {
  checkFlushOption(args);
  context.notify("-", "flushall", emptyBytes);
  const indexes = Array.from({ length: databasesMax }, (_, index) => index);
  context.keySpace.clear(indexes, deletionBy(context, "FLUSHALL"));
  return "OK";
}

function swapdb({ keySpace, notify }: CommandContext, args: Args): Reply {
  const [first, second] = args as [Uint8Array, Uint8Array];
  parseCount(first, "ERR invalid first DB index");
  const secondIndex = databaseIndexOf(second, "ERR invalid second DB index");
  const firstIndex = databaseIndexOf(first);
  keySpace.swap(firstIndex, secondIndex);
  notify("-", "swapdb", Uint8Array.of(firstIndex, secondIndex));
  return "OK";
}

export const keyCommands: readonly Command[] = defineCommands("generic", [
  {
    name: "del",
    arity: -2,
    flags: ["write"],
    keys: [keysAt(1, -1, "RM delete")],
    tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
    execute: del,
  },
  {
    name: "unlink",
    arity: -2,
    flags: ["write", "fast"],
    keys: [keysAt(1, -1, "RM delete")],
    tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
    execute: del,
  },
  {
    name: "exists",
    arity: -2,
    flags: ["readonly", "fast"],
    keys: [keysAt(1, -1, "RO")],
    tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
    keyUse: "lookup",
    execute: exists,
  },
  {
    name: "touch",
    arity: -2,
    flags: ["readonly", "fast"],
    keys: [keysAt(1, -1, "RO")],
    tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
    execute: exists,
  },
  {
    name: "type",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: "RO",
    keyUse: "lookup",
    execute: ({ database }, [key]) => database.typeAlone(key as Uint8Array) ?? "none",
  },
  {
    name: "rename",
    arity: 3,
    flags: ["write"],
    keys: [keyAt(1, "RW access delete"), keyAt(2, "OW update")],
    execute(context, args) {
      renameTo(context, args, true);
      return "OK";
    },
  },
  {
    name: "renamenx",
    arity: 3,
    flags: ["write", "fast"],
    keys: [keyAt(1, "RW access delete"), keyAt(2, "OW insert")],
    execute: (context, args) => (renameTo(context, args, false) ? 1 : 0),
  },
  {
    name: "copy",
    arity: -3,
    flags: ["write", "denyoom"],
    keys: [keyAt(1, "RO access"), keyAt(2, "OW update")],
    rangesOf: rangesOfCopy,
    execute: copy,
  },
  {
    name: "move",
    arity: 3,
    flags: ["write", "fast"],
    keys: "RW access update",
    rangesOf: rangesOfMove,
    execute: move,
  },
  {
    name: "flushdb",
    arity: -1,
    flags: ["write"],
    keys: [],
    categories: ["keyspace", "dangerous"],
    tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
    execute: flushdb,
  },
  {
    name: "flushall",
    arity: -1,
    flags: ["write"],
    keys: [],
    categories: ["keyspace", "dangerous"],
    tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
    execute: flushall,
  },
  {
    name: "swapdb",
    arity: 3,
    flags: ["write", "fast"],
    keys: [],
    categories: ["keyspace", "dangerous"],
    execute: swapdb,
  },
]);
