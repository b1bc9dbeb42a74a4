// Coalesces the replies of a stream whose client needs only the newest. A reply that waits for a
// slow client is replaced by its successor, so at most one waits.

import type { ReplyBytes, StreamCall } from "../../../net/http2/index.ts";

export class NewestReplies {
  readonly #call: StreamCall;
  #isFull = false;
  #waiting: ReplyBytes | undefined;

  constructor(call: StreamCall) {
    this.#call = call;
    call.onDrain(() => this.#drained());
  }

  write(reply: ReplyBytes): void {
    if (this.#isFull) {
      this.#waiting = reply;
    } else {
      this.#isFull = !this.#call.write(reply);
    }
  }

  #drained(): void {
    this.#isFull = false;
    const waiting = this.#waiting;
    this.#waiting = undefined;
    if (waiting !== undefined) {
      this.write(waiting);
    }
  }
}
