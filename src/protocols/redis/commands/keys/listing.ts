// SCAN, KEYS, RANDOMKEY and DBSIZE.

import { release03Level, utf8 } from "../../../../base/index.ts";
import { cursorStep, type Database } from "../../../../state/keyspace/index.ts";
import { Glob } from "../../glob.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Args } from "../arguments/arguments.ts";
import { parseCursor, parseScanOptions } from "../collections/scan.ts";
import {
  type Command,
  type CommandContext,
  defineCommands,
  type Pages,
  type Reading,
} from "../command.ts";
import { listingOf } from "../collections/listing.ts";
import { pagesOf, replyOf } from "../long-reads.ts";

/** Keys that KEYS reads in one go. */
const pageKeys = 1000;
/** Draws of RANDOMKEY, each of which may meet a key that has just expired. */
const drawsMax = 100;

/**
 * A cursor is the upper 31 bits of a key's hash, as Lua writes only 14 digits of a number. Members
 * of release 0.2 give and take all 48 bits, so all do until these are upgraded. From here on it is
 * such a longer one, of a scan that began before.
 */
const cursorEnd = 2 ** 31;

function scan({ database, work, clusterLevel }: CommandContext, args: Args): Reply {
  const cursor = Number(parseCursor(args[0] as Uint8Array));
  const { limit, pattern, type } = parseScanOptions(args.slice(1), work, true);
  const step = clusterLevel < release03Level ? 1 : cursorStep;
  const scanned = database.scan(cursor < cursorEnd ? cursor * step : cursor, limit, pattern, step);
  const keys = scanned.keys.filter(
    (key) => type === undefined || database.typeAlone(key)?.toLowerCase() === type,
  );
  return [utf8(String(scanned.cursor / step)), keys];
}

function* keys(context: CommandContext, args: Args): Reading {
  const { database, work } = context;
  const glob = new Glob(args[0] as Uint8Array, work);
  if (glob.literal !== undefined) {
    return database.has(glob.literal) ? [glob.literal] : [];
  }
  const listing = listingOf(context, "array");
  yield keyPages(database, glob, (names) => {
    names.forEach((name) => listing.add(name, 0, name.length));
    return true;
  });
  return listing.reply;
}

/** `take` tells whether to go on. */
function keyPages(
  database: Database,
  glob: Glob | undefined,
  take: (names: Args) => boolean,
): Pages {
  let cursor = 0;
  return pagesOf(
    () => database.keyCount,
    (source) => source.scan(cursor, pageKeys, glob),
    (scanned) => take(scanned.keys) && (cursor = scanned.cursor) !== 0,
  );
}

function* randomkey({ database, random }: CommandContext): Reading {
  const { keyCount } = database;
  for (let draw = 0; draw < drawsMax && keyCount > 0; draw++) {
    const key = database.keyAt(Math.floor(random() * keyCount));
    if (key !== undefined) {
      return key;
    }
  }
  // Nearly all have expired, and will soon be removed.
  let first: Uint8Array | undefined;
  yield keyPages(database, undefined, (names) => (first = names[0]) === undefined);
  return first ?? null;
}

export const listingCommands: readonly Command[] = defineCommands("generic", [
  {
    name: "scan",
    arity: -2,
    flags: ["readonly"],
    keys: [],
    tips: ["nondeterministic_output", "request_policy:special", "response_policy:special"],
    execute: scan,
  },
  {
    name: "keys",
    arity: 2,
    flags: ["readonly"],
    keys: [],
    categories: ["keyspace", "dangerous"],
    tips: ["request_policy:all_shards", "nondeterministic_output_order"],
    execute: (context, args) => replyOf(context, keys(context, args)),
  },
  {
    name: "randomkey",
    arity: 1,
    flags: ["readonly"],
    keys: [],
    tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
    execute: (context) => replyOf(context, randomkey(context)),
  },
  {
    name: "dbsize",
    arity: 1,
    flags: ["readonly", "fast"],
    keys: [],
    tips: ["request_policy:all_shards", "response_policy:agg_sum"],
    execute: ({ database }) => database.liveKeyCount,
  },
]);
