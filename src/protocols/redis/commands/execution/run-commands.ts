// Executes the commands of a log entry. Each transaction among them, and each command that stands
// alone, is one part of the operation: it takes effect whole, or is left out.

import type { Failure, OperationParts } from "../../../../node/handle.ts";
import { Abort } from "../../../../state/keyspace/index.ts";
import type { RedisCommand, RedisTransaction } from "../../../../wire/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import type { Execution } from "./execution.ts";
import { loggedCommands } from "../index.ts";
import { AbortingError, exhausted, tooLarge } from "../limits.ts";
import type { BlockingAttempts } from "../blocking/attempts.ts";

/**
 * Of a command in a pipeline that is to be sent to the log again (executor/postponed-writes.ts).
 */
export const postponed: ErrorReply = new ErrorReply(exhausted.message);
const internalError = new AbortingError("ERR internal error, and nothing was changed");

export function replyTo(failure: Failure): ErrorReply {
  switch (failure) {
    case "fault":
      return internalError;
    case "tooLarge":
      return tooLarge;
    case "postponed":
      return exhausted;
    default:
      return failure.reason as ErrorReply;
  }
}

export const plainReads: ReadonlySet<string> = new Set(
  [...loggedCommands.values()]
    .filter(({ flags, group }) => flags.includes("readonly") && group !== "scripting")
    .map(({ name }) => name),
);

export interface CommandResults {
  readonly replies: Reply[];
  /** How many events there were after each command. */
  readonly eventEnds: number[];
}

/** Executes those from `parts.first` on, until the entry should yield. */
export function runCommands(
  request: RedisTransaction,
  execution: Execution,
  attempts: BlockingAttempts | undefined,
  parts: OperationParts,
): CommandResults {
  const { commands, isPipeline, mayEndEarly } = request;
  const { first } = parts;
  const eventEnds: number[] = [];
  const replies: Reply[] = [];
  const joined = request.joined.length === 0 ? undefined : new Set(request.joined);
  /** The reply to each command of a part that is left out. */
  let refusal: ErrorReply | undefined;
  for (let at = first; at < commands.length; at++) {
    const { databaseIndex, name, args } = commands[at] as RedisCommand;
    if (at > first && (!isPipeline || joined?.has(at) === true)) {
      if (refusal === undefined && !(parts.extend() && execution.hasTime)) {
        throw new Abort(exhausted);
      }
    } else if (at === first || (refusal === undefined && !parts.isLong && !execution.isLong)) {
      // Its member repeats a long read by itself, so that the others need not wait for it.
      const isBrief = mayEndEarly && plainReads.has(name) && joined?.has(at + 1) !== true;
      const failure = parts.begin(isBrief);
      refusal = failure && replyTo(failure);
    } else if (mayEndEarly && (refusal !== undefined || parts.isVeryLong || execution.isVeryLong)) {
      // A refusal may have taken long, and its member may yet repeat the command, before what
      // follows.
      refusal = postponed;
    } else {
      parts.leave(at);
      break;
    }
    replies.push(refusal ?? attempts?.take(at) ?? execution.run(databaseIndex, name, args));
    execution.calledByScripts?.endCommand(at - first);
    eventEnds.push(execution.events.length);
  }
  // Keys are written in the end. If that is too much, it is for the last part, which ended the run.
  parts.extend();
  return { replies, eventEnds };
}
