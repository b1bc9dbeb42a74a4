// Lets reads with large replies take turns while the memory for unread answers is full.
//
// The size of a reply is known only once it is there. A read changes nothing, so a reply without
// room is dropped, and the read is repeated in its turn. Most clients do not try again after an
// error, so it is refused only if its turn does not come.

import { type Clock, type Timer, WaitingSet, type WaitMeter } from "../../../base/index.ts";
import { type BufferedTotal, countedBytesMin } from "./buffered-total.ts";
import { unreadLimits } from "./unread-limits.ts";

/** Smaller replies do not wait, unless so many clients hold some that they fill the memory. */
const largeBytesMin = 1024 * 1024;
const manyClients = 128;
/** By then clients that do not read have been closed. */
const waitMsMax = unreadLimits.shedStalledMs * 1.5;
const lookMs = 10;

/** Why a read is refused whose turn does not come. */
export const noRoomForReply = "no memory for a large reply: clients do not read theirs";

interface Waiter {
  readonly sizeBytes: number;
  readonly untilMs: number;
  readonly wake: (hasRoom: boolean) => void;
}

export class LargeReplies {
  readonly #total: BufferedTotal;
  readonly #clock: Pick<Clock, "after" | "monotonicMs" | "soon">;
  readonly #waiting: WaitingSet<Waiter>;
  #timer: Timer | undefined;
  /** Of replies that no connection counts yet. */
  #promisedBytes = 0;

  constructor(
    total: BufferedTotal,
    clock: Pick<Clock, "after" | "monotonicMs" | "soon">,
    meter?: WaitMeter,
  ) {
    this.#waiting = new WaitingSet(meter);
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
    if (!this.#hasRoom || this.#waiting.size > 0) {
      return false;
    }
    this.#promisedBytes += sizeBytes;
    this.#releaseLater(sizeBytes);
    return true;
  }

  /** Calls `read` when there is room for its reply, or `refuse` when none comes. */
  async inTurn<T>(sizeBytes: number, read: () => T | Promise<T>, refuse: () => T): Promise<T> {
    const untilMs = this.#clock.monotonicMs() + waitMsMax;
    const hasRoom = await new Promise<boolean>((wake) => {
      this.#waiting.add({ sizeBytes, untilMs, wake });
      this.#timer ??= this.#clock.after(lookMs, this.#look);
    });
    if (!hasRoom) {
      return refuse();
    }
    try {
      return await read();
    } finally {
      this.#releaseLater(sizeBytes);
    }
  }

  /** Its connection counts a reply from the end of this turn of the event loop at the latest. */
  #releaseLater(sizeBytes: number): void {
    const release = (): void => {
      this.#promisedBytes -= sizeBytes;
    };
    this.#clock.soon(() => this.#clock.soon(release));
  }

  get #hasRoom(): boolean {
    return this.#promisedBytes <= this.#total.freeBytes;
  }

  readonly #look = (): void => {
    const nowMs = this.#clock.monotonicMs();
    for (const waiter of this.#waiting) {
      const hasRoom = this.#hasRoom;
      if (!hasRoom && nowMs < waiter.untilMs) {
        break;
      }
      this.#waiting.delete(waiter);
      this.#promisedBytes += hasRoom ? waiter.sizeBytes : 0;
      waiter.wake(hasRoom);
    }
    this.#timer = this.#waiting.size > 0 ? this.#clock.after(lookMs, this.#look) : undefined;
  };
}
