// Counts bytes against a limit, and queues reservations that exceed it. Every bound on the memory
// for clients is one of these; budgets.ts has their limits.
//
// What is in memory already is counted with `add`, whether it fits or not. What can wait asks with
// `reserve`. Reservations are granted in order: none overtakes one that waits.

import {
  type Clock,
  PassingMap,
  type Timer,
  WaitingSet,
  type WaitMeter,
} from "../../../base/index.ts";

export interface BudgetLimits {
  readonly bytesMax: number;
  /**
   * A reservation must fit whole, unless nothing else is counted. Without this it is granted while
   * the budget is below its limit, so the last one may overshoot.
   */
  readonly mustFit?: boolean;
  /** A reservation gives up waiting after so long. */
  readonly waitMsMax?: number;
  /** A reservation stops counting after so long, so that a stalled client blocks nobody. */
  readonly heldMsMax?: number;
}

/** Stands for one connection: its address, or an object that lives as long. */
export type BudgetOwner = object | string;

export interface Reservation {
  /** Stays true after the release. */
  readonly isGranted: boolean;
  /** Gives the bytes back, or leaves the queue without a callback. Idempotent. */
  release(): void;
  /** Ends the wait as its timeout would. Does nothing once it is granted. */
  giveUp(): void;
}

interface Entry extends Reservation {
  readonly sizeBytes: number;
  isGranted: boolean;
  isCounted: boolean;
  /** Set only while it waits, since it may keep a large request alive. */
  onWaitOver: ((isGranted: boolean) => void) | undefined;
  timer: Timer | undefined;
}

export class ByteBudget {
  readonly #limits: BudgetLimits;
  readonly #clock: Pick<Clock, "after"> | undefined;
  readonly #waiting: WaitingSet<Entry>;
  /** Only those that hold something. */
  readonly #owners = new PassingMap<BudgetOwner, number>();
  #bytes = 0;
  #isGranting = false;

  /** `clock` is for limits with a timeout. `meter` measures the time spent in the queue. */
  constructor(limits: BudgetLimits, clock?: Pick<Clock, "after">, meter?: WaitMeter) {
    this.#limits = limits;
    this.#clock = clock;
    this.#waiting = new WaitingSet(meter);
  }

  get bytes(): number {
    return this.#bytes;
  }

  get bytesMax(): number {
    return this.#limits.bytesMax;
  }

  /** Negative while it is full. */
  get freeBytes(): number {
    return this.bytesMax - this.#bytes;
  }

  /** Beyond its limit. */
  get isFull(): boolean {
    return this.#bytes > this.bytesMax;
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** Whether a reservation would be granted at once. */
  admits(sizeBytes = 0): boolean {
    return !this.hasWaiting && this.#fits(sizeBytes);
  }

  /** Counts bytes whether they fit or not. Negative ones are given back. */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (bytes < 0 && this.hasWaiting) {
      this.grantWaiting();
    }
  }

  /** As `add`, on the account of `owner`. */
  charge(owner: BudgetOwner, bytes: number): void {
    const ownBytes = this.bytesOf(owner) + bytes;
    if (ownBytes === 0) {
      this.#owners.delete(owner);
    } else {
      this.#owners.set(owner, ownBytes);
    }
    this.add(bytes);
  }

  /** Gives back all that `owner` was charged. */
  discharge(owner: BudgetOwner): void {
    this.charge(owner, -this.bytesOf(owner));
  }

  bytesOf(owner: BudgetOwner): number {
    return this.#owners.get(owner) ?? 0;
  }

  /** `onWaitOver` is called only if it is not granted at once. What is granted must be released. */
  reserve(sizeBytes: number, onWaitOver?: (isGranted: boolean) => void): Reservation {
    const entry = this.#entryOf(sizeBytes);
    if (this.admits(sizeBytes)) {
      this.#grant(entry);
    } else {
      entry.onWaitOver = onWaitOver;
      entry.timer = this.#after(this.#limits.waitMsMax, entry.giveUp);
      this.#waiting.add(entry);
    }
    return entry;
  }

  /** Happens by itself when bytes are given back. To be called when the limit has risen. */
  grantWaiting(): void {
    // A callback that releases or reserves is served by the loop that called it.
    if (this.#isGranting) {
      return;
    }
    this.#isGranting = true;
    for (const entry of this.#waiting) {
      if (!this.#fits(entry.sizeBytes)) {
        break;
      }
      const { onWaitOver } = entry;
      this.#dequeue(entry);
      this.#grant(entry);
      onWaitOver?.(true);
    }
    this.#isGranting = false;
  }

  #fits(sizeBytes: number): boolean {
    return this.#limits.mustFit === true
      ? this.#bytes === 0 || sizeBytes <= this.freeBytes
      : this.freeBytes > 0;
  }

  #entryOf(sizeBytes: number): Entry {
    const entry: Entry = {
      sizeBytes,
      isGranted: false,
      isCounted: false,
      onWaitOver: undefined,
      timer: undefined,
      release: () => {
        this.#dequeue(entry);
        this.#bytes -= entry.isCounted ? sizeBytes : 0;
        entry.isCounted = false;
        this.grantWaiting();
      },
      giveUp: () => {
        const { onWaitOver } = entry;
        if (!entry.isGranted) {
          entry.release();
          onWaitOver?.(false);
        }
      },
    };
    return entry;
  }

  #grant(entry: Entry): void {
    entry.isGranted = true;
    entry.isCounted = true;
    entry.timer = this.#after(this.#limits.heldMsMax, entry.release);
    this.#bytes += entry.sizeBytes;
  }

  #dequeue(entry: Entry): void {
    this.#waiting.delete(entry);
    entry.onWaitOver = undefined;
    entry.timer?.cancel();
    entry.timer = undefined;
  }

  #after(delayMs: number | undefined, callback: () => void): Timer | undefined {
    return delayMs === undefined ? undefined : this.#clock?.after(delayMs, callback);
  }
}
