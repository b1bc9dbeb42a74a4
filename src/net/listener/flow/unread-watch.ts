// Closes clients that do not read their answers, and adds what waits for them to BufferedTotal.

import type { Socket } from "node:net";
import { type Logger, silentLogger } from "../../../base/index.ts";
import { BufferedShare, type BufferedTotal, type Holder } from "./buffered-total.ts";
import { ClientWarnings, closedMessage } from "../client-warnings.ts";
import { peerOf } from "../peer.ts";
import { isStalled, ReadingPace } from "./reading-pace.ts";
import { type UnreadLimits, unreadLimits } from "./unread-limits.ts";

const tickMs = 1_000;

/** One connection and what waits for its client. */
export class WatchedSocket implements Holder {
  readonly share: BufferedShare;
  readonly #socket: Socket;
  readonly #warnings: ClientWarnings;
  readonly #pace: ReadingPace;
  #outsideBytes = 0;
  #takenBytes = 0;
  #movedMs: number;
  #isSending = false;

  constructor(socket: Socket, total: BufferedTotal, nowMs: number, warnings: ClientWarnings) {
    this.#warnings = warnings;
    this.#socket = socket;
    this.share = new BufferedShare(total);
    this.#pace = new ReadingPace(nowMs);
    this.#movedMs = nowMs;
  }

  get paceMs(): number {
    return this.#pace.sinceMs;
  }

  /** Bytes for the client are queued outside of the socket, or have left that queue (negative). */
  queue(bytes: number): void {
    // All of its share is given back when it closes.
    if (!this.#socket.destroyed) {
      this.#outsideBytes += bytes;
      this.share.add(bytes);
    }
  }

  /** The client has sent more. It may be one that reads only at the end of its pipeline. */
  heard(): void {
    this.#isSending = true;
  }

  drop(cause: string): void {
    if (!this.#socket.destroyed) {
      this.#warnings.warn(closedMessage(cause), peerOf(this.#socket).address);
    }
    this.share.set(0);
    this.#socket.destroy();
  }

  /** Time has passed: closes a connection whose client has not read for too long. */
  tick(nowMs: number, limits: UnreadLimits): void {
    const { bytesWritten, writableLength } = this.#socket;
    const queuedBytes = this.#outsideBytes + writableLength;
    const takenBytes = bytesWritten - writableLength;
    this.share.set(queuedBytes);
    this.#pace.look(nowMs, queuedBytes, takenBytes);
    if (queuedBytes === 0 || takenBytes !== this.#takenBytes || this.#isSending) {
      this.#isSending = false;
      this.#takenBytes = takenBytes;
      this.#movedMs = nowMs;
    } else if (isStalled(limits, queuedBytes, nowMs - this.#movedMs)) {
      this.drop("it does not read its answers");
    }
  }
}

export class UnreadWatch {
  readonly #total: BufferedTotal;
  readonly #limits: UnreadLimits;
  readonly #warnings: ClientWarnings;
  readonly #watched = new Map<Socket, WatchedSocket>();
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(
    total: BufferedTotal,
    limits: Partial<UnreadLimits> = {},
    logger: Logger = silentLogger,
  ) {
    this.#warnings = new ClientWarnings(logger);
    this.#total = total;
    this.#limits = { ...unreadLimits, ...limits };
  }

  /** Watches a connection until it is closed, unless it is watched already. */
  watch(socket: Socket): WatchedSocket {
    return this.#watched.get(socket) ?? this.#begin(socket);
  }

  /** For a connection that another one watches from now on. */
  forget(socket: Socket): void {
    const watched = this.#watched.get(socket);
    if (watched !== undefined) {
      this.#closed(socket, watched);
    }
  }

  #begin(socket: Socket): WatchedSocket {
    const watched = new WatchedSocket(socket, this.#total, performance.now(), this.#warnings);
    this.#watched.set(socket, watched);
    this.#total.join(watched);
    socket.once("close", () => this.#closed(socket, watched));
    this.#timer ??= setInterval(() => this.#tick(), tickMs).unref();
    return watched;
  }

  #closed(socket: Socket, watched: WatchedSocket): void {
    this.#total.leave(watched);
    this.#watched.delete(socket);
    if (this.#watched.size === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }

  #tick(): void {
    const nowMs = performance.now();
    for (const watched of this.#watched.values()) {
      watched.tick(nowMs, this.#limits);
    }
    this.#total.shed(nowMs, this.#limits.shedStalledMs);
  }
}
