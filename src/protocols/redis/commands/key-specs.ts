// Key specs: where the keys of a command stand among its arguments, and what it does with them.
// Cluster clients route by them, and ACL rules are checked by them.

import { emptyBytes } from "../../../base/index.ts";
import { type Args, integerOf } from "./arguments/arguments.ts";

/**
 * The first word says how a key is used: RO it is read, RW changed, OW overwritten, RM removed. The
 * others are about its value: "access" if the client learns of it, the rest for what changes.
 * "not_key" marks a shard channel, which clients route like a key.
 */
export type KeyFlags =
  | `${"RO" | "RW" | "OW" | "RM"}${"" | " access"}${"" | " insert" | " update"}${"" | " delete"}`
  | "not_key";

/** With the field names of COMMAND. Indexes count the command's name as 0. */
export interface KeySpec {
  readonly flags: KeyFlags;
  readonly begin:
    | { readonly type: "index"; readonly index: number }
    | { readonly type: "keyword"; readonly keyword: string; readonly startfrom: number }
    | { readonly type: "unknown" };
  readonly find:
    | ({ readonly type: "range" } & Readonly<Record<"lastkey" | "keystep" | "limit", number>>)
    | ({ readonly type: "keynum" } & Readonly<Record<"keynumidx" | "firstkey" | "keystep", number>>)
    | { readonly type: "unknown" };
}

/** The older form, which has only the keys at fixed positions. All 0 for none. */
export type KeyPositions = readonly [first: number, last: number, step: number];

export function keyAt(index: number, flags: KeyFlags): KeySpec {
  return keysAt(index, index, flags);
}

/** A negative `last` counts from the end. */
export function keysAt(index: number, last: number, flags: KeyFlags, keystep = 1): KeySpec {
  const lastkey = last < 0 ? last : last - index;
  return {
    flags,
    begin: { type: "index", index },
    find: { type: "range", lastkey, keystep, limit: 0 },
  };
}

/** The argument at `index` says how many keys follow it. */
export function numberedKeys(index: number, flags: KeyFlags, keystep = 1): KeySpec {
  return {
    flags,
    begin: { type: "index", index },
    find: { type: "keynum", keynumidx: 0, firstkey: 1, keystep },
  };
}

/** One key, or the first half of the remaining arguments. The command needs `findKeys`. */
export function keysAfter(
  keyword: string,
  startfrom: number,
  count: "one" | "half",
  flags: KeyFlags,
): KeySpec {
  const [lastkey, limit] = count === "one" ? [0, 0] : [-1, 2];
  return {
    flags,
    begin: { type: "keyword", keyword, startfrom },
    find: { type: "range", lastkey, keystep: 1, limit },
  };
}

/** Clients must ask COMMAND GETKEYS. */
export function unknownKeys(flags: KeyFlags): KeySpec {
  return { flags, begin: { type: "unknown" }, find: { type: "unknown" } };
}

/** Undefined for keys whose positions depend on the arguments. */
export function fixedPositionsOf({ begin, find }: KeySpec): KeyPositions | undefined {
  if (begin.type !== "index" || find.type !== "range") {
    return undefined;
  }
  return [begin.index, find.lastkey < 0 ? find.lastkey : begin.index + find.lastkey, find.keystep];
}

/** Takes any arguments. Where a number announces more keys than there are, it finds those. */
export function keysBySpec({ flags, begin, find }: KeySpec, args: Args): Args {
  if (begin.type !== "index" || find.type === "unknown" || flags === "not_key") {
    return [];
  }
  const at = begin.index - 1;
  const { keystep } = find;
  let words: Args;
  if (find.type === "keynum") {
    const count = Math.max(0, Number(integerOf(args[at] ?? emptyBytes) ?? 0));
    words = args.slice(at + 1, at + 1 + count * keystep);
  } else {
    words = args.slice(at, Math.max(0, (find.lastkey < 0 ? args.length : at) + find.lastkey + 1));
  }
  return keystep === 1 ? words : words.filter((_, offset) => offset % keystep === 0);
}
