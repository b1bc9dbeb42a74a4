// Memcached's words for what the member refuses or fails to do.

import { type ErrorWords, translateError } from "../../admission/index.ts";
import { type ErrorCode, QuorateError } from "../../base/index.ts";
import { noMemoryForReplyText } from "../../net/listener/index.ts";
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

export const outOfMemory: Refusal = new Refusal(
  "SERVER_ERROR out of memory storing object",
  statuses.outOfMemory,
);
export const noMemoryForReply: Refusal = new Refusal(
  `SERVER_ERROR ${noMemoryForReplyText}`,
  statuses.outOfMemory,
);
export const notPermitted: Refusal = new Refusal(
  "CLIENT_ERROR permission denied",
  statuses.authenticationFailed,
);
export const internalError: Refusal = new Refusal(
  "SERVER_ERROR internal error",
  statuses.internalError,
);
export const readOnly: Refusal = new Refusal(
  "SERVER_ERROR this cluster is the destination of make-mirror, and takes no writes",
  statuses.temporaryFailure,
);
export const tooLarge: Refusal = new Refusal(
  "SERVER_ERROR object too large for cache",
  statuses.tooLarge,
);

const words: ErrorWords<Refusal> = {
  unauthenticated: new Refusal("CLIENT_ERROR unauthenticated", statuses.authenticationFailed),
  byCode: { noSpace: outOfMemory, permissionDenied: notPermitted, requestTooLarge: tooLarge },
  other: (text) => new Refusal(`SERVER_ERROR ${text}`, statuses.temporaryFailure),
  internal: internalError,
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

/** The answer for anything that the member threw or rejected with. */
export function refusalOf(error: unknown): Refusal {
  return translateError(error, words);
}
