// AWS's words for what the member refuses or fails to do.

import { type ErrorWords, outageOf, translateError } from "../../../admission/index.ts";
import { InternalError, QuorateError, StorageError } from "../../../base/index.ts";
import { noMemoryForReplyText } from "../../../net/listener/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import { TableError } from "../../../state/tables/index.ts";
import { unrecognizedClient } from "../auth/callers.ts";
import type { Input } from "../context.ts";
import { DynamoDbError, validationError } from "../errors.ts";
import type { Refusal } from "./replies.ts";

/** What is known of a request by the time it fails. */
export interface Attempt {
  readonly operation: string;
  user: string;
  input: Input | undefined;
}

export const unknownOperation: Refusal = new DynamoDbError(
  "UnknownOperationException",
  "Unknown operation: Quorate does not have it, or the request is no POST with X-Amz-Target",
);
export const notUpgraded: DynamoDbError = new DynamoDbError(
  "ServiceUnavailable",
  "The cluster is being upgraded: it has tables once all members run Quorate 0.3.0 or later",
);
export const noMemoryForReply: Refusal = new DynamoDbError(
  "ServiceUnavailable",
  noMemoryForReplyText,
);

/** SDKs send the request again. */
function serverError(text: string): Refusal {
  return new DynamoDbError("InternalServerError", text);
}

const words: ErrorWords<Refusal> = {
  unauthenticated: unrecognizedClient,
  byCode: {
    clusterUpgrading: notUpgraded,
    noSpace: new DynamoDbError(
      "LimitExceededException",
      "The tables have reached their quota: delete items or tables, or raise --quota-table-bytes",
    ),
    requestTooLarge: validationError("The request is too large to be replicated"),
    tooManyRequests: new DynamoDbError(
      "ThrottlingException",
      "Rate of requests exceeds the allowed throughput.",
    ),
  },
  other: serverError,
  internal: serverError("Internal server error"),
};

/** For anything that was thrown or rejected with. A fault fails only the request that hit it. */
export function refusalOf(error: unknown, attempt: Attempt, handle: NodeHandle): Refusal {
  if (error instanceof DynamoDbError || error instanceof TableError) {
    return error;
  }
  if (error instanceof QuorateError) {
    return refusalByCircumstance(error, attempt, handle) ?? translateError(error, words);
  }
  if (error instanceof StorageError || error instanceof InternalError) {
    return translateError(error, words);
  }
  handle.reportFault(`dynamodb ${attempt.operation}`, error);
  return words.internal;
}

function refusalByCircumstance(
  { code }: QuorateError,
  attempt: Attempt,
  handle: NodeHandle,
): Refusal | undefined {
  if (code === "permissionDenied") {
    return accessDenied(attempt);
  }
  if (code === "userEmpty") {
    // The request was let in before this member knew. Its signature may well be good.
    return serverError("authentication was enabled meanwhile");
  }
  // Too many requests wait for a leader. Throttling would blame the client, and trip its alarms.
  const outage = code === "tooManyRequests" ? outageOf(handle) : undefined;
  return outage && translateError(new QuorateError(outage), words);
}

function accessDenied({ operation, user, input }: Attempt): Refusal {
  const table = input?.["TableName"];
  const resource = typeof table === "string" ? ` on resource: ${table}` : "";
  return new DynamoDbError(
    "AccessDeniedException",
    `User: ${user} is not authorized to perform: dynamodb:${operation}${resource} because no ` +
      "role of it has that permission on the key dynamodb/<table name>",
  );
}
