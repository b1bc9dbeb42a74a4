// The budget for the buffers of all clients: unread replies and incomplete requests. One total
// covers every protocol and every port.

import { budgets } from "./budgets.ts";
import { ByteBudget } from "./byte-budget.ts";

/** What a connection holds of its requests is not worth counting below this size. */
export const countedBytesMin: number = 64 * 1024;
const smallBytesMin = 8 * 1024;

/** A connection that could be closed to free memory. */
export interface Holder {
  readonly share: BufferedShare;
  /** When its client last took what it should (ReadingPace). */
  readonly paceMs: number;
  /** Closes it, and logs why. */
  drop(cause: string): void;
}

export class BufferedTotal extends ByteBudget {
  /** Shares of more than `countedBytesMin`; they count themselves. */
  largeShareCount = 0;
  readonly #holders = new Set<Holder>();

  constructor(bytesMax: number = budgets.buffered.bytesMax) {
    super({ bytesMax });
  }

  /**
   * What a connection may hold of requests without counting it. That is less where thousands of
   * them could together hold more than the total.
   */
  get smallBytesMax(): number {
    return Math.min(countedBytesMin, Math.max(smallBytesMin, this.bytesMax / this.#holders.size));
  }

  /** Whether a request of this size is refused. Small ones never are: they are gone in a moment. */
  refuses(requestBytes: number): boolean {
    return this.isFull && requestBytes > this.smallBytesMax;
  }

  /** Long pipelines may take more. They leave a quarter for the replies of others. */
  get hasSpare(): boolean {
    return this.bytes < this.bytesMax * 0.75;
  }

  /** Streams may queue ahead of their clients. They could wait instead, so they stop first. */
  get isAmple(): boolean {
    return this.bytes < this.bytesMax * 0.25;
  }

  /** The connection may be closed by `shed` until it leaves. */
  join(holder: Holder): void {
    this.#holders.add(holder);
  }

  /** The connection is closed, and holds nothing any more. */
  leave(holder: Holder): void {
    holder.share.set(0);
    this.#holders.delete(holder);
  }

  /**
   * Frees memory when it is full: closes connections whose clients have not kept pace for
   * `stalledMs`, those with most bytes first. A client that reads is spared, however much it has
   * waiting.
   */
  shed(nowMs: number, stalledMs: number): void {
    if (!this.isFull) {
      return;
    }
    const stalled = [...this.#holders].filter(
      ({ share, paceMs }) => share.bytes > 0 && nowMs - paceMs > stalledMs,
    );
    stalled.sort((a, b) => b.share.bytes - a.share.bytes);
    for (const holder of stalled) {
      if (!this.isFull) {
        return;
      }
      holder.drop("it is too slow while the memory for clients is full");
    }
  }
}

/** What one connection adds to the total. */
export class BufferedShare {
  readonly total: BufferedTotal;
  #bytes = 0;

  constructor(total: BufferedTotal) {
    this.total = total;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Adds `bytes`, which may be negative. */
  add(bytes: number): void {
    const wasLarge = this.#bytes > countedBytesMin;
    this.#bytes += bytes;
    this.total.largeShareCount += Number(this.#bytes > countedBytesMin) - Number(wasLarge);
    this.total.add(bytes);
  }

  /** As `set`, for buffered requests. False if they are too few to be worth counting. */
  setRequestBytes(bytes: number): boolean {
    const isCounted = bytes > this.total.smallBytesMax || this.#bytes > 0;
    if (isCounted) {
      this.set(bytes);
    }
    return isCounted;
  }

  /** Counted anew. */
  set(bytes: number): void {
    this.add(bytes - this.#bytes);
  }
}
