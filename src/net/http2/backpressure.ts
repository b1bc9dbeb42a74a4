// Backpressure on the calls of a connection whose client reads slowly
// (docs/decisions/http2.md). Unary calls are not begun, streams are asked to wait, and
// replies are made again later. Only what can do none of that is refused.

import type { BufferedTotal } from "../listener/index.ts";
import type { ReplyBytes } from "./contract.ts";
import type { ConnectionLimits } from "./limits.ts";
import { type OutgoingStream, replyLength, type Sender } from "./sender.ts";

/** Never refused: it takes no more than its call, which is often a write that has been done. */
const smallReplyBytesMax = 1_024;

/** A call whose handler may be made to wait. */
export interface HeldCall extends OutgoingStream {
  run(): void;
}

export class Backpressure {
  readonly #sender: Sender;
  readonly #limits: ConnectionLimits;
  readonly #total: BufferedTotal;
  /** Streams leave the rest of `queuedBytesMax` to unary calls. */
  readonly #streamsWaitBytes: number;
  readonly #held = new Map<number, HeldCall>();
  readonly #waitingStreams = new Set<OutgoingStream>();
  /** Calls whose reply had no capacity, with its size. */
  readonly #postponed = new Map<number, readonly [HeldCall, number]>();
  /** The sizes of those that are being made again. */
  readonly #reserved = new Map<number, number>();
  #reservedBytes = 0;
  /** On most connections nothing ever waits, and their calls need not be looked for. */
  #isUsed = false;

  constructor(sender: Sender, limits: ConnectionLimits, total: BufferedTotal) {
    this.#sender = sender;
    this.#limits = limits;
    this.#total = total;
    this.#streamsWaitBytes = limits.queuedBytesMax * 0.75;
  }

  /**
   * So much waits for this client, or for all, that a reply may not join it. One that has waited
   * for `promisedBytes` of the capacity of all keeps its position, unless it has grown much.
   */
  refuses(stream: OutgoingStream, reply: ReplyBytes, promisedBytes = 0): boolean {
    if (this.#isOverfull) {
      return stream.partsBytes + replyLength(reply) > smallReplyBytesMax;
    }
    // What has begun goes on: its handler waits for the client when there is much.
    const length = this.#total.isFull && !stream.headersSent ? replyLength(reply) : 0;
    return length > 2 * promisedBytes && this.#exceedsTotal(stream, length);
  }

  #exceedsTotal(stream: OutgoingStream, length: number): boolean {
    return length > smallReplyBytesMax && this.#total.isFull && !this.#sender.takes(stream, length);
  }

  /** True when the call was taken to be run later. */
  hold(call: HeldCall): boolean {
    if (this.#unaryBytes <= this.#limits.queuedBytesHold) {
      return false;
    }
    this.#isUsed = true;
    this.#held.set(call.id, call);
    return true;
  }

  /** For a call whose reply is refused: true when it was taken to be run again later. */
  postpone(call: HeldCall, sizeBytes: number): boolean {
    if (!this.#isOverfull) {
      return false;
    }
    this.#isUsed = true;
    this.#postponed.set(call.id, [call, sizeBytes]);
    return true;
  }

  /** If not, the stream hears of it by `onQueueDrained`. */
  hasCapacity(stream: OutgoingStream, sizeBytes: number): boolean {
    const { queuedBytes, streamedBytes } = this.#sender;
    if (stream.partsBytes > 0 && streamedBytes > this.#limits.queuedBytesHold) {
      // A few streams that are not read must not take the capacity of all.
      stream.drainDue = true;
      return false;
    }
    if (queuedBytes <= this.#streamsWaitBytes && !this.#exceedsTotal(stream, sizeBytes)) {
      return true;
    }
    this.#isUsed = true;
    this.#waitingStreams.add(stream);
    return false;
  }

  /** The call has its reply, or is over. */
  forget(stream: OutgoingStream): void {
    if (this.#isUsed) {
      const { id } = stream;
      this.#held.delete(id);
      this.#postponed.delete(id);
      this.#waitingStreams.delete(stream);
      this.#reservedBytes -= this.#reserved.get(id) ?? 0;
      this.#reserved.delete(id);
    }
  }

  /** The socket has taken everything: goes on with what has capacity now. */
  release(): void {
    if (!this.#isUsed) {
      return;
    }
    const { queuedBytesHold } = this.#limits;
    for (const [id, [call, sizeBytes]] of this.#postponed) {
      if (this.#isOverfull || this.#unaryBytes > queuedBytesHold) {
        break;
      }
      this.#postponed.delete(id);
      this.#reserved.set(id, sizeBytes);
      this.#reservedBytes += sizeBytes;
      call.run();
    }
    for (const [id, call] of this.#held) {
      if (this.#unaryBytes > queuedBytesHold) {
        break;
      }
      this.#held.delete(id);
      call.run();
    }
    // Waking all streams is costly, so it waits until many messages fit.
    if (this.#sender.queuedBytes <= this.#limits.queuedBytesMax / 2) {
      this.wakeStreams();
    }
  }

  /**
   * Also to be called now and then, for the capacity that is left beside streams that nobody reads.
   */
  wakeStreams(): void {
    if (this.#waitingStreams.size > 0) {
      const streams = [...this.#waitingStreams];
      this.#waitingStreams.clear();
      for (const stream of streams) {
        stream.onQueueDrained();
      }
    }
  }

  get #isOverfull(): boolean {
    return this.#sender.queuedBytes > this.#limits.queuedBytesMax;
  }

  /** Without streams: their reader may be waiting for the very call that would be held. */
  get #unaryBytes(): number {
    return this.#sender.queuedBytes - this.#sender.streamedBytes + this.#reservedBytes;
  }
}
