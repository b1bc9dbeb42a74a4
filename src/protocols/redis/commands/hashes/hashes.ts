// Hash commands: HSET, HGET, HGETALL, HSCAN and the others without field expiry.

import { utf8 } from "../../../../base/index.ts";
import type { HashField } from "../../../../state/keyspace/index.ts";
import { ErrorReply, PairsReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  integerMax,
  integerMin,
  integerOf,
  notAFloat,
  optionOf,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import { addSummands, parseSummand, zeroSummand } from "../arguments/decimal.ts";
import { parseRandomCount, randomRanks } from "../collections/sampling.ts";
import { emptyScan, parseCursor, parseScanOptions, takeFlag } from "../collections/scan.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
  type Reading,
} from "../command.ts";
import { listingOf } from "../collections/listing.ts";
import { replyOf } from "../long-reads.ts";
import { changedHash, fieldsWithValues, hashOf, notifyRemoval } from "./access.ts";

function hset(name: string, reply: (added: number) => Reply) {
  return (context: CommandContext, [key, ...pairs]: Args): Reply => {
    if (pairs.length % 2 !== 0) {
      throw new ErrorReply(`ERR wrong number of arguments for '${name}' command`);
    }
    const hash = changedHash(context, key as Uint8Array);
    let added = 0;
    for (let at = 0; at < pairs.length; at += 2) {
      added += hash.set(pairs[at] as Uint8Array, pairs[at + 1] as Uint8Array, 0) ? 1 : 0;
    }
    context.notify("h", "hset", key as Uint8Array);
    return reply(added);
  };
}

function hsetnx(context: CommandContext, args: Args): Reply {
  const [key, field, value] = args as [Uint8Array, Uint8Array, Uint8Array];
  const hash = changedHash(context, key);
  if (hash.get(field) !== undefined) {
    return 0;
  }
  hash.set(field, value, 0);
  context.notify("h", "hset", key);
  return 1;
}

function hdel(context: CommandContext, [key, ...fields]: Args): Reply {
  const hash = changedHash(context, key as Uint8Array);
  const deleted = fields.filter((field) => hash.delete(field)).length;
  if (deleted > 0) {
    notifyRemoval(context, "hdel", key as Uint8Array);
  }
  return deleted;
}

function hincrby(context: CommandContext, args: Args): Reply {
  const [key, field, delta] = args as [Uint8Array, Uint8Array, Uint8Array];
  const increment = parseInteger(delta);
  const hash = changedHash(context, key);
  const old = hash.get(field);
  const before = old === undefined ? 0n : integerOf(old.value);
  if (before === undefined) {
    throw new ErrorReply("ERR hash value is not an integer");
  }
  const sum = before + increment;
  if (sum < integerMin || sum > integerMax) {
    throw new ErrorReply("ERR increment or decrement would overflow");
  }
  hash.set(field, utf8(String(sum)), old?.deadlineMs ?? 0);
  context.notify("h", "hincrby", key);
  return sum;
}

function hincrbyfloat(context: CommandContext, args: Args): Reply {
  const [key, field, delta] = args as [Uint8Array, Uint8Array, Uint8Array];
  const { work } = context;
  const increment = parseSummand(delta, notAFloat, work);
  if (increment.exact === undefined) {
    throw new ErrorReply("ERR value is NaN or Infinity");
  }
  const hash = changedHash(context, key);
  const old = hash.get(field);
  const current =
    old === undefined
      ? zeroSummand
      : parseSummand(old.value, "ERR hash value is not a float", work);
  const value = addSummands(current, increment);
  hash.set(field, value, old?.deadlineMs ?? 0);
  context.notify("h", "hincrbyfloat", key);
  return value;
}

function hrandfield(context: CommandContext, args: Args): Reply {
  const [key, limit, option] = args as [Uint8Array, Uint8Array?, Uint8Array?];
  const count = limit === undefined ? 1 : parseRandomCount(limit);
  if (args.length > 3 || (option !== undefined && optionOf(option) !== "WITHVALUES")) {
    throw new ErrorReply(syntaxError);
  }
  const hash = hashOf(context, key);
  const { size } = hash;
  const ranksOf = (stored: number) => randomRanks(stored, count, context);
  const fields = size === 0 ? [] : count >= size ? hash.all() : hash.choose(ranksOf, count < 0);
  if (limit === undefined) {
    return fields[0]?.field ?? null;
  }
  return option === undefined
    ? fields.map(({ field }) => field)
    : new PairsReply(fieldsWithValues(fields));
}

