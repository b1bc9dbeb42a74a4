// How much a command may touch, told before it is executed: as many are executed together as others
// can wait for.

import { totalLength } from "../../../base/index.ts";
import { latin1, optionOf } from "../commands/arguments/arguments.ts";
import type { DataCommand } from "./contract.ts";

/** What a record counts: a command may bring its page into memory, and change it. */
const recordBytes = 512;

/**
 * Of a request beyond the size that etcd's clients may send: about a second of work.
 * @limit redis: Arguments of a request beyond 1.5 MiB, unless `--max-request-bytes` is set. It is
 * refused.
 */
const largeRequestWordsMax = 100_000;
/** What a word takes in the log beside its bytes, at least. */
const wordOverheadBytes = 2;

/** Commands that take up to so many elements as their second argument says, or an option. */
const takers = new Map<string, "second" | "option">([
  ["lpop", "second"],
  ["rpop", "second"],
  ["spop", "second"],
  ["zpopmin", "second"],
  ["zpopmax", "second"],
  ["lmpop", "option"],
  ["zmpop", "option"],
  ["lmovem", "option"],
  ["zmove", "option"],
  ["xautoclaim", "option"],
  ["xreadgroup", "option"],
]);

const countOptions: ReadonlySet<string> = new Set(["COUNT", "EXACTLY"]);

/** About so many records. */
export function recordsOf({ name, args }: DataCommand): number {
  const place = takers.get(name);
  return args.length + (place === undefined ? 0 : countOf(args, place));
}

/** The same in bytes, with those of the command itself. */
export function reachOf(command: DataCommand): number {
  const { args } = command;
  return args.reduce((sum, arg) => sum + arg.length, recordsOf(command) * recordBytes);
}

/**
 * Whether commands have too many words to be executed in one step. A request may be large for its
 * values; with more words it would hold up the member, or run out of work half-way.
 */
export function hasTooManyWords(
  commands: readonly Pick<DataCommand, "name" | "args">[],
  requestBytesMax: number,
): boolean {
  let words = 0;
  for (const { args } of commands) {
    words += 1 + args.length;
  }
  if (words <= largeRequestWordsMax) {
    return false;
  }
  const textBytes = commands.reduce(
    (sum, { name, args }) => sum + name.length + totalLength(args),
    0,
  );
  return textBytes + words * wordOverheadBytes > requestBytesMax;
}

/** 0 for what is no count. */
function countOf(args: readonly Uint8Array[], place: "second" | "option"): number {
  const option = args.findIndex((arg) => countOptions.has(optionOf(arg)));
  const count = place === "second" ? args[1] : option < 0 ? undefined : args[option + 1];
  return count === undefined ? 0 : Math.max(0, Number(latin1(count)) || 0);
}
