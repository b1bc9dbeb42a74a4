// Limits the requests per second of each client (--max-requests-per-second), so one faulty client
// cannot occupy the member. A client is a user, or a host without a login. It may send the requests
// of a second at once. A stream counts as one request.

import { QuorateError, TokenBucket } from "../base/index.ts";
import type { Callers } from "./auth/callers.ts";
import type { Client } from "./auth/client.ts";

/** A bucket that was left alone for so long is full: the same as none. */
const idleMs = 1_000;

export class RequestRates {
  readonly #perSecond: number;
  readonly #callers: Callers;
  /** By client; those of a second, and of the one before. */
  #recent = new Map<string, TokenBucket>();
  #older = new Map<string, TokenBucket>();
  #sinceMs = 0;

  constructor(perSecond: number, callers: Callers) {
    this.#perSecond = perSecond;
    this.#callers = callers;
  }

  /** Throws tooManyRequests when the client has none left. */
  check(client: Client, nowMs: number): void {
    if (!this.take(client, nowMs)) {
      throw new QuorateError("tooManyRequests");
    }
  }

  /** Counts a request. False when the client has none left. */
  take(client: Client, nowMs: number): boolean {
    if (nowMs - this.#sinceMs > idleMs) {
      this.#older = this.#recent;
      this.#recent = new Map();
      this.#sinceMs = nowMs;
    }
    const name = this.#nameOf(client);
    let bucket = this.#recent.get(name);
    if (bucket === undefined) {
      bucket = this.#older.get(name) ?? new TokenBucket(this.#perSecond, this.#perSecond);
      this.#recent.set(name, bucket);
    }
    return bucket.take(nowMs);
  }

  /** A request with an invalid token counts for its host. */
  #nameOf(client: Client): string {
    const { address } = client;
    const user = this.#callers.userOf(client);
    return user === "" ? address.slice(0, address.lastIndexOf(":")) : `user ${user}`;
  }
}
