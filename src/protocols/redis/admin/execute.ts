// Executes a command on the connection or the member, and turns a bug in it into an error reply. If
// that ended the member, a client that sends the command again would end the others too.

import { AssertionError, InternalError, QuorateError, StorageError } from "../../../base/index.ts";
import { type Context, notPermitted, type SessionCommand } from "./command.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";

/** Error replies, and doubts about the disk or the state, which do stop the member. */
const passedOn = [ErrorReply, QuorateError, InternalError, StorageError, AssertionError];

export function executeOnSession(
  session: Session,
  command: SessionCommand,
  args: readonly Uint8Array[],
  context: Context,
): Answer | Promise<Answer> {
  // The permission may have been revoked while the command waited, as in a transaction.
  if (command.flags.includes("admin") && !session.access.mayAdminister(command, args)) {
    throw notPermitted(session, command.name);
  }
  const fail = (error: unknown): never => {
    if (passedOn.some((kind) => error instanceof kind)) {
      throw error;
    }
    context.node.reportFault(command.name, error);
    throw new InternalError(`${command.name} has failed`, { cause: error });
  };
  try {
    const answer = command.execute(session, args, context);
    return answer instanceof Promise ? answer.catch(fail) : answer;
  } catch (error) {
    return fail(error);
  }
}