function onField(answer: (field: HashField | undefined) => Reply): Command["execute"] {
  return (context, [key, field]) => answer(hashOf(context, key).get(field as Uint8Array));
}

function hmget(context: CommandContext, [key, ...fields]: Args): Reply {
  const hash = hashOf(context, key);
  return fields.map((field) => hash.get(field)?.value ?? null);
}

type Wanted = "fields" | "values" | "both";

function* listAll(context: CommandContext, key: Uint8Array | undefined, wanted: Wanted): Reading {
  const listing = listingOf(context, wanted === "both" ? "map" : "array");
  const { visit, finish } = hashOf(context, key).listOf(
    wanted === "values" ? undefined : listing.add,
    wanted === "fields" ? undefined : listing.add,
  );
  yield visit;
  finish();
  return listing.reply;
}

function readAll(name: string, wanted: Wanted): CommandDefinition {
  return {
    name,
    arity: 2,
    flags: ["readonly"],
    tips: ["nondeterministic_output_order"],
    execute: (context, [key]) => replyOf(context, listAll(context, key, wanted)),
  };
}

/**
 * About what one HSCAN reads, whatever COUNT says, unless all members must agree on its reply.
 * @limit redis: Values that one `HSCAN` reads. It returns a cursor.
 */
const scannedBytesMax = 16 * 1024 * 1024;

function hscan(context: CommandContext, args: Args): Reply {
  const [key, position, ...rest] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const cursor = parseCursor(position);
  const hash = hashOf(context, key);
  if (!context.database.has(key)) {
    return emptyScan;
  }
  const { options, hasFlag: isNamesOnly } = takeFlag(rest, "NOVALUES");
  const { limit, matches } = parseScanOptions(options, context.work);
  const count =
    context.deferring === undefined
      ? limit
      : hash.scanLimitFor(Number(cursor), limit, scannedBytesMax);
  const { cursor: next, fields } = hash.scan(Number(cursor), count);
  const found = fields.filter(({ field }) => matches(field));
  return [
    utf8(String(next)),
    isNamesOnly ? found.map(({ field }) => field) : fieldsWithValues(found),
  ];
}

export const hashCommands: readonly Command[] = defineCommands("hash", [
  {
    name: "hset",
    arity: -4,
    flags: ["write", "denyoom", "fast"],
    execute: hset("hset", (added) => added),
  },
  {
    name: "hmset",
    arity: -4,
    flags: ["write", "denyoom", "fast"],
    execute: hset("hmset", () => "OK"),
  },
  {
    name: "hsetnx",
    arity: 4,
    flags: ["write", "denyoom", "fast"],
    keys: "RW insert",
    execute: hsetnx,
  },
  {
    name: "hincrby",
    arity: 4,
    flags: ["write", "denyoom", "fast"],
    keys: "RW access update",
    execute: hincrby,
  },
  {
    name: "hincrbyfloat",
    arity: 4,
    flags: ["write", "denyoom", "fast"],
    keys: "RW access update",
    execute: hincrbyfloat,
  },
  { name: "hdel", arity: -3, flags: ["write", "fast"], keys: "RW delete", execute: hdel },
  {
    name: "hget",
    arity: 3,
    flags: ["readonly", "fast"],
    execute: onField((field) => field?.value ?? null),
  },
  {
    name: "hexists",
    arity: 3,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: onField((field) => (field ? 1 : 0)),
  },
  {
    name: "hstrlen",
    arity: 3,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: onField((field) => field?.value.length ?? 0),
  },
  {
    name: "hmget",
    arity: -3,
    flags: ["readonly", "fast"],
    execute: hmget,
  },
  {
    name: "hlen",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: (context, [key]) => hashOf(context, key).size,
  },
  readAll("hgetall", "both"),
  readAll("hkeys", "fields"),
  readAll("hvals", "values"),
  {
    name: "hrandfield",
    arity: -2,
    flags: ["readonly"],
    tips: ["nondeterministic_output"],
    execute: hrandfield,
  },
  {
    name: "hscan",
    arity: -3,
    flags: ["readonly"],
    tips: ["nondeterministic_output"],
    execute: hscan,
  },
]);
