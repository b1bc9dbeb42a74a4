// Redis' words for what the member refuses or fails to do.

import { type ErrorWords, translateError } from "../../admission/index.ts";
import { AbortingError } from "./commands/limits.ts";
import { ErrorReply, type Reply } from "./resp/reply.ts";

export const notLoggedIn = "NOAUTH Authentication required.";
export const wrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";

/** Clients act on the first word. */
const words: ErrorWords<string> = {
  unauthenticated: notLoggedIn,
  byCode: {
    noSpace: "OOM command not allowed when used memory > 'maxmemory'.",
    permissionDenied: "NOPERM No permissions to access a key",
    authFailed: wrongPassword,
    noPasswordUser: wrongPassword,
    requestTooLarge: "ERR request is too large: see --max-request-bytes of the server",
    noLeader: "CLUSTERDOWN The cluster has no leader",
    corrupt: "MISCONF Members of the cluster have different data, so writes are refused",
  },
  other: (text) => `ERR ${text}`,
  internal: "ERR internal error",
};

export class AbortedTransaction extends ErrorReply {}

/** For an EXEC that is refused. */
export function abortedBy({ message }: ErrorReply): ErrorReply {
  const reason = message.replace(/^ERR /, "");
  return new AbortedTransaction(`EXECABORT Transaction discarded because of: ${reason}`);
}

/** What EXEC answers in place of these replies to its commands; undefined if they stand. */
export function abortOf(replies: readonly Reply[]): ErrorReply | undefined {
  const error = replies.find((reply) => reply instanceof AbortingError);
  return error && abortedBy(error);
}

/** The reply for anything that a command threw or rejected with. */
export function errorReplyOf(error: unknown): ErrorReply {
  return error instanceof ErrorReply ? error : new ErrorReply(translateError(error, words));
}
