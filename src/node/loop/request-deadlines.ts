// Sets the deadlines of requests and decides which are overdue. While this member or another is
// busy, and for a grace period afterwards, requests wait as long as the longest command may take.

import { busyMsMax, type Clock } from "../../base/index.ts";

/** As in etcd; two election timeouts are added. */
const requestTimeoutMs = 5_000;
/** A gap this long between two checks is a pause of this member, whatever its cause. */
const pauseMsMin = 1_000;
/** Enough to reconnect links and to resend what was lost on them. */
const graceMs = 3_000;

export class RequestDeadlines {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #timeoutMs: number;
  #checkedAtMs = Number.POSITIVE_INFINITY;
  #graceEndsMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs">, electionTimeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = requestTimeoutMs + 2 * electionTimeoutMs;
  }

  /** For a request that arrives now. */
  deadlineMs(): number {
    return this.#clock.monotonicMs() + this.#timeoutMs;
  }

  onOtherBusy(nowMs: number): void {
    this.#graceEndsMs = nowMs + graceMs;
  }

  /** Requests with this deadline or an earlier one have timed out. Call several times a second. */
  overdueMs(nowMs: number): number {
    if (nowMs - this.#checkedAtMs > pauseMsMin) {
      this.#graceEndsMs = nowMs + graceMs;
    }
    this.#checkedAtMs = nowMs;
    // A member may be busy all the time, and not with what a request waits for.
    return nowMs < this.#graceEndsMs ? nowMs - busyMsMax : nowMs;
  }
}
