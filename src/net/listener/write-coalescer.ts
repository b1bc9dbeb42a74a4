// Coalesces the writes to several clients: a few at a time, and the rest at the end of the event
// loop tick.
//
// A reply wakes its client if that sleeps, which costs more than most requests do. Replies that are
// written back to back wake a process once, if it has several of the clients. If all waited for the
// end of the tick, server and clients would alternate instead of working in parallel. Where only
// one client talks there is nothing to wait for.

export interface Sender {
  /** Writes all replies that are ready. */
  flush(): void;
}

const batchMax = 6;

export class WriteCoalescer {
  #waiting: Sender[] = [];
  /** Who was the first of the last tick in which replies waited. */
  #first: Sender | undefined;
  #isTickOpen = false;

  /** The sender has replies: its `flush` is called at once, or until the end of this tick. */
  add(sender: Sender): void {
    if (!this.#isTickOpen) {
      if (sender === this.#first) {
        sender.flush();
        return;
      }
      this.#first = sender;
      this.#isTickOpen = true;
      setImmediate(this.#endTick);
    }
    this.#waiting.push(sender);
    if (this.#waiting.length === batchMax) {
      this.#flushWaiting();
    }
  }

  readonly #endTick = (): void => {
    this.#isTickOpen = false;
    this.#flushWaiting();
  };

  #flushWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const sender of waiting) {
      sender.flush();
    }
  }
}
