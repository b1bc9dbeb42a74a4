// Backpressure for HTTP/1.1 connections: limits the replies that a client leaves unread.
//
// node:http writes a whole reply to its socket at once, and handles pipelined requests in parallel.
// Here replies are sent one at a time, and large ones in chunks as the socket drains.

import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Writable } from "node:stream";
import type { Logger, WaitMeter } from "../../base/index.ts";
import type { HttpReply } from "../http2/contract.ts";
import {
  type BufferedTotal,
  InputQueue,
  type UnreadLimits,
  UnreadWatch,
  type WatchedSocket,
} from "../listener/index.ts";
import { pieceBytes, PiecewiseWriter, type SendPiece } from "./piecewise-writer.ts";
import { errorReply, flatHeaders } from "./reply.ts";

/** Reading from a connection pauses while this many of its requests are pending. */
const waitingRequestsMax = 64;
/** Replaces a large reply when the budget for all clients' buffered bytes is used up. */
const budgetExhausted = errorReply(503, "too many bytes of replies wait for clients to read them");

export interface ConnectionBounds {
  readonly buffered: BufferedTotal;
  readonly requestWaits?: WaitMeter | undefined;
  readonly limits?: Partial<UnreadLimits> | undefined;
}

class HttpConnection {
  readonly #socket: Socket;
  readonly watched: WatchedSocket;
  #lastReply: Promise<void> = Promise.resolve();
  #waitingCount = 0;

  constructor(socket: Socket, watched: WatchedSocket) {
    this.#socket = socket;
    this.watched = watched;
    // node:http resumes the socket behind each request.
    socket.on("resume", () => this.#pauseIfFull());
  }

  #pauseIfFull(): void {
    if (this.#waitingCount >= waitingRequestsMax) {
      this.#socket.pause();
    }
  }

  /** Resolves when all earlier replies have been sent; never if the client disconnects first. */
  enqueue(response: ServerResponse): Promise<void> {
    const before = this.#lastReply;
    this.#waitingCount++;
    this.#pauseIfFull();
    this.#lastReply = new Promise((resolve) => {
      response.once("finish", () => {
        if (this.#waitingCount-- === waitingRequestsMax) {
          this.#socket.resume();
        }
        // Yields to the event loop: a synchronous reply would otherwise starve other clients.
        setImmediate(resolve);
      });
    });
    return before;
  }
}

export class HttpConnections {
  readonly input = new InputQueue();
  readonly #total: BufferedTotal;
  readonly #connections = new Map<Socket, HttpConnection>();

  constructor(server: Server, { buffered, limits }: ConnectionBounds, logger: Logger) {
    this.#total = buffered;
    const unread = new UnreadWatch(buffered, limits, logger);
    server.on("connection", (socket: Socket) => {
      this.#connections.set(socket, new HttpConnection(socket, unread.watch(socket)));
      socket.once("close", () => this.#connections.delete(socket));
    });
  }

  /** Replies on a connection are sequential: resolves when all before this one have been sent. */
  enqueue(response: ServerResponse): Promise<void> | undefined {
    return this.#of(response)?.enqueue(response);
  }

  watchedOf(response: ServerResponse): WatchedSocket | undefined {
    return this.#of(response)?.watched;
  }

  send(response: ServerResponse, reply: HttpReply): void {
    const { status, headers, body } = this.#total.refuses(reply.body.length)
      ? budgetExhausted
      : reply;
    response.writeHead(status, [...flatHeaders(headers), "content-length", String(body.length)]);
    if (response.req.method === "HEAD") {
      response.end();
    } else if (body.length <= pieceBytes) {
      response.end(body);
    } else {
      const writer = this.writer(response.req.socket, response);
      writer.write(body);
      writer.end();
    }
  }

  /** For a response on a socket, or for the socket itself after an upgrade. */
  writer(socket: Socket, target: Writable, send?: SendPiece): PiecewiseWriter {
    return new PiecewiseWriter(target, this.#connections.get(socket)?.watched, send);
  }

  #of({ req }: ServerResponse): HttpConnection | undefined {
    return this.#connections.get(req.socket);
  }
}
