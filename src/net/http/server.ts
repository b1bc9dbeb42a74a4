// A node:http server that passes requests over HTTP/1.1 to a handler. It never listens itself; the
// client port hands connections to it.

import { createServer, IncomingMessage, type Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { type Logger, ownValue } from "../../base/index.ts";
import type { BodyRule, HttpReply, PeerInfo } from "../http2/contract.ts";
import { peerOf, ReceiveBudget } from "../listener/index.ts";
import { type ConnectionBounds, HttpConnections } from "./connections.ts";
import { keepAliveSeconds } from "./direct-connection.ts";
import type { PiecewiseWriter, SendPiece } from "./piecewise-writer.ts";
import { type HttpAnswer, type HttpRequest, errorReply } from "./reply.ts";
import { RequestBodies } from "./request-bodies.ts";
import { ResponseSink } from "./response-sink.ts";

/** Limits against slow clients, in milliseconds and bytes. */
const limits = {
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  keepAliveTimeoutMs: keepAliveSeconds * 1_000,
  connectionsCheckingIntervalMs: 5_000,
  headerBytesMax: 16 * 1024,
  headersMax: 100,
} as const;

/** A request for a WebSocket, whose socket node:http has released. */
export interface Upgrade {
  readonly request: IncomingMessage;
  /** What was received after the request's headers. */
  readonly head: Buffer;
  readonly writerOf: (send: SendPiece) => PiecewiseWriter;
}

export interface HttpHandlers {
  readonly handle: (request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>;
  /** Upgrades the connection to a WebSocket, or returns an error reply. */
  readonly openWebSocket?: (request: HttpRequest, upgrade: Upgrade) => HttpReply | undefined;
  readonly bodyRule?: BodyRule | undefined;
}

const tooLarge = errorReply(413, "Request Entity Too Large");

export function createHttpServer(
  { handle, openWebSocket, bodyRule }: HttpHandlers,
  bodyBytesMax: number,
  logger: Logger,
  bounds: ConnectionBounds,
): Server {
  const bodies = new RequestBodies(bounds.buffered, new ReceiveBudget(bounds.requestWaits));
  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    const fail = (error: unknown): void => {
      logger.error({ err: error, path: request.url }, "an HTTP request failed unexpectedly");
      if (response.headersSent) {
        response.destroy();
      } else {
        connections.send(response, errorReply(500, "Internal Server Error"));
      }
    };
    const earlierReplies = connections.enqueue(response);
    const rule = bodyRule && bodyRule.header in request.headers ? bodyRule : undefined;
    bodies.read(
      request,
      rule?.bytesMax ?? bodyBytesMax,
      connections.watchedOf(response),
      (body) => {
        const received = body ?? rule?.refuse() ?? tooLarge;
        return serve(connections, handle, earlierReplies, received, response).catch(fail);
      },
    );
  };
  const server = createServer(
    {
      IncomingMessage: Request,
      ServerResponse: CountedResponse,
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
  server.on("timeout", closeIfIdle);
  if (openWebSocket === undefined) {
    return server;
  }
  server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    const response = lastResponse(request, socket);
    const writerOf = (send: SendPiece): PiecewiseWriter =>
      connections.writer(request.socket, socket, send);
    try {
      const asked = toHttpRequest(request, Buffer.alloc(0), response);
      const reply = openWebSocket(asked, { request, head, writerOf });
      if (reply !== undefined) {
        response.assignSocket(request.socket);
        connections.send(response, reply);
      }
    } catch (error) {
      logger.error({ err: error, path: request.url }, "a WebSocket failed unexpectedly");
      socket.destroy();
    }
  });
  return server;
}

/** After a process pause timers fire first, while a request may still be unread. */
function closeIfIdle(socket: Socket): void {
  const { bytesRead } = socket;
  setImmediate(() => {
    if (socket.bytesRead === bytesRead) {
      socket.destroy();
    }
  });
}

/**
 * node:http releases a connection if `upgrade` is set, whatever protocol was offered. Others than
 * WebSocket, such as h2c, are declined by an ordinary reply. So is an upgrade that would overtake
 * the reply to an earlier request. `shouldUpgradeCallback` would not be asked about CONNECT.
 */
class Request extends IncomingMessage {
  // Only declared, since the constructor of IncomingMessage sets it.
  declare isUpgradeOffered: boolean;

  get upgrade(): boolean {
    return this.isUpgradeOffered && (this.method === "CONNECT" || asksForWebSocket(this));
  }

  set upgrade(isOffered: boolean) {
    this.isUpgradeOffered = isOffered && !unfinishedResponses.get(this.socket);
  }
}

const unfinishedResponses = new WeakMap<object, number>();

/** Unlike a listener of "request", it also counts the refusals that node:http makes by itself. */
class CountedResponse<Incoming extends IncomingMessage> extends ServerResponse<Incoming> {
  constructor(...args: [Incoming]) {
    super(...args);
    const { socket } = this.req;
    const count = (added: number): void => {
      unfinishedResponses.set(socket, (unfinishedResponses.get(socket) ?? 0) + added);
    };
    count(1);
    this.once("finish", () => count(-1));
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

/** The last response on a connection that node:http has released. */
function lastResponse(request: IncomingMessage, socket: Duplex): ServerResponse {
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  socket.on("error", () => socket.destroy());
  response.once("finish", () => socket.end());
  return response;
}

/** `body` is the refusal for one that is too large. */
async function serve(
  connections: HttpConnections,
  handler: HttpHandlers["handle"],
  earlierReplies: Promise<void> | undefined,
  body: Buffer | HttpReply,
  response: ServerResponse,
): Promise<void> {
  const request = response.req;
  await earlierReplies;
  if (!Buffer.isBuffer(body)) {
    response.shouldKeepAlive = false;
    connections.send(response, body);
    return;
  }
  await connections.input.turn();
  if (request.socket.destroyed) {
    // A stream would never be notified that its client has disconnected.
    return;
  }
  const reply = await handler(toHttpRequest(request, body, response));
  if ("stream" in reply) {
    reply.stream(new ResponseSink(connections, response));
  } else {
    connections.send(response, reply);
  }
}

/** Reading a certificate takes longer than most requests. */
const peers = new WeakMap<Socket, PeerInfo>();

function toHttpRequest(
  request: IncomingMessage,
  body: Buffer,
  response: ServerResponse,
): HttpRequest {
  const { headers, socket } = request;
  return {
    method: request.method ?? "",
    // Proxies may send a whole URL (RFC 9112, 3.2.2).
    path: (request.url ?? "/").replace(/^https?:\/\/[^/?]*\/?/i, "/"),
    authority: headers.host ?? "",
    header: (name) => {
      const value = ownValue(headers, name);
      return Array.isArray(value) ? value[0] : value;
    },
    body,
    peer: peers.getOrInsertComputed(socket, peerOf),
    onClosed: (callback) => {
      response.once("close", () => {
        if (!response.writableFinished) {
          callback();
        }
      });
    },
  };
}
