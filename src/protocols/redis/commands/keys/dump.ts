// DUMP: serializes a value in the RDB format, which other Redis servers understand.

import {
  bloomType,
  jsonType,
  ListElements,
  ScoredMembers,
  SetMembers,
  toUnixMs,
} from "../../../../state/keyspace/index.ts";
import { dumpOf, type RdbValue, rdbValueBytes, versions } from "../../rdb/value.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Args } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommand } from "../command.ts";
import { streamOf } from "../streams/access.ts";
import { streamValue } from "../streams/dump.ts";
import { utf8 } from "../../../../base/index.ts";
import { BloomFilter } from "../bloom/filter.ts";
import { JsonDocument } from "../json/document.ts";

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
    case jsonType:
      return { type: "json", text: utf8(JsonDocument.open(database, key)?.root.text ?? "") };
    case bloomType:
      return BloomFilter.open(database, key)?.whole();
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

function dump(context: CommandContext, args: Args): Reply {
  const value = valueOf(context, args[0] as Uint8Array);
  if (value === undefined) {
    return null;
  }
  const bytes = rdbValueBytes(value);
  context.work.keep(0, bytes.length);
  return dumpOf(bytes, versionOf(value));
}

export const dumpCommand: Command = defineCommand("generic", {
  name: "dump",
  arity: 2,
  flags: ["readonly"],
  tips: ["nondeterministic_output"],
  execute: dump,
});
