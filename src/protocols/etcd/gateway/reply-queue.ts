// Encodes the replies of one call as JSON at the pace of its client, in time slices that all calls
// share.

import { Fifo, type TimeSlices } from "../../../base/index.ts";
import type { HttpSink } from "../../../net/http/index.ts";
import type { JsonReply } from "./json-reply.ts";

/** Beyond this a stream gets backpressure. */
const queuedBytesMax = 64 * 1024;
/** Enough for the largest usual event, so that not all its watchers hold a part of it at once. */
const batchPiecesMax = 40;

export interface ReplyEncoding {
  readonly slices: TimeSlices;
  /** Called with errors that have no gRPC status. */
  readonly onUnexpected: (error: unknown) => void;
}

/** Whether the sink gets a reply as one message, or each piece of it when it is made. */
export type Delivery = "messages" | "pieces";

export class ReplyQueue {
  readonly #sink: HttpSink;
  readonly #encoding: ReplyEncoding;
  readonly #delivery: Delivery;
  readonly #replies = new Fifo<JsonReply>();
  /** Of the first reply. */
  readonly #pieces: Uint8Array[] = [];
  #queuedBytes = 0;
  #waitsFor: "slice" | "sink" | undefined;
  #isDrainDue = false;
  #onDrain: (() => void) | undefined;
  #onEmpty: (() => void) | undefined;

  constructor(sink: HttpSink, encoding: ReplyEncoding, delivery: Delivery) {
    this.#sink = sink;
    this.#encoding = encoding;
    this.#delivery = delivery;
    sink.onDrain(() => {
      if (this.#waitsFor === "sink") {
        this.#waitsFor = undefined;
        this.#flush();
      }
    });
  }

  get queuedBytes(): number {
    return this.#queuedBytes + this.#sink.queuedBytes;
  }

  onDrain(callback: () => void): void {
    this.#onDrain = callback;
  }

  /** False asks to wait for `onDrain`. */
  write(reply: JsonReply): boolean {
    this.#replies.push(reply);
    this.#count(reply.sizeBytes);
    this.#flush();
    this.#isDrainDue ||= this.#waitsFor === "sink" || this.#queuedBytes > queuedBytesMax;
    return !this.#isDrainDue;
  }

  /** Checks for backpressure before a write, since other replies may fill the connection. */
  hasCapacity(): boolean {
    const hasCapacity = this.#sink.hasCapacity();
    if (!hasCapacity) {
      this.#isDrainDue = true;
      this.#waitsFor ??= "sink";
    }
    return hasCapacity;
  }

  /** Ends the response after all replies and `lastText`. */
  end(lastText?: string): void {
    const end = (): void => {
      this.#onEmpty = undefined;
      if (lastText !== undefined) {
        this.#sink.write(lastText);
      }
      this.#sink.end();
    };
    this.#onEmpty = end;
    if (this.#replies.length === 0) {
      end();
    }
  }

  /** For an unexpected error. */
  abort(error: unknown): void {
    this.#encoding.onUnexpected(error);
    this.#sink.abort();
  }

  #flush(): void {
    if (this.#waitsFor !== undefined) {
      return;
    }
    if (this.#encoding.slices.admits()) {
      this.#writeBatch();
    } else {
      this.#awaitSlice();
    }
  }

  #awaitSlice(): void {
    this.#waitsFor = "slice";
    this.#encoding.slices.enqueue(() => {
      this.#waitsFor = undefined;
      this.#writeBatch();
    });
  }

  #writeBatch(): void {
    try {
      this.#writePieces();
    } catch (error) {
      this.abort(error);
      return;
    }
    if (this.#replies.length === 0) {
      this.#onEmpty?.();
    }
    if (this.#waitsFor === undefined && this.#isDrainDue) {
      this.#isDrainDue = false;
      this.#onDrain?.();
    }
  }

  #writePieces(): void {
    for (let count = 0; this.#waitsFor === undefined && this.#replies.length > 0; count++) {
      if (count === batchPiecesMax) {
        this.#awaitSlice();
      } else if (
        !this.#sink.hasCapacity() ||
        !this.#writePiece(this.#replies.peek() as JsonReply)
      ) {
        this.#waitsFor = "sink";
      }
    }
  }

  /** Returns whether the sink takes more. */
  #writePiece(reply: JsonReply): boolean {
    const isLast = reply.isAtLastPiece();
    const piece = reply.takePiece();
    if (isLast) {
      this.#replies.shift();
      this.#count(-reply.sizeBytes);
    }
    if (this.#delivery === "pieces" || (isLast && this.#pieces.length === 0)) {
      return this.#sink.write(piece);
    }
    this.#pieces.push(Buffer.from(piece));
    return !isLast || this.#sink.write(this.#pieces.splice(0));
  }

  #count(bytes: number): void {
    this.#queuedBytes += bytes;
    this.#sink.hold(bytes);
  }
}
