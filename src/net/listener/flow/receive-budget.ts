// Flow control for the large gRPC and HTTP requests of all connections. One counts from when it may
// be sent until it is answered. The others wait in their clients.

import type { WaitMeter } from "../../../base/index.ts";
import { budgets } from "./budgets.ts";
import { ByteBudget, type Reservation } from "./byte-budget.ts";

/** For how long a request counts at most, from the first tick that finds it. */
const countedMsMax = {
  /** A client that sends slowly, or stops half-way, holds up others no longer. */
  arriving: 500,
  handled: 10_000,
};

interface Counted {
  readonly phase: keyof typeof countedMsMax;
  sinceMs: number | undefined;
}

/**
 * Lets a request be sent. `areClientsLate` says that every waiting connection is called now,
 * whether the budget is full or not, because those before it have not sent theirs.
 */
type Grant = (areClientsLate: boolean) => void;

export class ReceiveBudget {
  readonly #budget: ByteBudget;
  readonly #counted = new Map<object, Counted>();
  /** One for each connection, so that they are served round-robin. */
  readonly #waiting = new Map<Grant, Reservation>();

  constructor(meter?: WaitMeter) {
    this.#budget = new ByteBudget(budgets.httpRequests, undefined, meter);
  }

  /** Calls `grant` once one more request may be sent, perhaps at once. It counts what it allows. */
  ask(grant: Grant): void {
    if (this.#budget.admits()) {
      grant(false);
    } else if (!this.#waiting.has(grant)) {
      const onGranted = (): void => {
        this.#waiting.delete(grant);
        grant(false);
      };
      this.#waiting.set(grant, this.#budget.reserve(0, onGranted));
    }
  }

  withdraw(grant: Grant): void {
    this.#waiting.get(grant)?.release();
    this.#waiting.delete(grant);
  }

  /** A request may be sent now. It counts until `release`. */
  countArriving(stream: object, sizeBytes: number): void {
    this.#count(stream, sizeBytes, "arriving");
  }

  /** A request is with its handler. */
  countUntil(reply: Promise<unknown>, sizeBytes: number): void {
    const release = (): void => this.release(release);
    this.#count(release, sizeBytes, "handled");
    reply.then(release, release);
  }

  #count(holder: object, sizeBytes: number, phase: Counted["phase"]): void {
    this.#counted.set(holder, { phase, sinceMs: undefined });
    this.#budget.charge(holder, sizeBytes);
  }

  release(holder: object): void {
    this.#counted.delete(holder);
    this.#budget.discharge(holder);
  }

  /** To be called about once a second. */
  tick(nowMs: number): void {
    const expired: object[] = [];
    let lateBytes = 0;
    for (const [holder, counted] of this.#counted) {
      counted.sinceMs ??= nowMs;
      if (nowMs - counted.sinceMs >= countedMsMax[counted.phase]) {
        lateBytes += counted.phase === "arriving" ? this.#budget.bytesOf(holder) : 0;
        expired.push(holder);
      }
    }
    // If clients are slow and not the member, hundreds may be queued before one that is fast.
    const called = lateBytes >= this.#budget.bytesMax / 2 ? [...this.#waiting.keys()] : [];
    for (const grant of called) {
      this.withdraw(grant);
      grant(true);
    }
    expired.forEach((holder) => this.release(holder));
  }
}
