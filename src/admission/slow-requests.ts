// Logs each request that took longer than --warning-unary-request-duration. The line names the kind
// of request and its outcome, never keys or values.

import { LineBudget } from "../base/index.ts";
import type { Clock, Logger } from "../base/index.ts";

/** etcd's default. */
const slowRequestMsDefault = 300;

export class SlowRequests {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #slowMs: number;
  readonly #lines = new LineBudget();

  constructor(clock: Clock, logger: Logger, slowMs: number = slowRequestMsDefault) {
    this.#clock = clock;
    this.#logger = logger;
    this.#slowMs = slowMs;
  }

  /**
   * For each request that has ended, but for those that wait by their nature. `code` is the
   * protocol's own word or number for the outcome.
   */
  ended(method: string, code: string | number, elapsedMs: number): void {
    if (elapsedMs <= this.#slowMs) {
      return;
    }
    const silenced = this.#lines.take(this.#clock.monotonicMs());
    if (silenced !== undefined) {
      this.#logger.warn(
        {
          method,
          code,
          tookMs: Math.round(elapsedMs),
          expectedMs: this.#slowMs,
          ...(silenced > 0 ? { silenced } : {}),
        },
        "unary request took too long",
      );
    }
  }
}
