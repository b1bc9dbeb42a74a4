// The wait queue of writes that need the space which evicted, expired or deleted keys leave.
//
// The leader evicts before the limit is reached (eviction.ts), but many clients together write
// faster than that. Their writes wait here instead of failing, in the order of their arrival, as
// long as keys go. They fail once waiting is futile: the leader knows it when it finds no key to
// evict, and other members when none has gone for a while. Nor does any go during an election or an
// outage, so that time counts only once an entry has made its way through the log.

import type { Clock, Timer } from "../../base/index.ts";

/** Waiting ends if no key is removed for this long before the probe entry, and again after it. */
const idleTimeoutMs = 1_000;
/** For this long after that, writes fail without waiting. */
const failFastMs = 5_000;

interface WaitingWrite {
  readonly sizeBytes: number;
  readonly resume: () => void;
  readonly fail: (error: unknown) => void;
}

export class SpaceQueue {
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  readonly #probeLog: () => Promise<unknown>;
  #waiting: WaitingWrite[] = [];
  /** Also identifies the current probe: the result of an older one is ignored. */
  #timer: Timer | undefined;
  #failFastUntilMs = Number.NEGATIVE_INFINITY;

  /** `probeLog` resolves when a new entry has been applied here, and rejects as a write does. */
  constructor(clock: Pick<Clock, "monotonicMs" | "after">, probeLog: () => Promise<unknown>) {
    this.#clock = clock;
    this.#probeLog = probeLog;
  }

  /** Waiting was futile a moment ago, so writes should fail at once. */
  get failsFast(): boolean {
    return this.#clock.monotonicMs() < this.#failFastUntilMs;
  }

  /** Resolves when the write should be tried again. Rejects if the log makes no progress. */
  wait(sizeBytes: number): Promise<void> {
    if (this.#waiting.length === 0) {
      this.#restartTimer();
    }
    return new Promise((resume, fail) => {
      this.#waiting.push({ sizeBytes, resume, fail });
    });
  }

  /** Releases the writes that fit in together, after the data has changed. */
  changed(hasEvicted: boolean, hasSpaceFor: (sizeBytes: number) => boolean): void {
    if (this.#waiting.length === 0) {
      return;
    }
    let bytes = 0;
    const tooMany = this.#waiting.findIndex(({ sizeBytes }) => !hasSpaceFor((bytes += sizeBytes)));
    this.#release(tooMany < 0 ? this.#waiting.length : tooMany);
    if ((hasEvicted || tooMany > 0) && this.#waiting.length > 0) {
      this.#restartTimer();
    }
  }

  /** No space will come. */
  giveUp(): void {
    this.#failFastUntilMs = this.#clock.monotonicMs() + failFastMs;
    this.releaseAll();
  }

  releaseAll(): void {
    this.#release(this.#waiting.length);
  }

  #restartTimer(): void {
    this.#timer?.cancel();
    this.#timer = this.#clock.after(idleTimeoutMs, () => void this.#probe());
  }

  async #probe(): Promise<void> {
    const timer = this.#timer;
    const count = this.#waiting.length;
    try {
      await this.#probeLog();
      if (this.#timer === timer) {
        this.#timer = this.#clock.after(idleTimeoutMs, () => this.giveUp());
      }
    } catch (error) {
      if (this.#timer === timer) {
        // Writes that came after the probe have not waited long enough yet.
        this.#waiting.splice(0, count).forEach(({ fail }) => fail(error));
        if (this.#waiting.length > 0) {
          this.#restartTimer();
        }
      }
    }
  }

  #release(count: number): void {
    const released = this.#waiting.splice(0, count);
    if (this.#waiting.length === 0) {
      this.#timer?.cancel();
      this.#timer = undefined;
    }
    for (const { resume } of released) {
      resume();
    }
  }
}
