// The JSON gateway over a WebSocket, as in etcd (grpc-websocket-proxy). Each client message is a
// JSON request, and each reply is one message: {"result": ...} or {"error": ...} for streams, and
// the bare reply for unary calls, after which the connection is closed.
//
// Browsers cannot set headers for a WebSocket, so a token may be sent as the subprotocol "Bearer,
// <token>".

import { fromUtf8 } from "../../../base/index.ts";
import type { HttpText } from "../../../net/http2/contract.ts";
import { failureOf, GatewayCall, messageFrom, messagesFrom } from "./gateway-call.ts";
import type { Gateway, GatewayTarget } from "./gateway.ts";
import {
  closeCode,
  type HttpRequest,
  type HttpSink,
  type WebSocket,
} from "../../../net/http/index.ts";

/** Serves the method `target` on a WebSocket that `request` has opened. */
export function serveWebSocket(
  gateway: Gateway,
  target: GatewayTarget,
  request: HttpRequest,
  websocket: WebSocket,
  onUnexpected: (error: unknown) => void,
): void {
  const [scheme = "", token] = (request.header("sec-websocket-protocol") ?? "")
    .split(",")
    .map((part) => part.trim());
  const hasToken = scheme === "Bearer" && token !== undefined;
  const call = new GatewayCall(target.path, {
    ...request,
    header: (name) =>
      name === "authorization" && hasToken ? `Bearer ${token}` : request.header(name),
    onClosed: (callback) => websocket.onClosed(callback),
  });
  const onMessage =
    target.handler.kind === "stream"
      ? streamOn(websocket, gateway, target, call)
      : unaryOn(websocket, gateway, target, call);
  websocket.onMessage((text) => {
    onMessage(text).catch((error: unknown) => {
      onUnexpected(error);
      websocket.close(closeCode.internalError, "Internal Server Error");
    });
  });
}

type OnMessage = (text: string) => Promise<void>;

function unaryOn(
  websocket: WebSocket,
  gateway: Gateway,
  { handler, descriptor }: GatewayTarget,
  call: GatewayCall,
): OnMessage {
  let isCalled = false;
  return async (text) => {
    if (handler.kind !== "unary" || isCalled) {
      return;
    }
    isCalled = true;
    let message: Uint8Array;
    try {
      message = messageFrom(text, descriptor);
    } catch (error) {
      websocket.send(JSON.stringify({ error: failureOf(error).message }));
      websocket.close();
      return;
    }
    const reply = await gateway.unary(call, handler.handle, descriptor, message, "messages");
    if ("stream" in reply) {
      reply.stream(sinkOf(websocket));
    } else {
      websocket.send([reply.body]);
      websocket.close();
    }
  };
}

function streamOn(
  websocket: WebSocket,
  gateway: Gateway,
  { handler, descriptor }: GatewayTarget,
  call: GatewayCall,
): OnMessage {
  if (handler.kind !== "stream") {
    return () => Promise.resolve();
  }
  const feed = gateway.stream(call, handler.handle, descriptor, sinkOf(websocket), websocket);
  return async (text) => feed.add(messagesFrom(text, descriptor));
}

function sinkOf(websocket: WebSocket): HttpSink {
  return {
    start: () => undefined,
    write: (text) => websocket.send(withoutLineBreak(text)),
    hasCapacity: () => websocket.isOpen,
    hold: (bytes) => websocket.hold(bytes),
    end: () => websocket.close(),
    abort: () => websocket.close(closeCode.internalError, "Internal Server Error"),
    replyInstead: (reply) => {
      websocket.send(`{"error":${fromUtf8(reply.body)}}`);
      websocket.close();
    },
    onDrain: (callback) => websocket.onDrain(callback),
    get queuedBytes() {
      return websocket.queuedBytes;
    },
  };
}

function withoutLineBreak(text: HttpText): HttpText {
  if (typeof text === "string") {
    return text.trimEnd();
  }
  const last = text.at(-1);
  return last?.at(-1) === 0x0a ? text.with(-1, last.subarray(0, -1)) : text;
}
