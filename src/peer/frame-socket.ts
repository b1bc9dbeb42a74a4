// A socket that sends and receives frames. The frames of one event loop tick are coalesced into one
// write. Frames that the socket does not accept at once wait in a bounded queue, where they can
// still be dropped.

import type { Socket } from "node:net";
import { DecodeError, writeU32 } from "../base/index.ts";
import { Output } from "../net/listener/index.ts";
import { takeFrame } from "./framing.ts";
import type { ByteQueue } from "./framing.ts";

/** Beyond this many bytes the socket's own buffer gets no more, and frames wait here. */
const socketBytesMax = 1024 * 1024;
export const queueBytesMax = 64 * 1024 * 1024;
/** Its `then` is queueMicrotask without the resource that Node.js makes for each call. */
const resolved = Promise.resolve();

/** Smaller frames hardly keep anything waiting. */
const largePartBytesMin = 64 * 1024;

export interface FrameSocketEvents {
  onFrame(kind: number, body: Uint8Array): void;
  /** More of a large frame has come, but not all. */
  onPartOfFrame?(): void;
  onReceived(bytes: number): void;
  onSent(bytes: number): void;
  /** Frames were dropped because the queue was full. */
  onDropped(frames: number): void;
  /** Called once, and last. With DecodeError if the peer sent malformed data. */
  onClosed(error: Error | undefined): void;
}

interface QueuedFrame {
  readonly head: Uint8Array;
  readonly parts: readonly Uint8Array[];
  readonly sizeBytes: number;
  readonly droppable: boolean;
}

export class FrameSocket {
  readonly #socket: Socket;
  readonly #events: FrameSocketEvents;
  readonly #received: ByteQueue;
  readonly #output = new Output();
  #queue: QueuedFrame[] = [];
  #queuedBytes = 0;
  #flushScheduled = false;
  #isHeld = false;
  #error: Error | undefined;
  #isClosed = false;

  /** `received`: what arrived behind the handshake, and where later bytes go. */
  constructor(socket: Socket, received: ByteQueue, events: FrameSocketEvents) {
    this.#socket = socket;
    this.#received = received;
    this.#events = events;
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("drain", () => this.flush());
    socket.on("error", (error) => {
      this.#error ??= error;
    });
    socket.on("close", () => this.#onClose());
  }

  /** Reads from now on, beginning with what came behind the handshake. */
  begin(): void {
    this.#readFrames();
    if (!this.#isHeld) {
      this.#socket.resume();
    }
  }

  get queuedBytes(): number {
    return this.#queuedBytes + this.#socket.writableLength;
  }

  /** Queues a frame; `head` is from `frameHead`, the rest of the body follows in `parts`. */
  send(head: Uint8Array, parts: readonly Uint8Array[], droppable: boolean): void {
    if (this.#isClosed) {
      return;
    }
    let sizeBytes = head.length;
    for (const part of parts) {
      sizeBytes += part.length;
    }
    writeU32(head, 0, sizeBytes - 4);
    const frame = { head, parts, sizeBytes, droppable };
    if (this.#queuedBytes + frame.sizeBytes > queueBytesMax && !this.#makeRoom(frame.sizeBytes)) {
      this.#events.onDropped(1);
      return;
    }
    this.#queue.push(frame);
    this.#queuedBytes += frame.sizeBytes;
    if (!this.#flushScheduled) {
      this.#flushScheduled = true;
      void resolved.then(this.#flushLater);
    }
  }

  readonly #flushLater = (): void => {
    this.#flushScheduled = false;
    this.flush();
  };

  /** Resolves when everything sent so far was handed to the system, or the socket is closed. */
  async drained(): Promise<void> {
    this.flush();
    while (!this.#isClosed && (this.#queue.length > 0 || this.#socket.writableNeedDrain)) {
      await new Promise<void>((resolve) => {
        const done = (): void => {
          this.#socket.off("drain", done);
          this.#socket.off("close", done);
          resolve();
        };
        this.#socket.on("drain", done);
        this.#socket.on("close", done);
      });
    }
  }

  /** Delivers no further frame until `release`, not even one that has arrived. */
  hold(): void {
    this.#isHeld = true;
    this.#socket.pause();
  }

  release(): void {
    this.#isHeld = false;
    this.begin();
  }

  pauseReading(): void {
    this.#socket.pause();
  }

  resumeReading(): void {
    this.#socket.resume();
  }

  /** Sends what is queued, then ends. */
  end(): void {
    this.flush();
    this.#socket.end();
  }

  destroy(error?: Error): void {
    this.#error ??= error;
    this.#socket.destroy();
  }

  #makeRoom(sizeBytes: number): boolean {
    let dropped = 0;
    const kept: QueuedFrame[] = [];
    for (const frame of this.#queue) {
      if (frame.droppable && this.#queuedBytes + sizeBytes > queueBytesMax) {
        this.#queuedBytes -= frame.sizeBytes;
        dropped++;
      } else {
        kept.push(frame);
      }
    }
    this.#queue = kept;
    if (dropped > 0) {
      this.#events.onDropped(dropped);
    }
    return this.#queuedBytes + sizeBytes <= queueBytesMax;
  }

  /** Writes the queue to the socket, as far as its buffer takes it. */
  flush(): void {
    const socket = this.#socket;
    if (this.#queue.length === 0 || this.#isClosed || socket.writableLength >= socketBytesMax) {
      return;
    }
    let taken = 0;
    let bytes = 0;
    for (const frame of this.#queue) {
      if (taken > 0 && socket.writableLength + bytes >= socketBytesMax) {
        break;
      }
      this.#output.bytes(frame.head);
      for (const part of frame.parts) {
        this.#output.bytes(part);
      }
      bytes += frame.sizeBytes;
      taken++;
    }
    this.#queue = taken === this.#queue.length ? [] : this.#queue.slice(taken);
    this.#queuedBytes -= bytes;
    this.#output.flush(socket);
    this.#events.onSent(bytes);
  }

  #onData(chunk: Uint8Array): void {
    this.#events.onReceived(chunk.length);
    // Views of a Buffer cost more, and would give all code behind this two kinds of arrays.
    this.#received.push(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
    this.#readFrames();
  }

  #readFrames(): void {
    try {
      while (!this.#isClosed && !this.#isHeld && !this.#socket.destroyed) {
        const frame = takeFrame(this.#received);
        if (frame === undefined) {
          if (this.#received.size >= largePartBytesMin) {
            this.#events.onPartOfFrame?.();
          }
          return;
        }
        this.#events.onFrame(frame.kind, frame.body);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) {
        throw error;
      }
      this.destroy(error);
    }
  }

  #onClose(): void {
    if (!this.#isClosed) {
      this.#isClosed = true;
      this.#queue = [];
      this.#queuedBytes = 0;
      this.#events.onClosed(this.#error);
    }
  }
}
