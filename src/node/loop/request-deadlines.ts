// Sets the deadlines of requests and decides which are overdue. After a process pause, and while
// another member is busy, requests get a grace period, since their answers may be on the way.

import { busyMsMax, type Clock } from "../../base/index.ts";

/** As in etcd; two election timeouts are added. */
const requestTimeoutMs = 5_000;
/** A gap this long between two checks is a process pause. */
const pauseMsMin = 2_000;
/** Enough to reconnect links and to resend what was lost on them. */
const graceMs = 3_000;

export class RequestDeadlines {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #timeoutMs: number;
  #checkedAtMs = Number.POSITIVE_INFINITY;
  #graceEndsMs = Number.NEGATIVE_INFINITY;
  #sparedAfterMs = Number.NEGATIVE_INFINITY;
  #otherBusyAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs">, electionTimeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = requestTimeoutMs + 2 * electionTimeoutMs;
  }

  /** For a request that arrives now. */
  deadlineMs(): number {
    return this.#clock.monotonicMs() + this.#timeoutMs;
  }

  onOtherBusy(nowMs: number): void {
    this.#otherBusyAtMs = nowMs;
  }

  /** Requests with this deadline or an earlier one have timed out. Call several times a second. */
  overdueMs(nowMs: number): number {
    this.#notePause(nowMs);
    // It may be busy all the time, and not be what a request waits for.
    const overdueMs = nowMs < this.#otherBusyAtMs + graceMs ? nowMs - busyMsMax : nowMs;
    return nowMs < this.#graceEndsMs ? Math.min(overdueMs, this.#sparedAfterMs) : overdueMs;
  }

  /**
   * A pause within the grace of another spares only what became due during it. So requests outlast
   * two long commands in a row, and time out even if every check is late.
   */
  #notePause(nowMs: number): void {
    if (nowMs - this.#checkedAtMs > pauseMsMin) {
      const hadGrace = this.#checkedAtMs < this.#graceEndsMs;
      this.#sparedAfterMs = hadGrace ? this.#checkedAtMs : Number.NEGATIVE_INFINITY;
      this.#graceEndsMs = nowMs + graceMs;
    }
    this.#checkedAtMs = nowMs;
  }
}
