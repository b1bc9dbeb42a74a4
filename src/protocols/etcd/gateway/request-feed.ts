// Feeds requests to a stream in batches, with backpressure. One body or WebSocket message may hold
// a million.

import { Fifo, type TimeSlices } from "../../../base/index.ts";
import type { GatewayStream, RequestSource } from "./gateway-call.ts";

const batchMessagesMax = 100;

export class RequestFeed implements RequestSource {
  readonly #slices: TimeSlices;
  readonly #socket: RequestSource | undefined;
  readonly #stream: GatewayStream;
  readonly #waiting = new Fifo<Iterator<Uint8Array>>();
  #isPaused = false;
  #isScheduled = false;

  /** Without a `socket`, the stream is half-closed after the requests of the first `add`. */
  constructor(
    slices: TimeSlices,
    socket: RequestSource | undefined,
    streamOf: (source: RequestSource) => GatewayStream,
  ) {
    this.#slices = slices;
    this.#socket = socket;
    this.#stream = streamOf(this);
    this.#stream.begin();
  }

  /** A JsonError of `messages` ends the stream. */
  add(messages: Iterable<Uint8Array>): void {
    if (this.#stream.isEnded) {
      return;
    }
    this.#waiting.push(messages[Symbol.iterator]());
    if (!this.#isScheduled) {
      this.#feedBatch();
    }
  }

  pause(): void {
    this.#isPaused = true;
    this.#socket?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#waiting.length === 0) {
      this.#socket?.resume();
    } else if (!this.#isScheduled) {
      this.#socket?.pause();
      this.#isScheduled = true;
      this.#slices.enqueue(() => {
        this.#isScheduled = false;
        this.#feedBatch();
      });
    }
  }

  #feedBatch(): void {
    try {
      for (let i = 0; i < batchMessagesMax && !this.#isPaused && this.#waiting.length > 0; i++) {
        this.#feedNext();
      }
    } catch (error) {
      this.#stream.failWith(error);
    }
    if (!this.#isPaused) {
      this.#schedule();
    }
  }

  #feedNext(): void {
    const next = this.#stream.isEnded ? undefined : this.#waiting.peek()?.next();
    if (next?.done === false) {
      this.#stream.receive(next.value);
      return;
    }
    this.#waiting.shift();
    if (this.#socket === undefined) {
      this.#stream.halfClose();
    }
  }
}
