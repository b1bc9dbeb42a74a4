// SCAN, KEYS, RANDOMKEY and DBSIZE.

import { release03Level, totalLength, utf8 } from "../../../../base/index.ts";
import type { Database } from "../../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../../state/records/contract.ts";
import { Glob } from "../../glob.ts";
import { BulkStrings } from "../../resp/bulk-strings.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Args, latin1 } from "../arguments/arguments.ts";
import { parseCursor, parseScanOptions } from "../collections/scan.ts";
import {
  type Command,
  type CommandContext,
  defineCommands,
  type ReadSnapshot,
} from "../command.ts";
import { tooLarge } from "../limits.ts";

type Scanned = [cursor: Uint8Array, keys: Args];

/** Keys that KEYS reads in one go. */
const pageKeys = 1000;
/** Keys in one chunk of a long read. */
const chunkKeys = utf8("4096");
/** Of the keys that KEYS finds in chunks. */
const foundBytesMax = 256 * 1024 * 1024;
/** Draws of RANDOMKEY, each of which may meet a key that has just expired. */
const drawsMax = 100;

/**
 * A cursor is the upper 31 bits of a key's hash, as Lua writes only 14 digits of a number. Members
 * of release 0.2 give and take all 48 bits, so all do until these are upgraded.
 */
const cursorStep = 2 ** 17;
/** From here on it is such a longer one, of a scan that began before. */
const cursorEnd = 2 ** 31;

function scan({ database, work, clusterLevel }: CommandContext, args: Args): Reply {
  const cursor = Number(parseCursor(args[0] as Uint8Array));
  const { limit, pattern, type } = parseScanOptions(args.slice(1), work, true);
  const step = clusterLevel < release03Level ? 1 : cursorStep;
  const scanned = database.scan(cursor < cursorEnd ? cursor * step : cursor, limit, pattern, step);
  const keys = scanned.keys.filter((key) => type === undefined || database.typeAlone(key) === type);
  return [utf8(String(scanned.cursor / step)), keys];
}

function keys({ database, work, deferring }: CommandContext, args: Args): Reply {
  const glob = new Glob(args[0] as Uint8Array, work);
  if (glob.literal !== undefined) {
    return database.has(glob.literal) ? [glob.literal] : [];
  }
  if (deferring !== undefined && database.keyCount > deferring.elementsAtOnceMax) {
    const chunks = (snapshot: ReadSnapshot): ReadSteps<Reply> =>
      keysInChunks(snapshot, args[0] as Uint8Array);
    return deferring.defer({ elementCount: database.keyCount, chunks });
  }
  return [...allKeys(database, glob)];
}

function* keysInChunks(snapshot: ReadSnapshot, pattern: Uint8Array): ReadSteps<Reply> {
  const found = new BulkStrings("array");
  let foundBytes = 0;
  let cursor = utf8("0");
  do {
    const [next, names] = yield* scanChunk(snapshot, cursor, utf8("MATCH"), pattern);
    names.forEach((name) => found.add(name, 0, name.length));
    foundBytes += totalLength(names);
    if (foundBytes > foundBytesMax) {
      return tooLarge;
    }
    cursor = next;
  } while (latin1(cursor) !== "0");
  return found;
}

function* allKeys(database: Database, pattern?: Glob): Generator<Uint8Array> {
  let cursor = 0;
  do {
    const scanned = database.scan(cursor, pageKeys, pattern);
    yield* scanned.keys;
    cursor = scanned.cursor;
  } while (cursor !== 0);
}

function randomkey({ database, random, deferring }: CommandContext): Reply {
  const { keyCount } = database;
  for (let draw = 0; draw < drawsMax && keyCount > 0; draw++) {
    const key = database.keyAt(Math.floor(random() * keyCount));
    if (key !== undefined) {
      return key;
    }
  }
  // Nearly all have expired, and will soon be removed.
  if (deferring !== undefined && keyCount > deferring.elementsAtOnceMax) {
    return deferring.defer({ elementCount: keyCount, chunks: firstKeyInChunks });
  }
  const first = allKeys(database).next();
  return first.done === true ? null : first.value;
}

function* firstKeyInChunks(snapshot: ReadSnapshot): ReadSteps<Reply> {
  let cursor = utf8("0");
  do {
    const [next, [first]] = yield* scanChunk(snapshot, cursor);
    if (first !== undefined) {
      return first;
    }
    cursor = next;
  } while (latin1(cursor) !== "0");
  return null;
}

function* scanChunk(
  snapshot: ReadSnapshot,
  cursor: Uint8Array,
  ...options: Args
): ReadSteps<Scanned> {
  return (yield* snapshot.run("scan", [cursor, utf8("COUNT"), chunkKeys, ...options])) as Scanned;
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
    execute: keys,
  },
  {
    name: "randomkey",
    arity: 1,
    flags: ["readonly"],
    keys: [],
    tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
    execute: randomkey,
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
