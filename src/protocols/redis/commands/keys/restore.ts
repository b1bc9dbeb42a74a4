// RESTORE: creates a key from a dump.

import {
  fromUnixMs,
  ListElements,
  ScoredMembers,
  SetMembers,
  type Work,
} from "../../../../state/keyspace/index.ts";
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
import { type Command, type CommandContext, defineCommand } from "../command.ts";
import { streamOf } from "../streams/access.ts";
import { storeStream } from "../streams/dump.ts";
import { fromUtf8, release03Level, utf8 } from "../../../../base/index.ts";
import { moduleKind } from "../../rdb/module-values.ts";
import { BloomFilter } from "../bloom/filter.ts";
import { JsonDocument } from "../json/document.ts";
import { parseJson } from "../json/syntax.ts";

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
  if (content[0] === moduleKind && work.featureLevel < release03Level) {
    throw badDump;
  }
  try {
    const reader = new RdbReader(content, work);
    const value = readRdbValue(reader, versionOfDump(dumped));
    if (reader.left === 0) {
      return value.type === "json"
        ? { ...value, text: utf8(parseJson(value.text, work).text) }
        : value;
    }
  } catch (error) {
    if (!(error instanceof RdbFormatError || error instanceof ErrorReply)) {
      throw error;
    }
  }
  throw badDump;
}

/** The key does not exist. */
export function storeValue(context: CommandContext, key: Uint8Array, value: RdbValue): void {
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
      storeStream(keySpace, streamOf(database, key), value, nowMs);
      return;
    case "json":
      new JsonDocument(fromUtf8(value.text), context.work).save(database, key);
      return;
    case "bloom": {
      const filter = BloomFilter.create(database, key, value.shape);
      let start = 0;
      for (const bits of value.bits) {
        filter.write(start, bits);
        start += bits.length;
      }
      return;
    }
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
  const [key, time, dump, ...rest] = args as [Uint8Array, Uint8Array, Uint8Array, ...Args];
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
  const value = parseDump(dump, context.work);
  const deadlineMs = timeMs === 0 || isAbsolute ? fromUnixMs(keySpace, timeMs) : timeMs + nowMs;
  const existed = database.delete(key);
  if (deadlineMs !== 0 && deadlineMs <= nowMs) {
    if (existed) {
      notify("g", "del", key);
    }
    return "OK";
  }
  storeValue(context, key, value);
  database.setDeadline(key, Math.min(deadlineMs, Number.MAX_SAFE_INTEGER));
  notify("g", "restore", key);
  return "OK";
}

export const restoreCommand: Command = defineCommand("generic", {
  name: "restore",
  arity: -4,
  flags: ["write", "denyoom"],
  keys: "OW update",
  categories: ["keyspace", "dangerous"],
  execute: restore,
});
