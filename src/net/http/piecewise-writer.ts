// Writes replies in chunks, each when the connection has drained. With one large write, a slow
// reader could not be told from a stalled one.

import type { Writable } from "node:stream";
import { Fifo } from "../../base/index.ts";
import type { WatchedSocket } from "../listener/index.ts";

export const pieceBytes: number = 64 * 1024;

/** Writes a piece to the target synchronously, in whatever framing it needs. */
export type SendPiece = (piece: Uint8Array) => void;

export class PiecewiseWriter {
  readonly #target: Writable;
  readonly #watched: WatchedSocket | undefined;
  readonly #send: SendPiece;
  #queue = new Fifo<Uint8Array>();
  #queuedBytes = 0;
  #onDrain: (() => void) | undefined;
  readonly #onWritten: (() => void)[] = [];

  /** `watched` is undefined for a connection that has closed already. */
  constructor(target: Writable, watched: WatchedSocket | undefined, send?: SendPiece) {
    this.#send = send ?? ((piece) => target.write(piece));
    this.#target = target;
    this.#watched = watched;
    target.on("drain", () => {
      if (this.#pump()) {
        this.#onDrain?.();
      }
    });
    target.once("close", () => {
      this.#queue = new Fifo();
      this.#queuedBytes = 0;
    });
  }

  get queuedBytes(): number {
    return this.#queuedBytes + this.#target.writableLength;
  }

  get #isClosed(): boolean {
    return this.#target.destroyed || this.#target.writableEnded;
  }

  /** False asks to wait for `onDrain`. */
  write(bytes: Uint8Array): boolean {
    if (this.#isClosed) {
      return false;
    }
    this.#queue.push(bytes);
    this.#count(bytes.length);
    return this.#pump();
  }

  writeAll(parts: readonly Uint8Array[]): boolean {
    return parts.map((part) => this.write(part)).at(-1) === true;
  }

  /** Accounts for bytes that are buffered elsewhere for later writes; negative to release them. */
  hold(bytes: number): void {
    this.#watched?.queue(bytes);
  }

  onDrain(callback: () => void): void {
    this.#onDrain = callback;
  }

  /** Calls back once, when all queued bytes have been passed to the target. */
  whenWritten(callback: () => void): void {
    this.#onWritten.push(callback);
    this.#pump();
  }

  end(): void {
    this.whenWritten(() => this.#target.end());
  }

  /** Returns whether the target accepts more. */
  #pump(): boolean {
    const target = this.#target;
    while (this.#queuedBytes > 0 && !target.writableNeedDrain && !this.#isClosed) {
      let piece = this.#queue.shift() as Uint8Array;
      if (piece.length > pieceBytes) {
        this.#queue.unshift(piece.subarray(pieceBytes));
        piece = piece.subarray(0, pieceBytes);
      }
      this.#count(-piece.length);
      this.#send(piece);
    }
    while (this.#queuedBytes === 0 && this.#onWritten.length > 0) {
      this.#onWritten.shift()?.();
    }
    return !target.writableNeedDrain;
  }

  #count(bytes: number): void {
    this.#queuedBytes += bytes;
    this.#watched?.queue(bytes);
  }
}
