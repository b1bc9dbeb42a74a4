// Limits what clients of HTTP/1.1 leave unread, as on every other connection.
//
// node:http writes a whole answer to its socket at once, and answers pipelined requests in
// parallel. So large answers are sent in pieces here, each when the previous one has been taken,
// and one answer at a time.

import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { Readable } from "node:stream";
import {
  type BufferedTotal,
  InputQueue,
  type UnreadLimits,
  UnreadWatch,
  type WatchedSocket,
} from "../port/index.ts";

/** Bodies up to this are written whole, also when nothing larger may wait. */
const pieceBytes = 64 * 1024;
/** While so many requests of a connection wait for their answers, no more is read from it. */
const waitingRequestsMax = 64;

export interface ConnectionBounds {
  readonly buffered: BufferedTotal;
  readonly limits?: Partial<UnreadLimits> | undefined;
}

class HttpConnection {
  readonly #socket: Socket;
  readonly #watched: WatchedSocket;
  #lastAnswer: Promise<void> = Promise.resolve();
  #waitingCount = 0;

  constructor(socket: Socket, watched: WatchedSocket) {
    this.#socket = socket;
    this.#watched = watched;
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

  /** Sends the rest of an answer whose head is written. */
  sendBody(response: ServerResponse, body: Uint8Array): void {
    let unsentBytes = body.length;
    const sent = (bytes: number): void => {
      // A piece may still be asked for when all has been given up.
      const counted = Math.min(bytes, unsentBytes);
      unsentBytes -= counted;
      this.#watched.queue(-counted);
    };
    this.#watched.queue(body.length);
    response.once("close", () => sent(unsentBytes));
    const pieces = function* (): Generator<Uint8Array> {
      for (let at = 0; at < body.length; at += pieceBytes) {
        const piece = body.subarray(at, at + pieceBytes);
        sent(piece.length);
        yield piece;
      }
    };
    Readable.from(pieces(), { highWaterMark: 1 }).pipe(response);
  }
}

export class HttpConnections {
  readonly input = new InputQueue();
  readonly #total: BufferedTotal;
  readonly #connections = new Map<Socket, HttpConnection>();

  constructor(server: Server, { buffered, limits }: ConnectionBounds) {
    this.#total = buffered;
    const unread = new UnreadWatch(buffered, limits);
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
    const connection = body.length > pieceBytes ? this.#of(response) : undefined;
    if (connection === undefined) {
      response.end(body);
    } else {
      connection.sendBody(response, body);
    }
  }

  #of({ req }: ServerResponse): HttpConnection | undefined {
    return this.#connections.get(req.socket);
  }
}
