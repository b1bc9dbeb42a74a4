// A semaphore whose waiters are served in their order, and may give up.

export class Semaphore {
  #freeCount: number;
  readonly #waiting = new Set<() => void>();
  /** Kept, since a new one would first step over all that were deleted. Never read to its end. */
  #next: Iterator<() => void> | undefined;

  constructor(count: number) {
    this.#freeCount = count;
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  tryAcquire(): boolean {
    const isFree = this.#freeCount > 0;
    this.#freeCount -= Number(isFree);
    return isFree;
  }

  /**
   * Calls back once it is acquired, perhaps at once. Returns a function that releases it or gives
   * up waiting, and does nothing a second time.
   */
  acquire(onAcquired: () => void): () => void {
    let isHeld = false;
    const take = (): void => {
      isHeld = true;
      onAcquired();
    };
    if (this.tryAcquire()) {
      take();
    } else {
      this.#waiting.add(take);
    }
    return () => {
      if (isHeld) {
        isHeld = false;
        this.release();
      } else if (this.#waiting.delete(take)) {
        // An iterator that stands still would keep every table that the set has outgrown.
        this.#next = undefined;
      }
    };
  }

  /** After `tryAcquire`. */
  readonly release = (): void => {
    if (!this.hasWaiting) {
      this.#freeCount++;
      return;
    }
    this.#next ??= this.#waiting.values();
    const take = this.#next.next().value as () => void;
    this.#waiting.delete(take);
    take();
  };
}
