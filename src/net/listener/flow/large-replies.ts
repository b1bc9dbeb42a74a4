// Queues reads with large replies while the budget for buffers is full.
//
// The size of a reply is known only once it is there. A read changes nothing, so a reply that does
// not fit is dropped, and the read is repeated when there is memory. Most clients do not retry
// after an error, so it is refused only after a long wait.

import type { Clock, Timer, WaitMeter } from "../../../base/index.ts";
import { budgets } from "./budgets.ts";
import { type BufferedTotal, countedBytesMin } from "./buffered-total.ts";
import { ByteBudget, type Reservation } from "./byte-budget.ts";

/** Smaller replies do not wait, unless so many clients hold some that they fill the memory. */
const largeBytesMin = 1024 * 1024;
const manyClients = 128;
const pollMs = 10;

/** The error text for a read that has waited in vain. */
export const noMemoryForReplyText = "no memory for a large reply: clients do not read theirs";

export class LargeReplies {
  readonly #total: BufferedTotal;
  readonly #clock: Pick<Clock, "after" | "soon">;
  /** Replies that no connection counts yet. They may take what the total has left. */
  readonly #reserved: ByteBudget;
  #timer: Timer | undefined;

  constructor(total: BufferedTotal, clock: Pick<Clock, "after" | "soon">, meter?: WaitMeter) {
    const limits = {
      ...budgets.largeReplies,
      get bytesMax() {
        return total.freeBytes;
      },
    };
    this.#reserved = new ByteBudget(limits, clock, meter);
    this.#total = total;
    this.#clock = clock;
  }

  /** Whether a reply may be kept that has just been made. */
  admits(sizeBytes: number): boolean {
    const areMany = this.#total.largeShareCount > manyClients;
    return sizeBytes < (areMany ? countedBytesMin : largeBytesMin) || this.reserve(sizeBytes);
  }

  /** The same whatever its size, for clients that may have many replies at a time. */
  reserve(sizeBytes: number): boolean {
    const isAdmitted = this.#reserved.admits(sizeBytes);
    if (isAdmitted) {
      this.#releaseLater(this.#reserved.reserve(sizeBytes));
    }
    return isAdmitted;
  }

  /** Calls `read` when there is memory for its reply, or `refuse` when none comes. */
  async retryWhenFree<T>(
    sizeBytes: number,
    read: () => T | Promise<T>,
    refuse: () => T,
  ): Promise<T> {
    const { promise: isGranted, resolve } = Promise.withResolvers<boolean>();
    const reservation = this.#reserved.reserve(sizeBytes, resolve);
    if (reservation.isGranted) {
      resolve(true);
    }
    this.#timer ??= this.#clock.after(pollMs, this.#poll);
    if (!(await isGranted)) {
      return refuse();
    }
    try {
      return await read();
    } finally {
      this.#releaseLater(reservation);
    }
  }

  /** Its connection counts a reply from the end of this tick of the event loop at the latest. */
  #releaseLater(reservation: Reservation): void {
    this.#clock.soon(() => this.#clock.soon(() => reservation.release()));
  }

  readonly #poll = (): void => {
    this.#reserved.grantWaiting();
    this.#timer = this.#reserved.hasWaiting ? this.#clock.after(pollMs, this.#poll) : undefined;
  };
}
