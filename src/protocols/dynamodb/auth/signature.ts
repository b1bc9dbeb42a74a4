// Reads what a request says of its signature (AWS Signature Version 4), from its Authorization
// header or from its query string.

import { queryOf } from "../../../net/http/index.ts";
import type { HttpRequest } from "../../../net/http2/contract.ts";
import { DynamoDbError } from "../errors.ts";

export const algorithm = "AWS4-HMAC-SHA256";
export const targetHeader = "x-amz-target";

export interface Signature {
  readonly accessKeyId: string;
  /** Like "20270131". */
  readonly day: string;
  readonly region: string;
  readonly service: string;
  /** Names, with ";" between them. */
  readonly signedHeaders: string;
  /** In hexadecimal digits. */
  readonly digest: string;
  /** Undefined for a signature in the header. */
  readonly query: URLSearchParams | undefined;
}

const parameters = ["Credential", "SignedHeaders", "Signature"] as const;
const patterns = parameters.map((name) => new RegExp(`[ ,]${name}=([^ ,]+)`));

export function incompleteSignature(message: string): DynamoDbError {
  return new DynamoDbError("IncompleteSignatureException", message);
}

/** The operation, such as "DynamoDB_20120810.GetItem". Presigners move it to the query string. */
export function targetOf(request: HttpRequest): string | undefined {
  return request.header(targetHeader) ?? targetInQuery(request);
}

export function targetInQuery(request: HttpRequest): string | undefined {
  return request.path.startsWith("/?")
    ? queryOf(request)
        .entries()
        .find(([name]) => name.toLowerCase() === targetHeader)?.[1]
    : undefined;
}

/** Undefined for a request without one. Throws DynamoDbError for one that does not parse. */
export function signatureOf(
  request: HttpRequest,
  authorization: string | undefined,
): Signature | undefined {
  const query = request.path.includes("?") ? queryOf(request) : undefined;
  if (query?.has("X-Amz-Algorithm") !== true) {
    return authorization === undefined ? undefined : fromHeader(authorization);
  }
  if (authorization !== undefined) {
    throw new DynamoDbError(
      "InvalidSignatureException",
      "Found both 'X-Amz-Algorithm' as a query-string param and 'Authorization' as HTTP header.",
    );
  }
  checkAlgorithm(query.get("X-Amz-Algorithm") === algorithm);
  const values = parameters.map((name) => query.get(`X-Amz-${name}`) ?? undefined);
  return assemble(values, query);
}

function fromHeader(authorization: string): Signature {
  checkAlgorithm(authorization.startsWith(`${algorithm} `));
  const values = patterns.map((pattern) => pattern.exec(authorization)?.[1]);
  return assemble(values, undefined);
}

function checkAlgorithm(isKnown: boolean): void {
  if (!isKnown) {
    throw incompleteSignature(`Unsupported AWS 'algorithm': only ${algorithm} is supported.`);
  }
}

/** `values` are those of `parameters`. */
function assemble(
  values: readonly (string | undefined)[],
  query: URLSearchParams | undefined,
): Signature {
  const [credential, signedHeaders, digest] = values;
  if (credential === undefined || signedHeaders === undefined || digest === undefined) {
    const complaints = parameters
      .filter((_, at) => values[at] === undefined)
      .map((name) =>
        query === undefined
          ? `Authorization header requires '${name}' parameter.`
          : `AWS query-string parameters must include 'X-Amz-${name}'.`,
      );
    throw incompleteSignature(complaints.join(" "));
  }
  const scope = credential.split("/");
  if (scope.length !== 5) {
    throw incompleteSignature(
      "Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/term",
    );
  }
  const [accessKeyId = "", day = "", region = "", service = ""] = scope;
  return { accessKeyId, day, region, service, signedHeaders, digest, query };
}
