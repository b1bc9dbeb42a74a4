// Parses the one kind of HTTP/1.1 request that direct-connection.ts answers: a small POST to "/"
// with a Content-Length, on a connection that stays open. It refuses nothing. Whatever is unusual
// or malformed is left to node:http.

import type { HttpRequest, PeerInfo } from "../http2/contract.ts";
import { countedBytesMin } from "../listener/index.ts";

const headBytesMax = 16 * 1024;
/** Larger bodies must wait for the budget of bytes. */
const bodyBytesMax = countedBytesMin;

const requestLine = Buffer.from("POST / HTTP/1.1\r\n");
const headEnd = Buffer.from("\r\n\r\n");
const wellFormed = /^POST \/ HTTP\/1\.1\r\n(?:[A-Za-z0-9-]+: [ -~]*\r\n)+$/;
const unusual = /\n(?:transfer-encoding:|expect:|upgrade:|connection:(?! keep-alive\r))/;

class SimpleRequest implements HttpRequest {
  readonly method = "POST";
  readonly path = "/";
  readonly peer: PeerInfo;
  readonly authority: string;
  body: Uint8Array = headEnd;
  /** With its head. */
  sizeBytes = 0;
  readonly #head: string;
  readonly #lowerCase: string;

  constructor(head: string, lowerCase: string, peer: PeerInfo) {
    this.#head = head;
    this.#lowerCase = lowerCase;
    this.peer = peer;
    this.authority = this.onlyHeader("host") ?? "";
  }

  header(name: string): string | undefined {
    const at = this.#lowerCase.indexOf(`\n${name}:`);
    const start = at + name.length + 2;
    return at < 0 ? undefined : this.#head.slice(start, this.#head.indexOf("\r", start)).trim();
  }

  /** Undefined, too, for one that comes twice. */
  onlyHeader(name: string): string | undefined {
    const start = `\n${name}:`;
    const isRepeated = this.#lowerCase.includes(start, this.#lowerCase.indexOf(start) + 1);
    return isRepeated ? undefined : this.header(name);
  }
}

/** The request with which `input` begins, if it is simple and has the header `marker`. */
export function parseSimpleRequest(
  input: Buffer,
  marker: string,
  peer: PeerInfo,
): (HttpRequest & { readonly sizeBytes: number }) | "incomplete" | "other" {
  const endAt = input.indexOf(headEnd);
  if (endAt < 0) {
    const length = Math.min(input.length, requestLine.length);
    const mayBeSimple = input.compare(requestLine, 0, length, 0, length) === 0;
    return mayBeSimple && input.length < headBytesMax ? "incomplete" : "other";
  }
  const head = input.toString("latin1", 0, Math.min(endAt + 2, headBytesMax));
  const lowerCase = head.toLowerCase();
  if (head.length === headBytesMax || !wellFormed.test(head) || unusual.test(lowerCase)) {
    return "other";
  }
  const request = new SimpleRequest(head, lowerCase, peer);
  const length = request.onlyHeader("content-length") ?? "";
  const isSmall = /^\d{1,5}$/.test(length) && Number(length) <= bodyBytesMax;
  if (!isSmall || request.authority === "" || request.header(marker) === undefined) {
    return "other";
  }
  const bodyAt = endAt + headEnd.length;
  request.sizeBytes = bodyAt + Number(length);
  request.body = input.subarray(bodyAt, request.sizeBytes);
  return input.length < request.sizeBytes ? "incomplete" : request;
}
