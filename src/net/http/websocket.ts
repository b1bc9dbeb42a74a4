// A WebSocket connection of `ws`, with keepalive pings and the backpressure of all HTTP clients.
//
// A large message is sent as fragments, each when the socket has drained, so that a slow reader can
// be told from a stalled one.

import { isUtf8 } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { type WebSocket as Connection, WebSocketServer } from "ws";
import { Fifo, totalLength, utf8 } from "../../base/index.ts";
import type { HttpText } from "../http2/contract.ts";
import type { PiecewiseWriter } from "./piecewise-writer.ts";
import type { Upgrade } from "./server.ts";

/** RFC 6455, section 7.4.1. */
export const closeCode = { normal: 1000, notText: 1007, internalError: 1011 } as const;

/** A client that stays silent from one ping to the next is disconnected. */
const pingIntervalMs = 30_000;
/** For the client's reply to a close frame. */
const closeTimeoutMs = 2_000;
/** Pings of a client that does not read are not answered beyond this. */
const pongQueueBytesMax = 64 * 1024;
/** Of one received message: an empty fragment takes memory, too. */
const fragmentsMax = 1_024;
const decoder = new TextDecoder();

/** Completes the handshake and calls `onOpen`, or answers a malformed request with status 400. */
export function acceptWebSocket(
  upgrade: Upgrade,
  messageBytesMax: number,
  onOpen: (websocket: WebSocket) => void,
): void {
  const options = {
    noServer: true,
    clientTracking: false,
    autoPong: false,
    closeTimeout: closeTimeoutMs,
    maxFragments: fragmentsMax,
    maxPayload: messageBytesMax,
  };
  const { request, head } = upgrade;
  new WebSocketServer(options).handleUpgrade(request, request.socket, head, (connection) =>
    onOpen(new WebSocket(connection, upgrade)),
  );
}

export class WebSocket {
  readonly #connection: Connection;
  readonly #socket: IncomingMessage["socket"];
  readonly #writer: PiecewiseWriter;
  /** The sizes of the messages in the writer, and how much of the first has been sent. */
  readonly #messageBytes = new Fifo<number>();
  #sentBytes = 0;
  #bytesReadAtPing = -1;
  #isClosing = false;

  constructor(connection: Connection, { request, writerOf }: Upgrade) {
    this.#connection = connection;
    this.#socket = request.socket;
    this.#writer = writerOf((piece) => this.#sendFragment(piece));
    const pings = setInterval(() => this.#ping(), pingIntervalMs).unref();
    connection.on("close", () => clearInterval(pings));
    // A protocol violation, for which `ws` has already sent the close frame.
    connection.on("error", () => undefined);
    connection.on("ping", (body) => {
      if (this.isOpen && this.queuedBytes < pongQueueBytesMax) {
        connection.pong(body);
      }
    });
  }

  get isOpen(): boolean {
    return !this.#isClosing && this.#connection.readyState === this.#connection.OPEN;
  }

  get queuedBytes(): number {
    return this.#writer.queuedBytes;
  }

  /** Binary messages are read as text, too. */
  onMessage(callback: (text: string) => void): void {
    this.#connection.on("message", (bytes: Buffer) => {
      if (!isUtf8(bytes)) {
        this.close(closeCode.notText, "the message is not UTF-8");
      } else if (this.isOpen) {
        callback(decoder.decode(bytes));
      }
    });
  }

  onClosed(callback: () => void): void {
    this.#connection.once("close", callback);
  }

  /** False asks to wait for `onDrain`. */
  send(text: HttpText): boolean {
    if (!this.isOpen) {
      return true;
    }
    const parts = typeof text === "string" ? [utf8(text)] : text.filter((part) => part.length > 0);
    this.#messageBytes.push(totalLength(parts));
    return this.#writer.writeAll(parts);
  }

  /** See `PiecewiseWriter.hold`. */
  hold(bytes: number): void {
    this.#writer.hold(bytes);
  }

  onDrain(callback: () => void): void {
    this.#writer.onDrain(callback);
  }

  pause(): void {
    this.#connection.pause();
  }

  resume(): void {
    this.#connection.resume();
  }

  /** Starts the closing handshake after the queued messages. Idempotent. */
  close(code: number = closeCode.normal, reason = ""): void {
    if (this.#isClosing) {
      return;
    }
    this.#isClosing = true;
    this.#connection.resume();
    // The close timeout of `ws` starts at once, so wait until the socket has sent everything.
    this.#writer.whenWritten(() => {
      if (this.#socket.writable) {
        this.#socket.write("", () => this.#connection.close(code, reason));
      }
    });
  }

  #sendFragment(piece: Uint8Array): void {
    this.#sentBytes += piece.length;
    const fin = this.#sentBytes === this.#messageBytes.peek();
    if (fin) {
      this.#messageBytes.shift();
      this.#sentBytes = 0;
    }
    this.#connection.send(piece, { binary: false, fin });
  }

  #ping(): void {
    const { bytesRead } = this.#socket;
    if (this.queuedBytes > 0) {
      // A ping would queue behind the replies. UnreadWatch finds clients that do not read.
      this.#bytesReadAtPing = -1;
    } else if (bytesRead === this.#bytesReadAtPing) {
      this.#connection.terminate();
    } else if (this.isOpen) {
      this.#bytesReadAtPing = bytesRead;
      this.#connection.ping();
    }
  }
}
