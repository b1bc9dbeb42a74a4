// Release 0.2 leaves out only the command that meets a limit, and goes on with its transaction.
// A script that is stopped keeps what it has written (`abortAt` in commands/limits.ts).

import type { Failure, OperationParts } from "../../../../node/handle.ts";
import type { RedisCommand, RedisTransaction } from "../../../../wire/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import type { Execution } from "../execution/execution.ts";
import { AbortingError } from "../limits.ts";
import { type CommandResults, plainReads, postponed, replyTo } from "../execution/run-commands.ts";
import type { BlockingAttempts } from "../blocking/attempts.ts";

/** Clients must not be told that nothing was done. */
function demoted(reply: Reply): Reply {
  return reply instanceof AbortingError ? new ErrorReply(reply.message) : reply;
}

/** In place of `runCommands`. */
export function runCommandsSeparately(
  request: RedisTransaction,
  execution: Execution,
  attempts: BlockingAttempts | undefined,
  parts: OperationParts,
): CommandResults {
  const { commands, isPipeline, mayEndEarly, messages } = request;
  const { first } = parts;
  const eventEnds: number[] = [];
  const replies: Reply[] = [];
  const joined = new Set(request.joined);
  const isOneTransaction = !isPipeline && commands.length + messages.length > 1;
  let isPostponed = false;
  let hasEnded = false;
  for (let at = first; at < commands.length; at++) {
    if (!joined.has(at)) {
      const isOver = isPipeline && at > first && (parts.isLong || execution.isLong);
      isPostponed =
        hasEnded || (isOver && mayEndEarly && (parts.isVeryLong || execution.isVeryLong));
      if (isOver && !isPostponed) {
        parts.leave(at);
        break;
      }
    }
    const { databaseIndex, name, args } = commands[at] as RedisCommand;
    const isJoined = joined.has(at) || joined.has(at + 1);
    const isBrief = mayEndEarly && plainReads.has(name) && !isJoined;
    const hasTime: boolean = !isPostponed && execution.hasTime;
    const failure: Failure | undefined = hasTime ? parts.begin(isBrief) : "postponed";
    if (failure === undefined) {
      replies.push(demoted(attempts?.take(at) ?? execution.run(databaseIndex, name, args)));
      execution.calledByScripts?.endCommand(at - first);
    } else {
      const reply = isPostponed ? postponed : replyTo(failure);
      replies.push(isJoined || isOneTransaction ? demoted(reply) : reply);
      hasEnded ||= mayEndEarly && failure === "tooLarge";
    }
    eventEnds.push(execution.events.length);
  }
  parts.end();
  return { replies, eventEnds };
}
