// Estimates the cost of a command before it runs, to bound how much is executed in one batch.

import { totalLength } from "../../../base/index.ts";
import type { Args } from "../commands/arguments/arguments.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import type { DataCommand } from "./contract.ts";

/** The cost of a record: a command may load its page, and dirty it. */
const recordBytes = 512;

/** Of a request that is larger than etcd's clients may send. */
const largeRequestWordsMax = 100_000;
/** The least overhead of an argument in the log. */
const wordOverheadBytes = 2;

/** The estimated number of records that it touches. */
export function recordsOf(command: Command, args: Args): number {
  return args.length + (command.cost?.(args) ?? 0);
}

/** The estimated cost in bytes, including those of the command itself. */
export function estimatedCostOf(command: DataCommand): number {
  const { name, args } = command;
  return totalLength(args) + recordsOf(loggedCommands.get(name) as Command, args) * recordBytes;
}

/**
 * Whether the commands have too many arguments for the feature level of release 0.2, where they
 * would exceed the limit on work half-way.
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
