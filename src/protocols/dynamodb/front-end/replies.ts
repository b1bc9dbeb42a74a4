// Encodes replies and errors as AWS's JSON protocol has them.

import { randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";
import type { HttpReply } from "../../../net/http2/contract.ts";
import type { Reply } from "../context.ts";
import type { DynamoDbError } from "../errors.ts";

/** What a client is told of an error. */
export type Refusal = Pick<DynamoDbError, "type" | "message" | "extra">;

const contentType = ["content-type", "application/x-amz-json-1.0"] as const;
/** Without it an SDK uses up its retries within a tenth of a second. */
const retryAfter = ["x-amz-retry-after", "1000"] as const;

const coralService = "com.amazon.coral.service";
/** Of the errors that are not DynamoDB's own. */
const namespaces: ReadonlyMap<string, string> = new Map([
  ["ValidationException", "com.amazon.coral.validate"],
  ["ThrottlingException", "com.amazon.coral.availability"],
  ["AccessDeniedException", coralService],
  ["IncompleteSignatureException", coralService],
  ["InvalidSignatureException", coralService],
  ["MissingAuthenticationTokenException", coralService],
  ["RequestEntityTooLargeException", coralService],
  ["SerializationException", coralService],
  ["UnknownOperationException", coralService],
  ["UnrecognizedClientException", coralService],
]);
/** Their text is in the member `Message`, that of the others in `message`. */
const capitalized: ReadonlySet<string> = new Set([
  "AccessDeniedException",
  "IdempotentParameterMismatchException",
  "SerializationException",
  "TransactionCanceledException",
  "TransactionInProgressException",
]);
/** All others have 400. */
const statuses: ReadonlyMap<string, number> = new Map([
  ["RequestEntityTooLargeException", 413],
  ["InternalServerError", 500],
  ["ServiceUnavailable", 503],
]);

const requestIdPrefix = randomBytes(18).toString("hex").toUpperCase();
/** It has 16 digits, so that an id has 52 characters as at AWS. */
let requestNumber = 1e15;

export function successReply(reply: Reply): HttpReply {
  return encode(200, reply);
}

export function errorReply({ type, message, extra }: Refusal): HttpReply {
  const namespace = namespaces.get(type) ?? "com.amazonaws.dynamodb.v20120810";
  const text = capitalized.has(type) ? { Message: message } : { message };
  const reply = encode(statuses.get(type) ?? 400, {
    __type: `${namespace}#${type}`,
    ...text,
    ...extra,
  });
  return reply.status < 500 ? reply : { ...reply, headers: [...reply.headers, retryAfter] };
}

function encode(status: number, reply: Reply): HttpReply {
  const body = reply instanceof Uint8Array ? reply : Buffer.from(JSON.stringify(reply));
  const headers = [
    contentType,
    ["x-amzn-requestid", `${requestIdPrefix}${requestNumber++}`],
    ["x-amz-crc32", String(crc32(body))],
  ] as const;
  return { status, headers, body };
}
