// What Memcached clients are told when the member refuses or fails.

import { type ErrorCode, InternalError, QuorateError, StorageError } from "../../base/index.ts";
import { noRoomForReply } from "../../net/listener/index.ts";
import { Refusal } from "./commands/result.ts";

/** Of the binary protocol. */
export const statuses = {
  success: 0,
  notFound: 1,
  exists: 2,
  tooLarge: 3,
  invalidArguments: 4,
  notStored: 5,
  notNumeric: 6,
  authenticationFailed: 0x20,
  unknownCommand: 0x81,
  outOfMemory: 0x82,
  internalError: 0x84,
  temporaryFailure: 0x86,
} as const;

const notLoggedIn = new Refusal("CLIENT_ERROR unauthenticated", statuses.authenticationFailed);

export const outOfMemory: Refusal = new Refusal(
  "SERVER_ERROR out of memory storing object",
  statuses.outOfMemory,
);
export const noRoom: Refusal = new Refusal(`SERVER_ERROR ${noRoomForReply}`, statuses.outOfMemory);
export const notPermitted: Refusal = new Refusal(
  "CLIENT_ERROR permission denied",
  statuses.authenticationFailed,
);
export const internalError: Refusal = new Refusal(
  "SERVER_ERROR internal error",
  statuses.internalError,
);
export const tooLarge: Refusal = new Refusal(
  "SERVER_ERROR object too large for cache",
  statuses.tooLarge,
);

const refusals: Partial<Record<ErrorCode, Refusal>> = {
  noSpace: outOfMemory,
  permissionDenied: notPermitted,
  invalidAuthToken: notLoggedIn,
  authOldRevision: notLoggedIn,
  userEmpty: notLoggedIn,
  requestTooLarge: tooLarge,
};

const wrongLogin = new Refusal(
  "CLIENT_ERROR authentication failure",
  statuses.authenticationFailed,
);
const wrongLoginCodes: ReadonlySet<ErrorCode> = new Set([
  "authFailed",
  "authNotEnabled",
  "noPasswordUser",
  "userEmpty",
]);

/** A client that is told of a wrong password during an outage would not try again. */
export function refusalOfLogin(error: unknown): Refusal {
  return error instanceof QuorateError && wrongLoginCodes.has(error.code)
    ? wrongLogin
    : refusalOf(error);
}

export function refusalOfCode(code: ErrorCode): Refusal {
  return refusals[code] ?? refusalOf(new QuorateError(code));
}

/**
 * The answer for anything that the member threw or rejected with. What is no answer (a breached
 * assertion, a TypeError) is thrown again from a microtask, so that it is never hidden.
 */
export function refusalOf(error: unknown): Refusal {
  if (error instanceof QuorateError) {
    const text = error.message.replace(/^\w+: /, "");
    return refusals[error.code] ?? new Refusal(`SERVER_ERROR ${text}`, statuses.temporaryFailure);
  }
  if (error instanceof StorageError) {
    // The member ends by itself.
    return refusalOf(new QuorateError("stopped"));
  }
  if (!(error instanceof InternalError)) {
    queueMicrotask(() => {
      throw error;
    });
  }
  return internalError;
}
