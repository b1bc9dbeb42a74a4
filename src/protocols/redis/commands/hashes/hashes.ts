// Hashes: fields and their values.

import { utf8 } from "../../../../base/index.ts";
import type {
  HashField,
  HashFields,
  PlacedField,
  TakePart,
  Visit,
} from "../../../../state/keyspace/index.ts";
import { BulkStrings } from "../../resp/bulk-strings.ts";
import { ErrorReply, MapReply, PairsReply, type Reply } from "../../resp/reply.ts";
import {
  integerMax,
  integerMin,
  integerOf,
  notAFloat,
  optionOf,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { addSummands, parseSummand, zeroSummand } from "../arguments/decimal.ts";
import { changedHash, fieldsWithValues, hashOf, notifyRemoval } from "./access.ts";
import { fieldExpiryCommands } from "./expiry.ts";
import { type Sample, sampleLong } from "../collections/random-long.ts";
import { parseRandomCount, randomRanks } from "../collections/random-ranks.ts";
import { filledBy, inSlices } from "../long-reads.ts";

type Args = readonly Uint8Array[];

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

function showFields(hash: HashFields, sample: Sample, withValues: boolean): Visit | undefined {
  let isWanted = false;
  const takeValue: TakePart = (bytes, start, end) => {
    if (isWanted) {
      sample.add(bytes, start, end);
    }
  };
  const takeField: TakePart = (bytes, start, end) => {
    isWanted = sample.wantsNext();
    takeValue(bytes, start, end);
  };
  if (hash.isVisitable) {
    return hash.visitOf(takeField, withValues ? takeValue : undefined);
  }
  for (const { field, value } of hash.all()) {
    takeField(field, 0, field.length);
    if (withValues) {
      takeValue(value, 0, value.length);
    }
  }
  return undefined;
}

function hrandfield(context: CommandContext, args: Args): Reply {
  const [key, limit, option] = args as [Uint8Array, Uint8Array?, Uint8Array?];
  const count = limit === undefined ? 1 : parseRandomCount(limit);
  if (args.length > 3 || (option !== undefined && optionOf(option) !== "WITHVALUES")) {
    throw new ErrorReply(syntaxError);
  }
  const hash = hashOf(context, key);
  const { size } = hash;
  const shape = option === undefined ? "array" : "pairs";
  const long = sampleLong(context, count, size, shape, (sample) =>
    showFields(hash, sample, option !== undefined),
  );
  if (long !== undefined) {
    return long;
  }
  const ranksOf = (stored: number) => randomRanks(stored, count, context);
  const fields = size === 0 ? [] : count >= size ? hash.all() : hash.choose(ranksOf, count < 0);
  if (limit === undefined) {
    return fields[0]?.field ?? null;
  }
  return option === undefined
    ? fields.map(({ field }) => field)
    : new PairsReply(fieldsWithValues(fields));
}

function hmget(context: CommandContext, [key, ...fields]: Args): Reply {
  const hash = hashOf(context, key);
  return fields.map((field) => hash.get(field)?.value ?? null);
}

function read(name: string, execute: Command["execute"]): Command {
  const flags = ["readonly", "fast"] as const;
  return { name, arity: 3, group: "hash", flags, keys: [1, 1, 1], execute };
}

/** Of one reply. The strings of a longer one are sent from where they lie. */
const copiedBytesMax = 64 * 1024;

type Wanted = "fields" | "values" | "both";

function readAll(name: string, wanted: Wanted): Command {
  const execute: Command["execute"] = (context, [key]) => {
    const hash = hashOf(context, key);
    if (context.isInScript) {
      return listed(hash.all(), wanted);
    }
    if (!hash.isVisitable) {
      const placed = hash.placed();
      return (placed && written(placed, wanted)) ?? listed(hash.all(), wanted);
    }
    const strings = new BulkStrings(wanted === "both" ? "map" : "array");
    const { add } = strings;
    const visit = hash.visitOf(
      wanted === "values" ? undefined : add,
      wanted === "fields" ? undefined : add,
    );
    return filledBy(context, [visit], strings);
  };
  return { name, arity: 2, group: "hash", flags: ["readonly"], keys: [1, 1, 1], execute };
}

function listed(fields: readonly HashField[], wanted: Wanted): Reply {
  const items: Reply[] = [];
  for (const { field, value } of fields) {
    if (wanted !== "values") {
      items.push(field);
    }
    if (wanted !== "fields") {
      items.push(value);
    }
  }
  return wanted === "both" ? new MapReply(items) : items;
}

/** Undefined where that is too much to copy. */
function written(fields: readonly PlacedField[], wanted: Wanted): Reply | undefined {
  let textBytes = 0;
  for (const { fieldStart, fieldEnd, valueStart, valueEnd } of fields) {
    textBytes += wanted === "values" ? 0 : fieldEnd - fieldStart;
    textBytes += wanted === "fields" ? 0 : valueEnd - valueStart;
  }
  if (textBytes > copiedBytesMax) {
    return undefined;
  }
  const count = (wanted === "both" ? 2 : 1) * fields.length;
  const strings = new BulkStrings(wanted === "both" ? "map" : "array", { count, textBytes });
  for (const each of fields) {
    if (wanted !== "values") {
      strings.add(each.fieldBytes, each.fieldStart, each.fieldEnd);
    }
    if (wanted !== "fields") {
      strings.add(each.valueBytes, each.valueStart, each.valueEnd);
    }
  }
  return strings;
}

function write(name: string, arity: number, execute: Command["execute"]): Command {
  const flags = ["write", "denyoom", "fast"] as const;
  return { name, arity, group: "hash", flags, keys: [1, 1, 1], execute };
}

export const hashCommands: readonly Command[] = [
  ...fieldExpiryCommands,
  write(
    "hset",
    -4,
    hset("hset", (added) => added),
  ),
  write(
    "hmset",
    -4,
    hset("hmset", () => "OK"),
  ),
  write("hsetnx", 4, hsetnx),
  write("hincrby", 4, hincrby),
  write("hincrbyfloat", 4, hincrbyfloat),
  { ...write("hdel", -3, hdel), flags: ["write", "fast"] },
  read("hget", (context, [key, field]) => {
    return hashOf(context, key).get(field as Uint8Array)?.value ?? null;
  }),
  read("hexists", (context, [key, field]) => {
    return hashOf(context, key).get(field as Uint8Array) === undefined ? 0 : 1;
  }),
  read("hstrlen", (context, [key, field]) => {
    return hashOf(context, key).get(field as Uint8Array)?.value.length ?? 0;
  }),
  { ...read("hmget", inSlices("hmget", 1, hmget)), arity: -3 },
  { ...read("hlen", (context, [key]) => hashOf(context, key).size), arity: 2 },
  readAll("hgetall", "both"),
  readAll("hkeys", "fields"),
  readAll("hvals", "values"),
  {
    name: "hrandfield",
    arity: -2,
    group: "hash",
    flags: ["readonly"],
    keys: [1, 1, 1],
    execute: hrandfield,
  },
];
