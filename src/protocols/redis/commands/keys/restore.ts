// RESTORE: creates a key from a dump.
//
// A value that is too large for one log entry is added to a staging key in parts, and that then
// replaces the key (docs/decisions/large-commands.md). Two arguments name a staging key: its name,
// and the deadline that the last part has answered, or 0. Whether it exists tells nothing, since
// all fields of a hash may have expired.

import { release03Level } from "../../../../base/index.ts";
import {
  fromUnixMs,
  ListElements,
  ScoredMembers,
  SetMembers,
  TooMuchWork,
  transientDatabase,
  type Work,
} from "../../../../state/keyspace/index.ts";
import { partsOfDump } from "../../rdb/dump-parts.ts";
import { RdbFormatError, RdbReader } from "../../rdb/rdb-reader.ts";
import { contentOfDump, type RdbValue, readRdbValue, versionOfDump } from "../../rdb/value.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  integerMax,
  optionOf,
  parseCount,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import { invalidExpireTime } from "../arguments/deadline.ts";
import { call } from "../chunks.ts";
import { stagingKeyExpired, stagingKeyOf, stagingTtlMs } from "./staging.ts";
import { type Calls, type Command, type CommandContext, defineCommands } from "../command.ts";
import { tooLarge } from "../limits.ts";
import { streamOf } from "../streams/access.ts";
import { storeStream } from "../streams/dump.ts";

/**
 * A dump of that size may have to be restored in parts, which is possible only while no later
 * command of its connection is on its way to the log.
 */
const largeDumpBytesMin = 32 * 1024;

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
function restoreWith(context: CommandContext, args: Args, prepare: () => () => void): Reply {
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

/** Throws `stagingKeyExpired`. */
function openStagingKey({ keySpace, nowMs }: CommandContext, [name, deadline]: Args) {
  const deadlineMs = parseCount(deadline as Uint8Array);
  if (deadlineMs !== 0 && deadlineMs <= nowMs) {
    throw stagingKeyExpired;
  }
  return { staging: keySpace.database(transientDatabase), key: stagingKeyOf(name as Uint8Array) };
}

/**
 * The key, the staging key, and a dump of some elements; or pairs of an offset and a piece of a
 * string.
 */
function addPart(context: CommandContext, args: Args): Reply {
  const { staging, key } = openStagingKey(context, args.slice(1));
  if (args.length === 4) {
    const part = parseDump(args[3] as Uint8Array, context.work);
    storeValue({ ...context, database: staging }, key, part, true);
  }
  for (let at = 3; at + 1 < args.length; at += 2) {
    staging.writeStringPart(key, parseCount(args[at] as Uint8Array), args[at + 1] as Uint8Array);
  }
  const deadlineMs = Math.floor(context.nowMs) + stagingTtlMs;
  staging.setDeadline(key, deadlineMs);
  return deadlineMs;
}

/** As RESTORE, with the staging key in place of the dump. */
function restoreStaged(context: CommandContext, args: Args): Reply {
  return restoreWith(context, args.toSpliced(3, 1), () => {
    const { staging, key } = openStagingKey(context, args.slice(2));
    return () => {
      if (staging.has(key)) {
        staging.move(key, context.database, args[0] as Uint8Array);
      }
    };
  });
}

function* restoreInParts(
  args: readonly Uint8Array[],
  name: Uint8Array,
  partBytesMax: number,
): Calls<Reply> {
  const [key, time, dump, ...options] = args as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
    ...Uint8Array[],
  ];
  const content = contentOfDump(dump);
  if (content === undefined) {
    return wrongChecksum;
  }
  let deadlineMs = 0;
  try {
    for (const part of partsOfDump(content, versionOfDump(dump), partBytesMax)) {
      const reply = yield* call("restorepart", key, name, deadlineMs, ...part);
      if (reply instanceof ErrorReply) {
        return reply;
      }
      deadlineMs = reply as number;
    }
  } catch (error) {
    if (error instanceof RdbFormatError || error instanceof TooMuchWork) {
      return error instanceof RdbFormatError ? badDump : tooLarge;
    }
    throw error;
  }
  return deadlineMs === 0
    ? badDump
    : yield* call("restoredraft", key, time, name, deadlineMs, ...options);
}

export const restoreCommands: readonly Command[] = defineCommands("generic", [
  {
    name: "restore",
    arity: -4,
    flags: ["write", "denyoom"],
    keys: "OW update",
    categories: ["keyspace", "dangerous"],
    endsBatch: ([, , dump]) => (dump?.length ?? 0) >= largeDumpBytesMin,
    inParts: restoreInParts,
    execute: restore,
  },
  {
    name: "restorepart",
    arity: -5,
    flags: ["write", "denyoom"],
    traits: ["internal"],
    featureLevel: release03Level,
    execute: addPart,
  },
  {
    name: "restoredraft",
    arity: -5,
    flags: ["write"],
    traits: ["internal"],
    featureLevel: release03Level,
    execute: restoreStaged,
  },
]);
