// Limits the requests per second of each client (--max-requests-per-second), so one faulty client
// cannot occupy the member. A client is a user, or a host without a login. It may send the requests
// of a second at once. A stream counts as one request.

import { QuorateError, TokenBucket } from "../base/index.ts";
import type { Callers } from "./callers.ts";
import type { Client } from "./client.ts";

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
    if (!bucket.take(nowMs)) {
      throw new QuorateError("tooManyRequests");
    }
  }

  #nameOf(client: Client): string {
    const { address } = client;
    const host = address.slice(0, address.lastIndexOf(":"));
    try {
      const { user } = this.#callers.of(client);
      return user === "" ? host : `user ${user}`;
    } catch (error) {
      if (!(error instanceof QuorateError)) {
        throw error;
      }
      // A token that is not good: the request is refused for that, and counts for its host.
      return host;
    }
  }
}
