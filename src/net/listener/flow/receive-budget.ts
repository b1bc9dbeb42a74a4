// Bounds the large requests of all connections together, from when they may be sent until
// they are answered (docs/architecture/protocols.md). The others wait in their clients.

import { WaitingSet, type WaitMeter } from "../../../base/index.ts";

const budgetBytes = 32 * 1024 * 1024;

/** For how long a request counts at most, from the first tick that finds it. */
const countedMsMax = {
  /** A client that sends slowly, or stops half-way, holds up others no longer. */
  arriving: 500,
  handled: 10_000,
};

type Phase = keyof typeof countedMsMax;

interface Counted {
  readonly sizeBytes: number;
  readonly phase: Phase;
  sinceMs: number | undefined;
}

/**
 * Lets a request be sent. `areClientsLate` says that every waiting connection is called now,
 * whether there is room or not, because those before it have not sent theirs.
 */
type Grant = (areClientsLate: boolean) => void;

export class ReceiveBudget {
  readonly #counted = new Map<object, Counted>();
  /** One for each connection, so that they take turns. */
  readonly #waiting: WaitingSet<Grant>;
  #countedBytes = 0;
  #isGranting = false;

  constructor(meter?: WaitMeter) {
    this.#waiting = new WaitingSet(meter);
  }

  /** Calls `grant` once there is room for one more request, perhaps at once. */
  ask(grant: Grant): void {
    this.#waiting.add(grant);
    this.#grant(0);
  }

  withdraw(grant: Grant): void {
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

  #count(holder: object, sizeBytes: number, phase: Phase): void {
    this.#counted.set(holder, { sizeBytes, phase, sinceMs: undefined });
    this.#countedBytes += sizeBytes;
  }

  release(holder: object): void {
    this.#forget(holder);
    this.#grant(0);
  }

  /** To be called about once a second. */
  tick(nowMs: number): void {
    let lateBytes = 0;
    for (const [holder, counted] of this.#counted) {
      counted.sinceMs ??= nowMs;
      if (nowMs - counted.sinceMs >= countedMsMax[counted.phase]) {
        lateBytes += counted.phase === "arriving" ? counted.sizeBytes : 0;
        this.#forget(holder);
      }
    }
    // If clients are slow and not the member, hundreds may be in line before one that is fast.
    this.#grant(lateBytes >= budgetBytes / 2 ? this.#waiting.size : 0);
  }

  #forget(holder: object): void {
    this.#countedBytes -= this.#counted.get(holder)?.sizeBytes ?? 0;
    this.#counted.delete(holder);
  }

  /** To `countMin` connections, and to more while there is room. */
  #grant(countMin: number): void {
    // A connection that asks again from inside the loop is found by it.
    if (this.#isGranting) {
      return;
    }
    this.#isGranting = true;
    let count = 0;
    for (const grant of this.#waiting) {
      const areClientsLate = count++ < countMin;
      if (!areClientsLate && this.#countedBytes >= budgetBytes) {
        break;
      }
      this.#waiting.delete(grant);
      grant(areClientsLate);
    }
    this.#isGranting = false;
  }
}
