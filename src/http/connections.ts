// Limits what clients of HTTP/1.1 leave unread, as on every other connection.
//
// node:http writes a whole answer to its socket at once, and answers pipelined requests in
// parallel. So large answers are sent in pieces here, each when the previous one has been taken,
// and one answer at a time.

import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Writable } from "node:stream";
import type { Logger } from "../base/index.ts";
import {
  type BufferedTotal,
  InputQueue,
  type UnreadLimits,
  UnreadWatch,
  type WatchedSocket,
} from "../port/index.ts";
import { pieceBytes, PiecewiseWriter } from "./piecewise-writer.ts";

/** While so many requests of a connection wait for their answers, no more is read from it. */
const waitingRequestsMax = 64;

export interface ConnectionBounds {
  readonly buffered: BufferedTotal;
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
  async turn(response: ServerResponse): Promise<void> {
    await this.#of(response)?.turn(response);
  }

  /** Whether so much may wait for a client now. */
  takes(bodyBytes: number): boolean {
    return bodyBytes <= pieceBytes || !this.#total.isFull;
  }

  sendBody(response: ServerResponse, body: Uint8Array): void {
    if (body.length <= pieceBytes) {
      response.end(body);
    } else {
      const writer = this.writer(response.req.socket, response);
      writer.write(body);
      writer.end();
    }
  }

  /** For a response on a socket, or for the socket itself once it has left HTTP. */
  writer(socket: Socket, target: Writable = socket): PiecewiseWriter {
    return new PiecewiseWriter(target, this.#connections.get(socket)?.watched);
  }

  #of({ req }: ServerResponse): HttpConnection | undefined {
    return this.#connections.get(req.socket);
  }
}
