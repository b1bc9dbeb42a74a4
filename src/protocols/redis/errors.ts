// What Redis clients are told when the member refuses or fails.

import { type ErrorCode, InternalError, QuorateError, StorageError } from "../../base/index.ts";
import { AbortingError } from "./commands/limits.ts";
import { ErrorReply, type Reply } from "./resp/reply.ts";

export const notLoggedIn = "NOAUTH Authentication required.";
export const wrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";

/** Clients act on the first word. All other codes are told in our words. */
const texts: Partial<Record<ErrorCode, string>> = {
  noSpace: "OOM command not allowed when used memory > 'maxmemory'.",
  permissionDenied: "NOPERM No permissions to access a key",
  invalidAuthToken: notLoggedIn,
  authOldRevision: notLoggedIn,
  userEmpty: notLoggedIn,
  authFailed: wrongPassword,
  noPasswordUser: wrongPassword,
  requestTooLarge: "ERR request is too large: see --max-request-bytes of the server",
  noLeader: "CLUSTERDOWN The cluster has no leader",
  corrupt: "MISCONF Members of the cluster have different data, so writes are refused",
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

/**
 * The answer for anything that a command threw or rejected with. An error that is no answer (a
 * breached assertion, a TypeError) is thrown again from a microtask, so that it is never hidden.
 */
export function errorReplyOf(error: unknown): ErrorReply {
  if (error instanceof ErrorReply) {
    return error;
  }
  if (error instanceof QuorateError) {
    const text = error.message.replace(/^\w+: /, "");
    return new ErrorReply(texts[error.code] ?? `ERR ${text}`);
  }
  if (error instanceof StorageError) {
    // The member ends by itself.
    return errorReplyOf(new QuorateError("stopped"));
  }
  if (!(error instanceof InternalError)) {
    queueMicrotask(() => {
      throw error;
    });
  }
  return new ErrorReply("ERR internal error");
}
