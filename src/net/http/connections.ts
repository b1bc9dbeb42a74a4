// Limits what clients of HTTP/1.1 leave unread, as on every other connection.
//
// node:http writes a whole answer to its socket at once, and answers pipelined requests in
// parallel. So large answers are sent in pieces here, each when the previous one has been taken,
// and one answer at a time.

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

/** While so many requests of a connection wait for their answers, no more is read from it. */
const waitingRequestsMax = 64;
/** In place of a large answer when too much waits for all clients together. */
const tooManyWait = errorReply(503, "too many bytes of replies wait for clients to read them");

export interface ConnectionBounds {
  readonly buffered: BufferedTotal;
  readonly requestWaits?: WaitMeter | undefined;
  readonly limits?: Partial<UnreadLimits> | undefined;
}

class HttpConnection {
  readonly #socket: Socket;
  readonly watched: WatchedSocket;
  #lastAnswer: Promise<void> = Promise.resolve();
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

  /** Resolves when all answers before this one have gone; never when the client has first. */
  turn(response: ServerResponse): Promise<void> {
    const before = this.#lastAnswer;
    this.#waitingCount++;
    this.#pauseIfFull();
    this.#lastAnswer = new Promise((resolve) => {
      response.once("finish", () => {
        if (this.#waitingCount-- === waitingRequestsMax) {
          this.#socket.resume();
        }
        // An answer may need no turn of the event loop, and then others would never have theirs.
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

  /** The answers of a connection leave one after the other: resolves when it is this one's turn. */
  turn(response: ServerResponse): Promise<void> | undefined {
    return this.#of(response)?.turn(response);
  }

  watchedOf(response: ServerResponse): WatchedSocket | undefined {
    return this.#of(response)?.watched;
  }

  send(response: ServerResponse, reply: HttpReply): void {
    const { status, headers, body } = this.#total.refuses(reply.body.length) ? tooManyWait : reply;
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

  /** For a response on a socket, or for the socket itself once it has left HTTP. */
  writer(socket: Socket, target: Writable, send?: SendPiece): PiecewiseWriter {
    return new PiecewiseWriter(target, this.#connections.get(socket)?.watched, send);
  }

  #of({ req }: ServerResponse): HttpConnection | undefined {
    return this.#connections.get(req.socket);
  }
}
