// Reads the header fields of a request: which method is asked for, or why the request is refused.
// The result is immutable, so requests with the same header block share it.

import { type GrpcStatus, grpcStatus } from "../../base/index.ts";
import type { MethodHandler, Service } from "./contract.ts";
import { acceptedEncodings, isEncodingKnown, unknownEncoding } from "./grpc/gzip.ts";
import {
  decodeBinaryValue,
  isGrpcContentType,
  parseTimeout,
  timeoutFault,
} from "./grpc/grpc-text.ts";
import { fieldKind, type HeaderField } from "./hpack/tables.ts";

/** Where a request goes. */
export type Target =
  | MethodHandler
  | { readonly kind: "http" }
  | {
      readonly kind: "refused";
      readonly httpStatus: number;
      readonly status: GrpcStatus;
      readonly message: string;
      readonly headers?: readonly (readonly [string, string])[];
    };

/** A call with less time than this is over before its handler could run, as in grpc-go. */
const shortestTimeoutMs = 0.1;
/** Of a path that nobody knows. */
const shownCharactersMax = 300;

/** The registered methods by path. */
export class Router {
  readonly #targets = new Map<string, Target>();
  readonly #services = new Set<string>();

  register(service: Service): void {
    this.#services.add(service.name);
    for (const [name, method] of Object.entries(service.methods)) {
      this.#targets.set(`/${service.name}/${name}`, method);
    }
  }

  /** The method, or the refusal in grpc-go's words. */
  resolve(path: string): Target {
    return this.#targets.get(path) ?? this.#unknown(path);
  }

  #unknown(asked: string): Target {
    // Shown in part: an answer is not to be many times what it answers.
    const path = asked.length > shownCharactersMax ? asked.slice(0, shownCharactersMax) : asked;
    const slash = path.lastIndexOf("/");
    if (!path.startsWith("/") || slash <= 0) {
      return unimplemented(`malformed method name: ${JSON.stringify(path)}`);
    }
    const service = path.slice(1, slash);
    return unimplemented(
      this.#services.has(service)
        ? `unknown method ${path.slice(slash + 1)} for service ${service}`
        : `unknown service ${service}`,
    );
  }
}

function unimplemented(message: string): Target {
  return { kind: "refused", httpStatus: 200, status: grpcStatus.unimplemented, message };
}

function refused(httpStatus: number, message: string): Target {
  return { kind: "refused", httpStatus, status: grpcStatus.internal, message };
}

export interface RequestHead {
  readonly fields: readonly HeaderField[];
  readonly method: string;
  readonly path: string;
  readonly authority: string;
  /** Time the client gives, milliseconds; -1 for none. */
  readonly timeoutMs: number;
  /** grpc-encoding; "identity" when absent. */
  readonly encoding: string;
  /** -1 for none. */
  readonly contentLength: number;
  readonly target: Target;
}

export function isLongLived({ target }: RequestHead): boolean {
  return (target.kind === "unary" || target.kind === "stream") && target.isLongLived === true;
}

/** The first value of a header; "-bin" values decoded. */
export function headerValue(head: RequestHead, name: string): string | undefined {
  for (const field of head.fields) {
    if (field.name === name) {
      return name.endsWith("-bin") ? decodeBinaryValue(field.value) : field.value;
    }
  }
  return undefined;
}

interface HeadFields {
  method: string | undefined;
  scheme: string | undefined;
  path: string | undefined;
  authority: string | undefined;
  contentType: string | undefined;
  timeout: string | undefined;
  encoding: string | undefined;
  contentLength: string | undefined;
}

/**
 * Reads a request's fields; undefined when they are malformed (RFC 9113 section 8.1.1: a stream
 * error). `servesHttp` tells whether requests that are not gRPC have someone to go to.
 */
export function readHead(
  fields: readonly HeaderField[],
  router: Router,
  servesHttp: boolean,
): RequestHead | undefined {
  const head = collectHeadFields(fields);
  if (head === undefined) {
    return undefined;
  }
  const { method, path, scheme, contentLength } = head;
  if (method === undefined || scheme === undefined || path === undefined || path === "") {
    return undefined;
  }
  if (contentLength !== undefined && !/^\d{1,15}$/.test(contentLength)) {
    return undefined;
  }
  const timeoutMs = head.timeout === undefined ? -1 : parseTimeout(head.timeout);
  return {
    fields,
    method,
    path,
    authority: head.authority ?? "",
    timeoutMs: timeoutMs ?? -1,
    encoding: head.encoding ?? "identity",
    contentLength: contentLength === undefined ? -1 : Number(contentLength),
    target: targetOf(head, path, timeoutMs, router, servesHttp),
  };
}

/** The order of these checks, and their words, are grpc-go's. */
function targetOf(
  head: HeadFields,
  path: string,
  timeoutMs: number | undefined,
  router: Router,
  servesHttp: boolean,
): Target {
  const contentType = head.contentType ?? "";
  if (!isGrpcContentType(contentType)) {
    return servesHttp
      ? { kind: "http" }
      : refused(415, `invalid gRPC request content-type ${JSON.stringify(contentType)}`);
  }
  if (head.method !== "POST") {
    const method = JSON.stringify(head.method);
    return refused(405, `Received a HEADERS frame with :method ${method} which should be POST`);
  }
  if (timeoutMs === undefined) {
    return refused(400, `malformed grpc-timeout: ${timeoutFault(head.timeout ?? "")}`);
  }
  if (timeoutMs >= 0 && timeoutMs < shortestTimeoutMs) {
    const status = grpcStatus.deadlineExceeded;
    return { kind: "refused", httpStatus: 200, status, message: "context deadline exceeded" };
  }
  const target = router.resolve(path);
  const { encoding = "identity" } = head;
  if (target.kind === "refused" || isEncodingKnown(encoding)) {
    return target;
  }
  const { status, message } = unknownEncoding(encoding);
  const headers = [["grpc-accept-encoding", acceptedEncodings]] as const;
  return { kind: "refused", httpStatus: 200, status, message, headers };
}

/** Undefined when a field is malformed, doubled where it must not be, or out of order. */
function collectHeadFields(fields: readonly HeaderField[]): HeadFields | undefined {
  const head: HeadFields = {
    method: undefined,
    scheme: undefined,
    path: undefined,
    authority: undefined,
    contentType: undefined,
    timeout: undefined,
    encoding: undefined,
    contentLength: undefined,
  };
  let regular = false;
  for (const field of fields) {
    const slot = slotOfKind[field.kind];
    if (slot === undefined) {
      if (field.kind === fieldKind.malformed) {
        return undefined;
      }
      regular = true;
      continue;
    }
    const pseudo = field.kind <= fieldKind.authority;
    if (head[slot] !== undefined || (pseudo && regular)) {
      return undefined;
    }
    regular ||= !pseudo;
    head[slot] = field.value;
  }
  return head;
}

const slotOfKind: readonly (keyof HeadFields | undefined)[] = [
  undefined,
  "method",
  "scheme",
  "path",
  "authority",
  "contentType",
  "timeout",
  "encoding",
  "contentLength",
  undefined,
];

/** Whether a block may be the trailers of a request: no pseudo-headers, nothing malformed. */
export function areTrailers(fields: readonly HeaderField[]): boolean {
  return fields.every(
    ({ kind }) =>
      kind === fieldKind.other || (kind > fieldKind.authority && kind !== fieldKind.malformed),
  );
}
