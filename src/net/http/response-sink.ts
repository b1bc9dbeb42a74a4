// A streamed HTTP/1.1 response.
//
// Each write becomes one HTTP chunk, however large, since clients such as etcd3gw take a chunk for
// a message. node:http would make a chunk of every write to the connection.

import type { ServerResponse } from "node:http";
import { totalLength } from "../../base/index.ts";
import type { HttpReply, HttpText } from "../http2/contract.ts";
import type { HttpConnections } from "./connections.ts";
import type { PiecewiseWriter } from "./piecewise-writer.ts";
import { flatHeaders, type HttpSink } from "./reply.ts";

const chunkEnd = Buffer.from("\r\n");
const lastChunk = Buffer.from("0\r\n\r\n");

export class ResponseSink implements HttpSink {
  readonly #connections: HttpConnections;
  readonly #response: ServerResponse;
  readonly #writer: PiecewiseWriter;
  /** Not for clients of HTTP/1.0. */
  #isChunked = false;

  constructor(connections: HttpConnections, response: ServerResponse) {
    this.#connections = connections;
    this.#response = response;
    this.#writer = connections.writer(response.req.socket, response);
  }

  get queuedBytes(): number {
    return this.#writer.queuedBytes;
  }

  start(status: number, headers: HttpReply["headers"]): void {
    this.#response.writeHead(status, flatHeaders(headers));
    this.#isChunked = this.#response.chunkedEncoding;
    this.#response.chunkedEncoding = false;
  }

  write(text: HttpText): boolean {
    const writer = this.#writer;
    if (typeof text === "string") {
      const chunk = this.#isChunked ? `${chunkHead(Buffer.byteLength(text))}${text}\r\n` : text;
      return writer.write(Buffer.from(chunk));
    }
    const head = Buffer.from(chunkHead(totalLength(text)));
    return writer.writeAll(this.#isChunked ? [head, ...text, chunkEnd] : text);
  }

  hasCapacity(): boolean {
    return !this.#response.destroyed;
  }

  hold(bytes: number): void {
    this.#writer.hold(bytes);
  }

  end(): void {
    if (this.#isChunked) {
      this.#writer.write(lastChunk);
    }
    this.#writer.end();
  }

  abort(): void {
    this.#response.destroy();
  }

  replyInstead(reply: HttpReply): void {
    this.#connections.send(this.#response, reply);
  }

  onDrain(callback: () => void): void {
    this.#writer.onDrain(callback);
  }
}

function chunkHead(sizeBytes: number): string {
  return `${sizeBytes.toString(16)}\r\n`;
}
