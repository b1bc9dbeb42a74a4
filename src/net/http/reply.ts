// HTTP replies in the exact form of Go's net/http, which probes and scripts written for etcd may
// compare.

import { utf8 } from "../../base/index.ts";
import type { HttpAnswer, HttpReply, HttpRequest, HttpSink } from "../http2/contract.ts";

export type HttpHandler = (request: HttpRequest) => HttpReply | Promise<HttpReply>;

export type { HttpAnswer, HttpRequest, HttpSink };

const plainText = "text/plain; charset=utf-8";

export function reply(status: number, contentType: string, body: string): HttpReply {
  return { status, headers: [["content-type", contentType]], body: utf8(body) };
}

export function textReply(body: string): HttpReply {
  return reply(200, plainText, body);
}

export function jsonReply(value: unknown): HttpReply {
  return reply(200, "application/json", JSON.stringify(value));
}

/** An error as Go's http.Error writes it, newline included. */
export function errorReply(status: number, message: string): HttpReply {
  return {
    status,
    headers: [
      ["content-type", plainText],
      ["x-content-type-options", "nosniff"],
    ],
    body: utf8(`${message}\n`),
  };
}

/** Alternating names and values, as node:http takes them. */
export function flatHeaders(headers: HttpReply["headers"]): string[] {
  const flat: string[] = [];
  for (const [name, value] of headers) {
    flat.push(name, value);
  }
  return flat;
}

export function notFound(): HttpReply {
  return errorReply(404, "404 page not found");
}

export function methodNotAllowed(allowed: string): HttpReply {
  const error = errorReply(405, "Method Not Allowed");
  return { ...error, headers: [["allow", allowed], ...error.headers] };
}

/** Replies with 405 to any method but GET. */
export function onlyGet(handler: HttpHandler): HttpHandler {
  return (request) => (request.method === "GET" ? handler(request) : methodNotAllowed("GET"));
}

/** The parameters after "?" of a request's path. */
export function queryOf(request: HttpRequest): URLSearchParams {
  const at = request.path.indexOf("?");
  return new URLSearchParams(at < 0 ? "" : request.path.slice(at + 1));
}

export function pathOf(request: HttpRequest): string {
  const at = request.path.indexOf("?");
  return at < 0 ? request.path : request.path.slice(0, at);
}
