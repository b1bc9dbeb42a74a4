// Defers requests while the accept queue is long, so that connections are accepted
// (docs/architecture/protocols.md).
//
// Node.js accepts one connection in each event loop tick (github.com/libuv/libuv/pull/3696),
// and a busy member makes few ticks. Without requests they are short. The length of the system's
// queue cannot be asked for, but a tick without a connection shows that it is empty.

import type { LoopClock } from "../../base/index.ts";

/** Connections are taken to be waiting when each of so many ticks had one, for so long. */
const servedTicksMin = 3;
const servedMsMin = 20;
/** Requests wait for so many connections, or so long: a backlog of writes may come first. */
const heldTicksMax = 512;
const heldMsMax = 500;

export class AcceptQueue {
  readonly #clock: LoopClock;
  #isWatching = false;
  #hasAccepted = false;
  #holdsRequests = false;
  /** Of the present phase, in which requests are served or held. */
  #ticks = 0;
  #sinceMs = 0;
  /** While connections keep waiting, requests are served for as long as they were held. */
  #heldMs = 0;

  constructor(clock: LoopClock) {
    this.#clock = clock;
  }

  get holdsRequests(): boolean {
    return this.#holdsRequests;
  }

  /** A connection was accepted in this tick. */
  accepted(): void {
    this.#hasAccepted = true;
    if (!this.#isWatching) {
      this.#isWatching = true;
      this.#heldMs = 0;
      this.#beginPhase(false);
      this.#clock.soon(this.#endTick);
    }
  }

  #beginPhase(holdsRequests: boolean): void {
    this.#holdsRequests = holdsRequests;
    this.#ticks = 0;
    this.#sinceMs = this.#clock.monotonicMs();
  }

  readonly #endTick = (): void => {
    this.#isWatching = this.#hasAccepted;
    this.#hasAccepted = false;
    if (this.#isWatching) {
      this.#clock.soon(this.#endTick);
    }
    const phaseMs = this.#clock.monotonicMs() - this.#sinceMs;
    this.#ticks++;
    if (!this.#holdsRequests) {
      const areWaiting =
        this.#isWatching && this.#ticks >= servedTicksMin && phaseMs >= servedMsMin;
      if (areWaiting && phaseMs >= this.#heldMs) {
        this.#beginPhase(true);
      }
    } else if (!this.#isWatching || this.#ticks >= heldTicksMax || phaseMs >= heldMsMax) {
      this.#heldMs = phaseMs;
      this.#beginPhase(false);
    }
  };
}

export const loopClock: LoopClock = {
  monotonicMs: () => performance.now(),
  soon: (callback) => setImmediate(callback),
};

/** One for all ports, since they share the event loop. */
export const acceptQueue = new AcceptQueue(loopClock);
