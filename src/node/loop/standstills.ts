// Tells which requests are overdue. Who waited while this process stood still, or while another
// member was busy, is not given up at once, since the answers are on their way.

/** Checks that come some times a second are late after this, milliseconds. */
const lateMs = 2_000;
/** Links are made again within this, and what got lost on them is sent again. */
const graceMs = 3_000;
/** Another member may be busy all the time, and not be what a request waits for. */
const busyGraceMsMax = 30_000;

export class Standstills {
  #checkedAtMs = Number.POSITIVE_INFINITY;
  #graceEndsMs = Number.NEGATIVE_INFINITY;
  #otherBusyAtMs = Number.NEGATIVE_INFINITY;

  /** To be called some times a second. One that is late each time still gives up now and then. */
  isRecent(nowMs: number): boolean {
    const hadGrace = this.#checkedAtMs < this.#graceEndsMs;
    if (!hadGrace && nowMs - this.#checkedAtMs > lateMs) {
      this.#graceEndsMs = nowMs + graceMs;
    }
    this.#checkedAtMs = nowMs;
    return nowMs < this.#graceEndsMs;
  }

  onOtherBusy(nowMs: number): void {
    this.#otherBusyAtMs = nowMs;
  }

  /** Requests whose deadline is this or earlier are given up. */
  overdueMs(nowMs: number): number {
    if (this.isRecent(nowMs)) {
      return Number.NEGATIVE_INFINITY;
    }
    return nowMs < this.#otherBusyAtMs + graceMs ? nowMs - busyGraceMsMax : nowMs;
  }
}
