// Where writes wait for the room that evicted, expired or deleted keys leave.
//
// The leader evicts before the limit is reached (../duties/eviction.ts), but many clients together
// write faster than that. Their writes wait here instead of failing, in the order of their arrival,
// as long as keys go. They fail once that is in vain: the leader knows it when it finds no key to
// evict, and other members when none has gone for a while.

import type { Clock, Timer } from "../../base/index.ts";

/** No key has gone for so long: nobody waits any more, milliseconds. */
const patienceMs = 2_000;
/** Nobody begins to wait for so long after that. */
const vainMs = 5_000;

interface WaitingWrite {
  readonly sizeBytes: number;
  readonly goOn: () => void;
}

export class RoomQueue {
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  #waiting: WaitingWrite[] = [];
  #timer: Timer | undefined;
  #vainUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs" | "after">) {
    this.#clock = clock;
  }

  /** Nobody should wait now. */
  get isInVain(): boolean {
    return this.#clock.monotonicMs() < this.#vainUntilMs;
  }

  /** Resolves when the write should be tried again. */
  wait(sizeBytes: number): Promise<void> {
    if (this.#waiting.length === 0) {
      this.#lookForward();
    }
    return new Promise((resolve) => {
      this.#waiting.push({ sizeBytes, goOn: resolve });
    });
  }

  /** Lets go on who fits in together, after the data has changed. */
  changed(hasEvicted: boolean, hasRoomFor: (sizeBytes: number) => boolean): void {
    if (this.#waiting.length === 0) {
      return;
    }
    let bytes = 0;
    const tooMany = this.#waiting.findIndex(({ sizeBytes }) => !hasRoomFor((bytes += sizeBytes)));
    this.#release(tooMany < 0 ? this.#waiting.length : tooMany);
    if ((hasEvicted || tooMany > 0) && this.#waiting.length > 0) {
      this.#lookForward();
    }
  }

  /** No room will come. */
  giveUp(): void {
    this.#vainUntilMs = this.#clock.monotonicMs() + vainMs;
    this.releaseAll();
  }

  releaseAll(): void {
    this.#release(this.#waiting.length);
  }

  #lookForward(): void {
    this.#timer?.cancel();
    this.#timer = this.#clock.after(patienceMs, () => this.giveUp());
  }

  #release(count: number): void {
    const released = this.#waiting.splice(0, count);
    if (this.#waiting.length === 0) {
      this.#timer?.cancel();
    }
    for (const { goOn } of released) {
      goOn();
    }
  }
}
