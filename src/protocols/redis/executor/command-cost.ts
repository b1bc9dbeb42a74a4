// How much a command may touch, told before it is executed: as many are executed together as others
// can wait for.

import { totalLength } from "../../../base/index.ts";
import type { Args } from "../commands/arguments/arguments.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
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

/** About so many records. */
export function recordsOf(command: Command, args: Args): number {
  return args.length + (command.cost?.(args) ?? 0);
}

/** The same in bytes, with those of the command itself. */
export function reachOf(command: DataCommand): number {
  const { name, args } = command;
  return totalLength(args) + recordsOf(loggedCommands.get(name) as Command, args) * recordBytes;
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
