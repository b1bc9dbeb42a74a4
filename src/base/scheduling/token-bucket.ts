// A rate limit by a token bucket: a burst of limited size, and a limited rate in the long run.

/** Holds `burst` tokens at most and gains `perSecond` of them. */
export class TokenBucket {
  readonly #burst: number;
  readonly #perMs: number;
  #tokens: number;
  #filledMs = 0;

  constructor(burst: number, perSecond: number) {
    this.#burst = burst;
    this.#perMs = perSecond / 1_000;
    this.#tokens = burst;
  }

  /** Adds tokens, up to the capacity. */
  give(count: number): void {
    this.#tokens = Math.min(this.#burst, this.#tokens + count);
  }

  /** Takes one; false when there is none. */
  take(nowMs: number): boolean {
    if (nowMs > this.#filledMs) {
      this.give((nowMs - this.#filledMs) * this.#perMs);
      this.#filledMs = nowMs;
    }
    if (this.#tokens < 1) {
      return false;
    }
    this.#tokens--;
    return true;
  }
}
