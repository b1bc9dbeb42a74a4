// A FIFO semaphore whose waiters can cancel.

export class Semaphore {
  #freeCount: number;
  readonly #waiting = new Set<() => void>();
  /** Kept, since a new iterator would first skip all deleted entries. Never exhausted. */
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
        // An idle iterator would keep every table alive that the set has outgrown.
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
