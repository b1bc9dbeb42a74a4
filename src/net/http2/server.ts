// The sockets and timers of the direct server. Each accepted socket drives one Connection.
//
// Frames that a received chunk causes leave at the end of that chunk, in one write. Frames that
// handlers cause later leave after the microtasks of the current tick, again in one write. While a
// write is under way, further frames are batched for the next one.

import type { Socket } from "node:net";
import { silentLogger } from "../../base/index.ts";
import {
  type BufferedShare,
  BufferedTotal,
  ClientWarnings,
  closedMessage,
  type Holder,
  InputQueue,
  type PeerInfo,
  peerOf,
  ReadingPace,
  ReceiveBudget,
} from "../listener/index.ts";
import type { Call } from "./call.ts";
import { Connection, type ConnectionHost, type ConnectionShared } from "./connection.ts";
import type { GrpcServer, GrpcServerOptions, Service } from "./contract.ts";
import { DeadlineWheel } from "./grpc/deadline-wheel.ts";
import { ConnectionError, errorCode } from "./frame.ts";
import { FrameHandler } from "./frame-handler.ts";
import { speaksHttp2 } from "./http2-preface.ts";
import { type ConnectionLimits, connectionLimits } from "./limits.ts";
import { Router } from "./request-head.ts";
import { StallWatch } from "./stall-watch.ts";

/** How long a closing socket may take to deliver its last bytes. */
const lingerMs = 1_000;
/** How long a client may take to acknowledge that the server is going away. */
const drainAckMs = 1_000;
const tickMsMax = 1_000;
const tickMsMin = 10;

/** One socket and its connection. */
class SocketConnection implements ConnectionHost, Holder {
  readonly peer: PeerInfo;
  readonly connection: Connection;
  readonly stall: StallWatch;
  readonly #server: DirectServer;
  readonly #socket: Socket;
  readonly #frames: FrameHandler;
  readonly #framedBytesMax: number;
  /** A write is under way that the socket has not taken wholly. */
  #writing = false;
  #closeWanted = false;
  readonly #pace: ReadingPace;
  #messagesSeen = 0;

  constructor(server: DirectServer, shared: ConnectionShared, socket: Socket) {
    this.#server = server;
    this.#socket = socket;
    this.#framedBytesMax = shared.limits.framedBytesMax;
    this.peer = peerOf(socket);
    const nowMs = performance.now();
    this.connection = new Connection(shared, this, nowMs);
    this.#frames = new FrameHandler(this.connection);
    this.stall = new StallWatch(this.connection, this.#frames, nowMs);
    this.#pace = new ReadingPace(nowMs);
    socket.setNoDelay(true);
    server.input.onChunk(socket, (chunk) => this.#receive(chunk));
    socket.on("end", () => this.#ended());
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#gone());
    socket.resume();
  }

  #receive(chunk: Uint8Array): void {
    const { onTraffic } = this.#server.options;
    onTraffic?.(chunk.length, 0);
    const nowMs = performance.now();
    this.stall.heard(nowMs);
    this.#frames.receive(chunk, nowMs);
    // Whatever the chunk caused leaves now, without waiting for the tick to end.
    this.#flush();
    // Flow control does not hold back answers without data: stop reading a client that leaves them.
    if (this.#writing && this.connection.sender.writer.length > this.#framedBytesMax) {
      this.#socket.pause();
    }
  }

  wantFlush(): void {
    process.nextTick(this.#flushLater);
  }

  readonly #flushLater = (): void => this.#flush();

  #flush(): void {
    const { connection } = this;
    const { writer } = connection.sender;
    while (!this.#writing) {
      if (writer.length === 0) {
        connection.flushed(true);
        if (writer.length === 0) {
          break;
        }
      }
      this.#write(writer.take());
      connection.flushed(!this.#writing);
    }
    if (this.#closeWanted && !this.#writing) {
      this.#end();
    }
  }

  #write(chunks: readonly Uint8Array[]): void {
    const socket = this.#socket;
    if (socket.destroyed) {
      return;
    }
    let bytes = 0;
    if (chunks.length > 1) {
      socket.cork();
    }
    let left = chunks.length;
    for (const chunk of chunks) {
      bytes += chunk.length;
      left--;
      socket.write(chunk, left === 0 ? this.#written : undefined);
    }
    if (chunks.length > 1) {
      socket.uncork();
    }
    this.#writing = socket.writableLength > 0;
    this.#server.options.onTraffic?.(0, bytes);
  }

  readonly #written = (): void => {
    if (this.#writing && this.#socket.writableLength === 0) {
      this.#writing = false;
      this.connection.nowMs = performance.now();
      this.connection.flushed(true);
      this.#flush();
      if (this.#socket.isPaused()) {
        this.#socket.resume();
      }
    }
  };

  wantClose(): void {
    this.#closeWanted = true;
    this.wantFlush();
  }

  #end(): void {
    if (!this.#socket.writableEnded) {
      this.#socket.end();
      setTimeout(() => this.#socket.destroy(), lingerMs).unref();
    }
  }

  /** The client has closed its side: there is nobody to answer. */
  #ended(): void {
    this.connection.gone();
    this.#end();
  }

  #gone(): void {
    this.connection.gone();
    this.#server.forget(this);
  }

  watchDeadline(call: Call): void {
    this.#server.deadlines.add(call);
  }

