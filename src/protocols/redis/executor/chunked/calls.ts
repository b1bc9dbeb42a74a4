// Runs a write that is too much work for one entry of the log as a sequence of smaller commands.

import type { Args } from "../../commands/arguments/arguments.ts";
import type { Calls, Command } from "../../commands/command.ts";
import { loggedCommands } from "../../commands/index.ts";
import { tooLarge } from "../../commands/limits.ts";
import { calledCommand } from "../../commands/spec.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import type { DataCommand } from "../contract.ts";

/** Executes a command in place of the client's. */
export type Run = (name: string, args: Args) => Promise<Reply>;

export async function runCalls(run: Run, calls: Calls<Reply>): Promise<Reply> {
  let next = calls.next();
  while (next.done !== true) {
    next = calls.next(await run(next.value.name, next.value.args));
  }
  return next.value;
}

/** `chunkMax` is the number of elements in one entry. `store` calls `LargeResults.store`. */
export async function retryInChunks(
  run: Run,
  { name, args, inTransaction }: DataCommand,
  chunkMax: number,
  store?: () => Promise<Reply> | undefined,
): Promise<Reply> {
  if (inTransaction !== undefined) {
    return tooLarge;
  }
  const { inChunks } = calledCommand(loggedCommands.get(name) as Command, args);
  try {
    return await (store?.() ?? (inChunks ? runCalls(run, inChunks(args, chunkMax)) : tooLarge));
  } catch (error) {
    if (error instanceof ErrorReply) {
      return error;
    }
    throw error;
  }
}
