// Hands requests to a stream as fast as it takes them. One body, or one message of a WebSocket, may
// hold a million.

import { Fifo, type TimeSlices } from "../../../base/index.ts";
import type { GatewayStream, RequestSource } from "./gateway-call.ts";

const stepMessagesMax = 100;

export class RequestFeed implements RequestSource {
  readonly #slices: TimeSlices;
  readonly #socket: RequestSource | undefined;
  readonly #stream: GatewayStream;
  readonly #waiting = new Fifo<Iterator<Uint8Array>>();
  #isPaused = false;
  #isStepDue = false;

  /** Without a `socket` that brings more, the requests end with those of the first `add`. */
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
    if (!this.#isStepDue) {
      this.#step();
    }
  }

  pause(): void {
    this.#isPaused = true;
    this.#socket?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#goOn();
  }

  #goOn(): void {
    if (this.#waiting.length === 0) {
      this.#socket?.resume();
    } else if (!this.#isStepDue) {
      this.#socket?.pause();
      this.#isStepDue = true;
      this.#slices.enqueue(() => {
        this.#isStepDue = false;
        this.#step();
      });
    }
  }

  #step(): void {
    try {
      for (let i = 0; i < stepMessagesMax && !this.#isPaused && this.#waiting.length > 0; i++) {
        this.#handNext();
      }
    } catch (error) {
      this.#stream.failWith(error);
    }
    if (!this.#isPaused) {
      this.#goOn();
    }
  }

  #handNext(): void {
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
