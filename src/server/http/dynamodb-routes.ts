// DynamoDB's API among the HTTP routes: the rules of access before it, CORS for its headers, and
// what else an address answers that serves it alone.

import { outageOf, type WatchedMember } from "../../admission/index.ts";
import {
  type AccessRules,
  type DirectRoute,
  errorReply,
  type HttpHandler,
  pathOf,
  textReply,
} from "../../net/http/index.ts";
import type { HttpReply, HttpRequest } from "../../net/http2/contract.ts";
import { bodyRule, type DynamoDbService, isForDynamoDb } from "../../protocols/dynamodb/index.ts";

const allowHeaders = "access-control-allow-headers";
const exposeHeaders = [
  "access-control-expose-headers",
  "date, x-amzn-requestid, x-amz-crc32, x-amz-retry-after",
] as const;

export class DynamoDbRoutes implements DirectRoute {
  readonly header = bodyRule.header;
  readonly #service: DynamoDbService;
  readonly #access: AccessRules;
  readonly #member: WatchedMember;

  constructor(service: DynamoDbService, access: AccessRules, member: WatchedMember) {
    this.#service = service;
    this.#access = access;
    this.#member = member;
  }

  /** Whether a request on a shared address is for `handle`. */
  takes(request: HttpRequest): boolean {
    return isForDynamoDb(request) || askedHeadersOf(request)?.includes(this.header) === true;
  }

  readonly handle: HttpHandler = (request) => {
    const access = this.#access;
    const refusal = access.hostRefusal(request) ?? access.pageRefusal(request);
    if (refusal !== undefined) {
      return refusal;
    }
    const cors = access.corsHeaders(request);
    if (request.method === "OPTIONS") {
      // Each SDK has headers of its own.
      const asked = [allowHeaders, askedHeadersOf(request) ?? ""] as const;
      const headers = cors.map((each) => (each[0] === allowHeaders ? asked : each));
      return { status: 200, headers, body: new Uint8Array(0) };
    }
    const isProbe = request.method !== "POST" && pathOf(request) === "/" && !isForDynamoDb(request);
    const reply = isProbe ? this.#health() : this.#service.handle(request);
    return cors.length === 0 ? reply : withHeaders([...cors, exposeHeaders], reply);
  };

  /** Load balancers ask for it. */
  #health(): HttpReply {
    const outage = outageOf(this.#member);
    return outage === undefined
      ? textReply("healthy: dynamodb.us-east-1.amazonaws.com ")
      : errorReply(503, `unhealthy: ${outage}`);
  }
}

/** Those that a browser's preflight request names. */
function askedHeadersOf(request: HttpRequest): string | undefined {
  return request.header("access-control-request-headers")?.toLowerCase();
}

async function withHeaders(
  added: HttpReply["headers"],
  pending: HttpReply | Promise<HttpReply>,
): Promise<HttpReply> {
  const reply = await pending;
  return { ...reply, headers: [...added, ...reply.headers] };
}
