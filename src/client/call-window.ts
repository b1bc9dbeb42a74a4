// Bounds the calls that one endpoint has not answered; further ones wait here in their order.
//
// They could wait in Node.js too, but nghttp2 ends a connection with more than 5,000 frames to send
// (github.com/nghttp2/nghttp2/pull/2826). And of a call that gives up here, it is known that it was
// not sent.

import { Fifo } from "../base/index.ts";

/** As many as a member lets a connection cancel at once. */
const callsMax = 1_000;

export class CallWindow {
  readonly #waiting = new Fifo<() => void>();
  #count = 0;

  /** Takes a place: at once, or when the promise resolves. Either way `leave` must follow. */
  enter(): Promise<void> | undefined {
    if (this.#count < callsMax) {
      this.#count++;
      return undefined;
    }
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  readonly leave = (): void => {
    const next = this.#waiting.shift();
    if (next === undefined) {
      this.#count--;
    } else {
      next();
    }
  };
}
