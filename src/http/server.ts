// A node:http server that passes requests over HTTP/1.1 to a handler. It never listens itself; the
// client port hands connections to it.

import { createServer, IncomingMessage, type Server, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";
import type { Logger } from "../base/index.ts";
import type { HttpReply } from "../grpc/contract.ts";
import { type ConnectionBounds, HttpConnections } from "./connections.ts";
import type { PiecewiseWriter } from "./piecewise-writer.ts";
import { type DoorReply, type DoorRequest, errorReply, type StreamSink } from "./reply.ts";

/** Bounds against clients that are slow or never done, milliseconds and bytes. */
const limits = {
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  keepAliveTimeoutMs: 65_000,
  connectionsCheckingIntervalMs: 5_000,
  headerBytesMax: 16 * 1024,
  headersMax: 100,
} as const;

const noBody = new Uint8Array(0);
/** In place of a large answer when too much waits for all clients together. */
const tooManyWait = errorReply(503, "too many bytes of replies wait for clients to read them");

/** A socket that has left HTTP, what it had received beyond the request's head, and its writer. */
export type RawConnection = readonly [Duplex, Buffer, PiecewiseWriter];

export interface DoorHandlers {
  readonly handle: (request: DoorRequest) => DoorReply | Promise<DoorReply>;
  /** Takes the connection of a request for a WebSocket, or gives the reply to it. */
  readonly openWebSocket?: (
    request: DoorRequest,
    connection: RawConnection,
  ) => HttpReply | undefined;
}

export function createHttpServer(
  { handle, openWebSocket }: DoorHandlers,
  bodyBytesMax: number,
  logger: Logger,
  bounds: ConnectionBounds,
): Server {
  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    serve(connections, handle, bodyBytesMax, request, response).catch((error: unknown) => {
      if (error === request.errored) {
        // The client has left before its request was complete.
        return;
      }
      logger.error({ err: error, path: request.url }, "an HTTP request failed unexpectedly");
      if (response.headersSent) {
        response.destroy();
      } else {
        send(
          connections,
          response,
          errorReply(500, "Internal Server Error"),
          request.method === "HEAD",
        );
      }
    });
  };
  const server = createServer(
    {
      IncomingMessage: Request,
      headersTimeout: limits.headersTimeoutMs,
      requestTimeout: limits.requestTimeoutMs,
      keepAliveTimeout: limits.keepAliveTimeoutMs,
      connectionsCheckingInterval: limits.connectionsCheckingIntervalMs,
      maxHeaderSize: limits.headerBytesMax,
    },
    answer,
  );
  const connections = new HttpConnections(server, bounds, logger);
  server.maxHeadersCount = limits.headersMax;
  if (openWebSocket === undefined) {
    return server;
  }
  server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    const response = lastResponse(request, socket);
    try {
      const asked = doorRequest(request, Buffer.alloc(0), response);
      const reply = openWebSocket(asked, [socket, head, connections.writer(request.socket)]);
      if (reply !== undefined) {
        response.assignSocket(request.socket);
        send(connections, response, reply, false);
      }
    } catch (error) {
      logger.error({ err: error, path: request.url }, "a WebSocket failed unexpectedly");
      socket.destroy();
    }
  });
  return server;
}

/**
 * node:http lets go of a connection if `upgrade` is set, whatever protocol was offered. Others than
 * WebSocket, such as h2c, are declined by an ordinary answer. Node.js 20 has no
 * `shouldUpgradeCallback` for that.
 */
class Request extends IncomingMessage {
  // Only declared, since the constructor of IncomingMessage sets it.
  declare isUpgradeOffered: boolean;

  get upgrade(): boolean {
    return this.isUpgradeOffered && (this.method === "CONNECT" || asksForWebSocket(this));
  }

  set upgrade(isOffered: boolean) {
    this.isUpgradeOffered = isOffered;
  }
}

function asksForWebSocket({ headers, method }: IncomingMessage): boolean {
  return (
    method === "GET" &&
    headers.upgrade?.toLowerCase() === "websocket" &&
    headers["sec-websocket-version"] === "13" &&
    headers["sec-websocket-key"] !== undefined
  );
}

/** A response on a connection that node:http has let go of: the last one on it. */
function lastResponse(request: IncomingMessage, socket: Duplex): ServerResponse {
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  socket.on("error", () => socket.destroy());
  response.once("finish", () => socket.end());
  return response;
}

async function serve(
  connections: HttpConnections,
  handler: DoorHandlers["handle"],
  bodyBytesMax: number,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const turn = connections.turn(response);
  const body = await readBody(request, bodyBytesMax);
  await turn;
  if (body === undefined) {
    response.shouldKeepAlive = false;
    send(connections, response, errorReply(413, "Request Entity Too Large"), false);
    return;
  }
  await connections.input.turn();
  if (request.socket.destroyed) {
    // A stream would never hear that its client is gone.
    return;
  }
  const reply = await handler(doorRequest(request, body, response));
  if ("stream" in reply) {
    reply.stream(new ResponseSink(connections, response));
  } else {
    send(connections, response, reply, request.method === "HEAD");
  }
}

/** The whole body, or undefined when it is larger than allowed. */
async function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > bytesMax) {
      return undefined;
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function doorRequest(
  request: IncomingMessage,
  body: Buffer,
  response: ServerResponse,
): DoorRequest {
  const { headers, socket } = request;
  return {
    method: request.method ?? "",
    // Proxies may send a whole URL (RFC 9112, 3.2.2).
    path: (request.url ?? "/").replace(/^https?:\/\/[^/?]*\/?/i, "/"),
    authority: headers.host ?? "",
    header: (name) => {
      const value = headers[name];
      return Array.isArray(value) ? value[0] : value;
    },
    body,
    peer: {
      address: `${socket.remoteAddress ?? ""}:${socket.remotePort ?? 0}`,
      certificateCommonName: undefined,
      isEncrypted: socket instanceof TLSSocket,
    },
    onClosed: (callback) => {
      response.once("close", () => {
        if (!response.writableFinished) {
          callback();
        }
      });
    },
  };
}

class ResponseSink implements StreamSink {
  readonly #connections: HttpConnections;
  readonly #response: ServerResponse;
  readonly #writer: PiecewiseWriter;

  constructor(connections: HttpConnections, response: ServerResponse) {
    this.#connections = connections;
    this.#response = response;
    this.#writer = connections.writer(response.req.socket, response);
  }

  get queuedBytes(): number {
    return this.#writer.queuedBytes;
  }
  start(status: number, headers: HttpReply["headers"]): void {
    this.#response.writeHead(status, flat(headers));
  }
  write(text: string): boolean {
    return this.#writer.write(Buffer.from(text));
  }
  end(): void {
    this.#writer.end();
  }
  replyInstead(reply: HttpReply): void {
    send(this.#connections, this.#response, reply, false);
  }
  onDrain(callback: () => void): void {
    this.#writer.onDrain(callback);
  }
}

function flat(headers: HttpReply["headers"]): string[] {
  return headers.flatMap(([name, value]) => [name, value]);
}

function send(
  connections: HttpConnections,
  response: ServerResponse,
  reply: HttpReply,
  head: boolean,
): void {
  const { status, headers, body } = connections.takes(reply.body.length) ? reply : tooManyWait;
  response.writeHead(status, [...flat(headers), "content-length", String(body.length)]);
  connections.sendBody(response, head ? noBody : body);
}
