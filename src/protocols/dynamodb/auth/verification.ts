// Verifies the signature of a request against the secret of its access key.

import { hash, subtle, timingSafeEqual } from "node:crypto";
import { pathOf, queryOf } from "../../../net/http/index.ts";
import type { HttpRequest } from "../../../net/http2/contract.ts";
import { DynamoDbError } from "../errors.ts";
import {
  incompleteSignature,
  type Signature,
  targetHeader,
  targetInQuery,
  targetOf,
} from "./signature.ts";
import { expectedDigestOf } from "./signer.ts";

/** @limit dynamodb: Difference between a signature's time and the member's. It is refused. */
const skewMsMax = 15 * 60 * 1_000;
/** Of a presigned URL. */
const lifeSecondsMax = 7 * 24 * 60 * 60;
/** Larger bodies are hashed in the thread pool. */
const hashedAtOnceBytesMax = 256 * 1024;

const basicTime = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;

function invalidSignature(message: string): DynamoDbError {
  return new DynamoDbError("InvalidSignatureException", message);
}

/** Rejects with DynamoDbError. */
export async function verify(
  request: HttpRequest,
  signature: Signature,
  secret: string,
  nowMs: number,
): Promise<void> {
  const signedMs = signingTimeOf(request, signature);
  const time = basicTimeOf(signedMs);
  checkScope(signature, time);
  checkAge(signedMs, lifeMsOf(signature), nowMs);
  const content = {
    path: pathOf(request),
    query: valuesByName(queryOf(request)),
    headers: signedHeadersOf(request, signature),
    // Never the hash that a header claims, nor "UNSIGNED-PAYLOAD".
    bodyHash: await hashOf(request.body),
    time,
  };
  const expected = await expectedDigestOf(content, signature, secret);
  const isWellFormed = /^[0-9a-f]{64}$/.test(signature.digest);
  if (!isWellFormed || !timingSafeEqual(expected, Buffer.from(signature.digest, "hex"))) {
    throw invalidSignature(
      "The request signature we calculated does not match the signature you provided. Check your " +
        "AWS Secret Access Key and signing method. Consult the service documentation for details.",
    );
  }
}

/** `getAll` for each name would let a stranger's long query string take quadratic time. */
function valuesByName(parameters: URLSearchParams): Record<string, string[]> {
  const values = new Map<string, string[]>();
  parameters.forEach((value, name) => values.getOrInsert(name, []).push(value));
  return Object.fromEntries(values);
}

async function hashOf(body: Uint8Array): Promise<string> {
  return body.length <= hashedAtOnceBytesMax
    ? hash("sha256", body)
    : Buffer.from(await subtle.digest("SHA-256", body as Uint8Array<ArrayBuffer>)).toString("hex");
}

function basicTimeOf(timeMs: number): string {
  return new Date(timeMs).toISOString().replaceAll(/[-:]|\.\d+/g, "");
}

function signingTimeOf(request: HttpRequest, { query }: Signature): number {
  const text = query?.get("X-Amz-Date") ?? request.header("x-amz-date") ?? request.header("date");
  if (text === undefined) {
    throw incompleteSignature(
      "Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' header.",
    );
  }
  const timeMs = Date.parse(text.replace(basicTime, "$1-$2-$3T$4:$5:$6Z"));
  if (Number.isNaN(timeMs)) {
    throw incompleteSignature("Date must be in ISO-8601 'basic format'.");
  }
  return timeMs;
}

function checkScope({ day, service }: Signature, time: string): void {
  if (service !== "dynamodb") {
    throw invalidSignature("Credential should be scoped to correct service: 'dynamodb'. ");
  }
  if (day !== time.slice(0, 8)) {
    throw invalidSignature(
      "Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date from HTTP.",
    );
  }
}

function lifeMsOf({ query }: Signature): number {
  const text = query?.get("X-Amz-Expires") ?? undefined;
  if (text === undefined) {
    return skewMsMax;
  }
  if (!/^\d+$/.test(text) || Number(text) > lifeSecondsMax) {
    throw incompleteSignature(`X-Amz-Expires must be from 0 to ${lifeSecondsMax} seconds.`);
  }
  return Number(text) * 1_000;
}

/** SDKs correct their clocks by the Date header of such a refusal, and try again. */
function checkAge(signedMs: number, lifeMs: number, nowMs: number): void {
  const comparison = (relation: string, offsetMs: number): string =>
    `${basicTimeOf(signedMs)} is ${relation} than ${basicTimeOf(nowMs + offsetMs)} ` +
    `(${basicTimeOf(nowMs)} ${offsetMs > 0 ? "+" : "-"} ${Math.ceil(Math.abs(offsetMs) / 60_000)} min.)`;
  if (signedMs < nowMs - lifeMs) {
    throw invalidSignature(`Signature expired: ${comparison("now earlier", -lifeMs)}`);
  }
  if (signedMs > nowMs + skewMsMax) {
    throw invalidSignature(`Signature not yet current: ${comparison("still later", skewMsMax)}`);
  }
}

function signedHeadersOf(request: HttpRequest, signature: Signature): Record<string, string> {
  const names = signature.signedHeaders.split(";");
  if (!names.includes("host")) {
    throw incompleteSignature(
      "'Host' or ':authority' must be a 'SignedHeader' in the AWS Authorization.",
    );
  }
  // Else whoever has seen a GetItem could send it again as a DeleteItem.
  if (!names.includes(targetHeader) && targetInQuery(request) !== targetOf(request)) {
    throw incompleteSignature("'X-Amz-Target' must be a 'SignedHeader' in the AWS Authorization.");
  }
  const valueOf = (name: string): string =>
    name === "host" ? request.authority : (request.header(name) ?? "");
  return Object.fromEntries(names.map((name) => [name, valueOf(name)]));
}
