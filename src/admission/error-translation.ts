// Translates whatever the member throws or rejects with into a protocol's own words.

import { type ErrorCode, InternalError, QuorateError, StorageError } from "../base/index.ts";

export interface ErrorWords<Refusal> {
  /** For a client that has not logged in, or whose login is no longer valid. */
  readonly unauthenticated: Refusal;
  /** Those for which the protocol has a word that its clients act on. */
  readonly byCode: Partial<Record<ErrorCode, Refusal>>;
  /** For all other codes. `text` is like "request timed out". */
  readonly other: (text: string) => Refusal;
  /** For a fault of the program, of which clients are told no more. */
  readonly internal: Refusal;
}

const unauthenticatedCodes: ReadonlySet<ErrorCode> = new Set([
  "invalidAuthToken",
  "authOldRevision",
  "userEmpty",
]);

/**
 * What is no refusal (a breached assertion, a TypeError) is thrown again from a microtask, so that
 * it is never hidden.
 */
export function translateError<Refusal>(error: unknown, words: ErrorWords<Refusal>): Refusal {
  if (error instanceof QuorateError) {
    return unauthenticatedCodes.has(error.code)
      ? words.unauthenticated
      : (words.byCode[error.code] ?? words.other(error.message.replace(/^\w+: /, "")));
  }
  if (error instanceof StorageError) {
    // The member ends by itself.
    return translateError(new QuorateError("stopped"), words);
  }
  if (!(error instanceof InternalError)) {
    queueMicrotask(() => {
      throw error;
    });
  }
  return words.internal;
}