  forgetDeadline(call: Call): void {
    this.#server.deadlines.remove(call);
  }

  get share(): BufferedShare {
    return this.connection.share;
  }

  get paceMs(): number {
    return this.#pace.sinceMs;
  }

  /** Time passes: ends a connection that has used it up. */
  tick(nowMs: number): void {
    this.connection.nowMs = nowMs;
    this.#count(nowMs);
    const error = this.stall.check(nowMs, this.#writing);
    if (error === "drop") {
      this.drop();
    } else if (error !== undefined) {
      this.connection.fail(error);
    } else {
      this.connection.backpressure.wakeStreams();
      this.connection.streamLimit.adjust();
    }
  }

  /** What the client makes this side hold, and whether it does its part to have it less. */
  #count(nowMs: number): void {
    const { messagesAssembled, sender } = this.connection;
    const { bytesWritten, writableLength } = this.#socket;
    this.share.set(this.connection.bufferedBytes + writableLength);
    const queued = sender.queuedBytes + sender.writer.length + writableLength;
    // Without replies to read there may be requests to finish.
    const isIdle = this.share.bytes === 0 || messagesAssembled !== this.#messagesSeen;
    if (queued > 0 || isIdle) {
      this.#pace.look(nowMs, queued, bytesWritten - writableLength);
    }
    this.#messagesSeen = messagesAssembled;
  }

  warn(message: string): void {
    this.#server.warnings.warn(message, this.peer.address);
  }

  /** Closes without GOAWAY. */
  drop(cause?: string): void {
    if (cause !== undefined) {
      this.warn(closedMessage(cause));
    }
    this.connection.gone();
    this.share.set(0);
    this.#socket.destroy();
  }
}

export class DirectServer implements GrpcServer {
  readonly boundsUnreadBytes = true;
  readonly speaks = speaksHttp2;
  readonly options: GrpcServerOptions;
  readonly warnings: ClientWarnings;
  readonly deadlines = new DeadlineWheel();
  readonly input = new InputQueue();
  readonly #shared: ConnectionShared;
  readonly #connections = new Set<SocketConnection>();
  readonly #timer: ReturnType<typeof setInterval>;
  #closing: Promise<void> | undefined;
  #allClosed: (() => void) | undefined;

  constructor(options: GrpcServerOptions) {
    this.options = options;
    this.warnings = new ClientWarnings(options.logger ?? silentLogger);
    const limits = { ...connectionLimits, ...options.limits };
    const buffered = options.buffered ?? new BufferedTotal();
    const extraStreams = { freeCount: options.extraStreamsMax ?? 0 };
    const receiveBudget = new ReceiveBudget(options.requestWaits);
    this.#shared = { options, limits, router: new Router(), buffered, receiveBudget, extraStreams };
    this.#timer = setInterval(() => this.#tick(), tickMs(options, limits));
    this.#timer.unref();
  }

  register(service: Service): void {
    this.#shared.router.register(service);
  }

  accept(socket: Socket): void {
    if (socket.destroyed || this.#closing !== undefined) {
      socket.destroy();
      return;
    }
    const connection = new SocketConnection(this, this.#shared, socket);
    this.#connections.add(connection);
    this.#shared.buffered.join(connection);
  }

  forget(connection: SocketConnection): void {
    this.#connections.delete(connection);
    this.#shared.buffered.leave(connection);
    if (this.#connections.size === 0) {
      this.#allClosed?.();
    }
  }

  close(graceMs: number): Promise<void> {
    this.#closing ??= this.#close(graceMs);
    return this.#closing;
  }

  async #close(graceMs: number): Promise<void> {
    for (const { connection } of this.#connections) {
      connection.drain();
    }
    const finish = setTimeout(() => {
      for (const { connection } of this.#connections) {
        connection.finishDrain();
      }
    }, drainAckMs);
    const force = setTimeout(() => {
      for (const { connection } of this.#connections) {
        connection.fail(new ConnectionError(errorCode.noError, "server is stopping"));
      }
    }, graceMs);
    const cut = setTimeout(() => {
      for (const connection of this.#connections) {
        connection.drop();
      }
    }, graceMs + lingerMs);
    if (this.#connections.size > 0) {
      await new Promise<void>((resolve) => {
        this.#allClosed = resolve;
      });
    }
    for (const timer of [finish, force, cut]) {
      clearTimeout(timer);
    }
    clearInterval(this.#timer);
    this.deadlines.stop();
  }

  #tick(): void {
    const nowMs = performance.now();
    for (const connection of this.#connections) {
      connection.tick(nowMs);
    }
    const { buffered, limits, receiveBudget } = this.#shared;
    receiveBudget.tick(nowMs);
    buffered.shed(nowMs, limits.shedStalledMs);
  }
}

/** Often enough for the shortest of the timeouts. */
function tickMs(options: GrpcServerOptions, limits: ConnectionLimits): number {
  const shortest = Math.min(
    options.keepAliveIntervalMs,
    options.keepAliveTimeoutMs,
    limits.prefaceTimeoutMs,
    limits.idleTimeoutMs,
    limits.settingsAckTimeoutMs,
    limits.partialFrameTimeoutMs,
    limits.stalledTimeoutMs,
    limits.stalledAnyTimeoutMs,
  );
  return Math.max(tickMsMin, Math.min(tickMsMax, shortest / 5));
}
