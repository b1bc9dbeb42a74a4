// HSCAN, SSCAN and ZSCAN.

import { utf8 } from "../../../../base/index.ts";
import { allScores, SetMembers } from "../../../../state/keyspace/index.ts";
import { doubleBytes } from "../../resp/doubles.ts";
import { interleave, type Reply } from "../../resp/reply.ts";
import { optionOf } from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { fieldsWithValues, hashOf } from "../hashes/access.ts";
import { integersOf } from "../sets/integer-sets.ts";
import { nameOf, scoredMembers } from "../sorted-sets/access.ts";
import { parseCursor, parseScanOptions } from "./scan.ts";

type Args = readonly Uint8Array[];

/** Up to so many members SSCAN and ZSCAN return at once, as Redis does; ZSCAN in order. */
const scannedWhole = 128;

/**
 * About what one HSCAN reads, whatever COUNT says, unless all members must agree on its reply.
 * @limit redis: Values that one `HSCAN` reads. It returns a cursor.
 */
const scannedBytesMax = 16 * 1024 * 1024;

const empty: Reply = [utf8("0"), []];

function hscan(context: CommandContext, args: Args): Reply {
  const [key, position, ...rest] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const cursor = parseCursor(position);
  const hash = hashOf(context, key);
  if (!context.database.has(key)) {
    return empty;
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

/** Takes an option without a value out; all others have one. */
function takeFlag(args: Args, flag: string): { options: Args; hasFlag: boolean } {
  const found = args.findIndex((arg, at) => at % 2 === 0 && optionOf(arg) === flag);
  return { options: found < 0 ? args : args.toSpliced(found, 1), hasFlag: found >= 0 };
}

function sscan(context: CommandContext, args: Args): Reply {
  const { database, work } = context;
  const [key, position, ...rest] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const cursor = parseCursor(position);
  const set = new SetMembers(database.collection(key, "set"));
  if (!database.has(key)) {
    return empty;
  }
  const { limit, matches } = parseScanOptions(rest, work);
  const integers = cursor === 0n ? integersOf(context, set) : undefined;
  if (integers !== undefined) {
    return [utf8("0"), integers.filter(matches)];
  }
  // One more than there are, so that the end is seen.
  const atOnce = set.size <= scannedWhole ? scannedWhole + 1 : limit;
  const { cursor: next, members } = set.scan(Number(cursor), atOnce);
  return [utf8(String(next)), members.filter(matches)];
}

function zscan({ database, work }: CommandContext, args: Args): Reply {
  const [key, position, ...rest] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const cursor = parseCursor(position);
  const set = scoredMembers(database, key);
  const { size } = set;
  if (size === 0) {
    return empty;
  }
  const { options, hasFlag: isNamesOnly } = takeFlag(rest, "NOSCORES");
  const { limit, matches } = parseScanOptions(options, work);
  const { cursor: next, members } =
    cursor === 0n && size <= scannedWhole
      ? { cursor: 0, members: set.list(allScores, 0, size, false) }
      : set.scan(Number(cursor), limit);
  const found = members.filter(({ member }) => matches(member));
  return [
    utf8(String(next)),
    isNamesOnly ? found.map(nameOf) : interleave(found, nameOf, ({ score }) => doubleBytes(score)),
  ];
}

const one = [1, 1, 1] as const;
const flags = ["readonly"] as const;

export const elementScanCommands: readonly Command[] = [
  { name: "hscan", arity: -3, group: "hash", flags, keys: one, execute: hscan },
  { name: "sscan", arity: -3, group: "set", flags, keys: one, execute: sscan },
  { name: "zscan", arity: -3, group: "sortedset", flags, keys: one, execute: zscan },
];
