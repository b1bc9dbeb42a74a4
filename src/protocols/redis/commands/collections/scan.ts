// Parses the cursor and the options of SCAN, HSCAN, SSCAN and ZSCAN.

import { utf8 } from "../../../../base/index.ts";
import type { Work } from "../../../../state/keyspace/index.ts";
import { Glob } from "../../glob.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, latin1, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";

/** @limit redis: Elements that one `SCAN` visits, whatever `COUNT` says. It returns a cursor. */
const scannedMax = 10_000;
const cursorMax = 2n ** 64n - 1n;

export interface ScanOptions {
  /** About how many elements to look at. */
  readonly limit: number;
  readonly pattern: Glob | undefined;
  readonly matches: (name: Uint8Array) => boolean;
  /** In lower case; undefined for keys of all types. */
  readonly type: string | undefined;
}

export function parseCursor(arg: Uint8Array): bigint {
  const text = arg.length > 20 ? "" : latin1(arg);
  const cursor = /^\d+$/.test(text) ? BigInt(text) : cursorMax + 1n;
  if (cursor > cursorMax) {
    throw new ErrorReply("ERR invalid cursor");
  }
  return cursor;
}

/** `args` are what follows the cursor. Only SCAN knows TYPE. */
export function parseScanOptions(
  args: readonly Uint8Array[],
  work: Work,
  hasType = false,
): ScanOptions {
  let limit = 10;
  let pattern: Glob | undefined;
  let type: string | undefined;
  for (let at = 0; at < args.length; at += 2) {
    const option = optionOf(args[at]);
    const value = args[at + 1];
    if (value === undefined) {
      throw new ErrorReply(syntaxError);
    }
    if (option === "COUNT") {
      limit = parseCount(value);
      if (limit < 1) {
        throw new ErrorReply(syntaxError);
      }
    } else if (option === "MATCH") {
      pattern = new Glob(value, work);
    } else if (option === "TYPE" && hasType) {
      type = optionOf(value).toLowerCase();
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  return {
    limit: Math.min(limit, scannedMax),
    pattern,
    matches: (name) => pattern?.matches(name) ?? true,
    type,
  };
}

/** Up to so many members SSCAN and ZSCAN return at once, as Redis does; ZSCAN in order. */
export const scannedWhole = 128;

export const emptyScan: Reply = [utf8("0"), []];

/** Takes an option without a value out; all others have one. */
export function takeFlag(args: Args, flag: string): { options: Args; hasFlag: boolean } {
  const found = args.findIndex((arg, at) => at % 2 === 0 && optionOf(arg) === flag);
  return { options: found < 0 ? args : args.toSpliced(found, 1), hasFlag: found >= 0 };
}
