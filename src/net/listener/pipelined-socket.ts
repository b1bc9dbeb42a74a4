// Flow control for protocols that answer requests in their order.
//
// While a client does not take its answers, its further requests wait. But many clients write a
// whole pipeline before they read, and would wait for the server as the server waits for them. So
// requests are read ahead until they take more memory than the unread answers, and executed from
// then on. A pipeline so takes twice the memory of its requests or answers, whichever is less.
//
// The socket gets large answers piece by piece. Of one large write nobody could tell whether its
// client reads slowly or not at all.

import type { Socket } from "node:net";
import { Fifo } from "../../base/index.ts";
import { budgets } from "./flow/budgets.ts";
import { countedBytesMin } from "./flow/buffered-total.ts";
import { closeSocket } from "./close-socket.ts";
import type { InputQueue } from "./flow/input-queue.ts";
import type { Output } from "./output.ts";
import type { WatchedSocket } from "./flow/unread-watch.ts";

/** So many bytes of requests are read ahead. */
const readAheadBytes = 1024 * 1024;
export const readAheadBytesMin: number = countedBytesMin;
const pieceBytes = 256 * 1024;
/** Smaller output is copied when it must wait: it would keep a whole slab. */
const copiedBytesMax = 32 * 1024;
/** How often a pipeline that has found no memory looks again. */
const retryMs = 100;

export class PipelinedSocket {
  readonly #socket: Socket;
  readonly #watched: WatchedSocket;
  readonly #onCapacity: () => void;
  #queue = new Fifo<Uint8Array>();
  #queuedBytes = 0;
  #isClosing = false;
  #retry: ReturnType<typeof setTimeout> | undefined;

  /** `onCapacity` is called when requests that had to wait may be executed. */
  constructor(socket: Socket, watched: WatchedSocket, input: InputQueue, onCapacity: () => void) {
    this.#socket = socket;
    this.#watched = watched;
    this.#onCapacity = onCapacity;
    const goOn = (): void => {
      this.#pump();
      onCapacity();
    };
    socket.on("drain", () => input.run(goOn));
    socket.once("close", () => {
      this.#queue = new Fifo();
      this.#queuedBytes = 0;
      clearTimeout(this.#retry);
    });
  }

  get unsentBytes(): number {
    return this.#queuedBytes + this.#socket.writableLength;
  }

  get isClosing(): boolean {
    return this.#isClosing;
  }

  /** Whether the next request may be executed; `waitingBytes` are those of all that wait. */
  mayExecute(waitingBytes: number): boolean {
    return (
      !this.isBackedUp ||
      (waitingBytes > Math.max(readAheadBytes, this.unsentBytes) && this.#hasMemory)
    );
  }

  /**
   * Stops or resumes reading, by the bytes of requests that cannot be executed now. `isBlocked`:
   * the client waits for others, and only reading shows when it has gone.
   */
  regulate(waitingBytes: number, isBlocked = false): void {
    const socket = this.#socket;
    const isEnough =
      !this.#isClosing &&
      waitingBytes > readAheadBytesMin &&
      waitingBytes > (isBlocked || this.isBackedUp ? readAheadBytes : this.#shareBytes) &&
      (waitingBytes > this.unsentBytes || !this.#hasMemory);
    if (!isEnough) {
      if (socket.isPaused()) {
        socket.resume();
      }
      return;
    }
    socket.pause();
    if (!this.#hasMemory && !socket.destroyed) {
      this.#retry ??= setTimeout(() => {
        this.#retry = undefined;
        this.#onCapacity();
      }, retryMs).unref();
    }
  }

  /** Many clients that wait for the member share a budget, since all they send is kept. */
  get #shareBytes(): number {
    return Math.min(
      readAheadBytes,
      budgets.readAhead.bytesMax / this.#watched.share.total.largeShareCount,
    );
  }

  get #hasMemory(): boolean {
    return this.#watched.share.total.hasSpare;
  }

  /** Sends all that was written to `output`, or drops it if the connection has ended. */
  flush(output: Output): void {
    const { sizeBytes } = output;
    if (this.#isClosing || !this.#socket.writable) {
      output.takeChunks();
    } else if (sizeBytes <= pieceBytes && !this.isBackedUp) {
      output.flush(this.#socket);
    } else {
      this.#enqueue(sizeBytes <= copiedBytesMax ? [output.take()] : output.takeChunks());
    }
  }

  /** Whether what is sent now must wait for the client. */
  get isBackedUp(): boolean {
    return this.#queuedBytes > 0 || this.#socket.writableNeedDrain;
  }

  /** As `flush`, for bytes that other connections send too: they wait without a copy. */
  sendShared(chunks: readonly Uint8Array[]): void {
    if (!this.#isClosing && this.#socket.writable) {
      this.#enqueue(chunks);
    }
  }

  /** Closes the connection behind what was sent. To be called once. */
  close(): void {
    this.#isClosing = true;
    // Its client may read only when it has sent everything.
    this.#socket.resume();
    this.#pump();
  }

  #enqueue(chunks: readonly Uint8Array[]): void {
    for (const chunk of chunks) {
      this.#queue.push(chunk);
      this.#count(chunk.length);
    }
    this.#pump();
  }

  /** Afterwards the queue is empty, or the socket needs to drain. */
  #pump(): void {
    const socket = this.#socket;
    while (this.#queuedBytes > 0 && socket.writable && !socket.writableNeedDrain) {
      socket.cork();
      for (let leftBytes = pieceBytes; leftBytes > 0 && this.#queuedBytes > 0;) {
        const chunk = this.#queue.shift() as Uint8Array;
        const piece = chunk.length > leftBytes ? chunk.subarray(0, leftBytes) : chunk;
        if (piece !== chunk) {
          this.#queue.unshift(chunk.subarray(leftBytes));
        }
        leftBytes -= piece.length;
        this.#count(-piece.length);
        socket.write(piece);
      }
      socket.uncork();
    }
    if (this.#isClosing && this.#queuedBytes === 0 && !socket.writableEnded) {
      closeSocket(socket);
    }
  }

  #count(bytes: number): void {
    this.#queuedBytes += bytes;
    this.#watched.queue(bytes);
  }
}
