// Sets the deadlines of requests and decides which are overdue. After a process pause, and while
// another member is busy, requests get a grace period, since their answers may be on the way.

import type { Clock } from "../../base/index.ts";

/** As in etcd; two election timeouts are added. */
const requestTimeoutMs = 5_000;
/** A gap this long between two checks is a process pause. */
const pauseMsMin = 2_000;
/** Enough to reconnect links and to resend what was lost on them. */
const graceMs = 3_000;
/** Another member may be busy all the time, and not be what a request waits for. */
const busyGraceMsMax = 30_000;

export class RequestDeadlines {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #timeoutMs: number;
  #checkedAtMs = Number.POSITIVE_INFINITY;
  #graceEndsMs = Number.NEGATIVE_INFINITY;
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
    if (this.#followsPause(nowMs)) {
      return Number.NEGATIVE_INFINITY;
    }
    return nowMs < this.#otherBusyAtMs + graceMs ? nowMs - busyGraceMsMax : nowMs;
  }

  /** Grace periods do not chain, so requests time out even if every check is late. */
  #followsPause(nowMs: number): boolean {
    const hadGrace = this.#checkedAtMs < this.#graceEndsMs;
    if (!hadGrace && nowMs - this.#checkedAtMs > pauseMsMin) {
      this.#graceEndsMs = nowMs + graceMs;
    }
    this.#checkedAtMs = nowMs;
    return nowMs < this.#graceEndsMs;
  }
}
