// DUMP and RESTORE: a value as bytes that other Redis servers understand.

import {
  fromUnixMs,
  ListElements,
  ScoredMembers,
  SetMembers,
  toUnixMs,
  type Work,
} from "../../../../state/keyspace/index.ts";
import { RdbReader, RdbFormatError } from "../../rdb/rdb-reader.ts";
import {
  contentOfDump,
  dumpOf,
  type RdbValue,
  rdbValueBytes,
  readRdbValue,
  versionOfDump,
  versions,
} from "../../rdb/value.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  integerMax,
  optionOf,
  parseCount,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { invalidExpireTime } from "../arguments/deadline.ts";
import { dumpLarge } from "./dump-large.ts";
import { streamOf } from "../streams/access.ts";
import { dumpLongStream, storeStream, streamValue } from "../streams/dump.ts";

type Args = readonly Uint8Array[];

export function valueOf(
  { database, keySpace }: Pick<CommandContext, "database" | "keySpace">,
  key: Uint8Array,
): RdbValue | undefined {
  const type = database.typeOf(key);
  switch (type) {
    case undefined:
      return undefined;
    case "string":
      return { type, text: database.string(key) as Uint8Array };
    case "hash": {
      const stored = database.hash(key).all();
      const fields = stored.map((each) => ({
        ...each,
        deadlineMs: toUnixMs(keySpace, each.deadlineMs),
      }));
      return { type, fields };
    }
    case "list": {
      const rows = new ListElements(database.collection(key, type)).rows(false);
      return { type, elements: Array.from(rows, ({ value }) => value) };
    }
    case "set":
      return { type, elements: new SetMembers(database.collection(key, type)).all() };
    case "zset":
      return { type, members: [...new ScoredMembers(database.collection(key, type)).walk()] };
    case "stream":
      return streamValue(keySpace, streamOf(database, key));
  }
}

function versionOf(value: RdbValue): number {
  if (value.type === "stream") {
    return versions.withStreamCounters;
  }
  const hasDeadlines =
    value.type === "hash" && [...value.fields].some((field) => field.deadlineMs !== 0);
  return hasDeadlines ? versions.withFieldDeadlines : versions.plain;
}

function dumpOfRead(context: CommandContext, key: Uint8Array): Reply | undefined {
  return context.database.typeOf(key) === "stream"
    ? dumpLongStream(context, key)
    : dumpLarge(context, key);
}

function dump(context: CommandContext, args: Args): Reply {
  const large = context.database.isReadOnly
    ? dumpOfRead(context, args[0] as Uint8Array)
    : undefined;
  if (large !== undefined) {
    return large;
  }
  const value = valueOf(context, args[0] as Uint8Array);
  if (value === undefined) {
    return null;
  }
  const bytes = rdbValueBytes(value);
  context.work.keep(0, bytes.length);
  return dumpOf(bytes, versionOf(value));
}

export const wrongChecksum: ErrorReply = new ErrorReply(
  "ERR DUMP payload version or checksum are wrong",
);
export const badDump: ErrorReply = new ErrorReply("ERR Bad data format");

/** No version is too new: forms that are not known are refused. Throws ErrorReply. */
export function parseDump(dumped: Uint8Array, work: Work): RdbValue {
  const content = contentOfDump(dumped);
  if (content === undefined) {
    throw wrongChecksum;
  }
  try {
    const reader = new RdbReader(content, work);
    const value = readRdbValue(reader, versionOfDump(dumped));
    if (reader.left === 0) {
      return value;
    }
  } catch (error) {
    if (!(error instanceof RdbFormatError)) {
      throw error;
    }
  }
  throw badDump;
}

/** The key does not exist, unless `value` is a part of what it becomes. */
export function storeValue(
  context: CommandContext,
  key: Uint8Array,
  value: RdbValue,
  isPart = false,
): void {
  const { database, keySpace, nowMs } = context;
  switch (value.type) {
    case "string":
      database.setString(key, value.text);
      return;
    case "list":
      new ListElements(database.collection(key, "list")).push(value.elements, false);
      return;
    case "set": {
      const members = new SetMembers(database.collection(key, "set"));
      for (const member of value.elements) {
        members.add(member);
      }
      return;
    }
    case "hash": {
      const hash = database.hash(key);
      for (const { field, value: text, deadlineMs } of value.fields) {
        hash.set(field, text, fromUnixMs(keySpace, deadlineMs));
      }
      return;
    }
    case "stream":
      storeStream(keySpace, streamOf(database, key), value, nowMs, isPart);
      return;
    default: {
      const members = new ScoredMembers(database.collection(key, "zset"));
      for (const { member, score } of value.members) {
        if (members.scoreOf(member) === undefined) {
          members.add(member, score);
        }
      }
    }
  }
}

interface RestoreOptions {
  mayReplace: boolean;
  isAbsolute: boolean;
}

/** How often and when the key was used does not matter here. */
function parseOptions(args: Args): RestoreOptions {
  let usage: string | undefined;
  const options: RestoreOptions = { mayReplace: false, isAbsolute: false };
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "REPLACE") {
      options.mayReplace = true;
    } else if (option === "ABSTTL") {
      options.isAbsolute = true;
    } else if ((option === "IDLETIME" || option === "FREQ") && at + 1 < args.length) {
      if ((usage ??= option) !== option) {
        throw new ErrorReply(syntaxError);
      }
      const value = parseCount(args[++at] as Uint8Array);
      if (value < 0 || (option === "FREQ" && value > 255)) {
        const bound = option === "FREQ" ? ">= 0 and <= 255" : ">= 0";
        throw new ErrorReply(`ERR Invalid ${option} value, must be ${bound}`);
      }
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  return options;
}

function restore(context: CommandContext, args: Args): Reply {
  return restoreWith(context, args, () => {
    const value = parseDump(args[2] as Uint8Array, context.work);
    return () => storeValue(context, args[0] as Uint8Array, value);
  });
}

/** `prepare` checks the value before anything is changed, and gives what stores it. */
export function restoreWith(context: CommandContext, args: Args, prepare: () => () => void): Reply {
  const [key, time, , ...rest] = args as [Uint8Array, Uint8Array, ...Args];
  const { database, keySpace, nowMs, notify } = context;
  const { mayReplace, isAbsolute } = parseOptions(rest);
  if (!mayReplace && database.has(key)) {
    throw new ErrorReply("BUSYKEY Target key name already exists.");
  }
  const timeMs = parseCount(time);
  if (timeMs < 0) {
    throw new ErrorReply("ERR Invalid TTL value, must be >= 0");
  }
  if (!isAbsolute && parseInteger(time) + BigInt(nowMs) > integerMax) {
    throw new ErrorReply(invalidExpireTime("restore"));
  }
  const store = prepare();
  const deadlineMs = timeMs === 0 || isAbsolute ? fromUnixMs(keySpace, timeMs) : timeMs + nowMs;
  const existed = database.delete(key);
  if (deadlineMs !== 0 && deadlineMs <= nowMs) {
    if (existed) {
      notify("g", "del", key);
    }
    return "OK";
  }
  store();
  database.setDeadline(key, Math.min(deadlineMs, Number.MAX_SAFE_INTEGER));
  notify("g", "restore", key);
  return "OK";
}

const group = "generic";
const one = [1, 1, 1] as const;

export const dumpCommands: readonly Command[] = [
  { name: "dump", arity: 2, group, flags: ["readonly"], keys: one, execute: dump },
  { name: "restore", arity: -4, group, flags: ["write", "denyoom"], keys: one, execute: restore },
];
