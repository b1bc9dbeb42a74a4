// Drives the timers of a member: a Raft tick in each heartbeat interval, and periodic housekeeping.

import type { Clock, Timer } from "../../base/index.ts";

/** Housekeeping (time-outs, leases) runs about this often, milliseconds. */
const housekeepingMs = 250;

export interface Ticked {
  tick(): void;
  /** As etcd counts: a tick has come later than the next one was due. */
  onLate(): void;
  housekeeping(nowMs: number): void;
}

export class Ticker {
  readonly #member: Ticked;
  readonly #clock: Clock;
  readonly #intervalMs: number;
  #timer: Timer | undefined;
  #lastTickMs: number;
  #lastHousekeepingMs: number;

  constructor(member: Ticked, clock: Clock, heartbeatIntervalMs: number) {
    this.#member = member;
    this.#clock = clock;
    this.#intervalMs = heartbeatIntervalMs;
    this.#lastTickMs = clock.monotonicMs();
    this.#lastHousekeepingMs = clock.monotonicMs();
  }

  /** The first tick is at once. */
  start(): void {
    this.#tick();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #tick(): void {
    this.#timer = this.#clock.after(this.#intervalMs, () => this.#tick());
    this.#member.tick();
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#lastTickMs > 2 * this.#intervalMs) {
      this.#member.onLate();
    }
    this.#lastTickMs = nowMs;
    if (nowMs - this.#lastHousekeepingMs >= housekeepingMs) {
      this.#lastHousekeepingMs = nowMs;
      this.#member.housekeeping(nowMs);
    }
  }
}
