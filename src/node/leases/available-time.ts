// The clock by which leases expire. It advances only while renewals can get through.
//
// It stops while this member is paused, whatever the cause: a long command, the collector, or a
// machine that has no time for it. While another member says that it is busy, it passes slowly,
// since renewals of that one's clients wait there.
//
// It never stops permanently, so a lease that nobody renews ends under any load: where stalls
// follow each other, each tick of the event loop between them is a chance to renew, and counts.

import { busyMsMax, type Clock } from "../../base/index.ts";

/**
 * A tick that is later than this has waited for a stall. Ticks of the event loop under load are
 * shorter.
 */
const lateMsMax = 100;
/** The longest command counts as a second, half the shortest lease. A member may always be busy. */
const rateWhileOtherIsBusy = 1_000 / busyMsMax;

export class AvailableTime {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The most that passes between two readings. */
  readonly #gapMsMax: number;
  #nowMs: number;
  #readAtMs: number;
  #otherBusyUntilMs = Number.NEGATIVE_INFINITY;
  #ticksSinceStall = Number.POSITIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs">, tickMs: number) {
    this.#clock = clock;
    this.#gapMsMax = tickMs + lateMsMax;
    this.#readAtMs = clock.monotonicMs();
    this.#nowMs = this.#readAtMs;
  }

  /** Never faster than the member's clock, or a lease would end early after its renewal. */
  readonly nowMs = (): number => {
    const sinceMs = this.#readAtMs;
    this.#readAtMs = this.#clock.monotonicMs();
    const gapMs = this.#readAtMs - sinceMs;
    if (gapMs > this.#gapMsMax) {
      this.#nowMs += this.#ticksSinceStall > 1 ? 0 : this.#gapMsMax;
      this.#ticksSinceStall = 0;
    } else {
      const slowMs = Math.min(gapMs, Math.max(0, this.#otherBusyUntilMs - sinceMs));
      this.#nowMs += gapMs - slowMs * (1 - rateWhileOtherIsBusy);
    }
    return this.#nowMs;
  };

  tick(): void {
    this.nowMs();
    this.#ticksSinceStall++;
  }

  /** Another member has said that it is busy. It does so once a tick. */
  onOtherBusy(): void {
    this.nowMs();
    this.#otherBusyUntilMs = this.#readAtMs + this.#gapMsMax;
  }
}
