// Lets the answers to several clients leave together: a few at a time, and the rest at the end of
// the turn of the event loop.
//
// An answer wakes its client if that sleeps, which costs more than most requests do. Answers that
// leave one after the other wake a process once, if it has several of the clients. If all of them
// waited for the end of the turn, server and clients would work in turns instead of at the same
// time. Where only one client talks there is nothing to wait for.

export interface Sender {
  /** Writes all answers that are ready. */
  flush(): void;
}

const togetherMax = 6;

export class Departures {
  #waiting: Sender[] = [];
  /** Who was the first of the last turn in which answers waited. */
  #first: Sender | undefined;
  #isTurnOpen = false;

  /** The sender has answers: its `flush` is called at once, or until the end of this turn. */
  add(sender: Sender): void {
    if (!this.#isTurnOpen) {
      if (sender === this.#first) {
        sender.flush();
        return;
      }
      this.#first = sender;
      this.#isTurnOpen = true;
      setImmediate(this.#endTurn);
    }
    this.#waiting.push(sender);
    if (this.#waiting.length === togetherMax) {
      this.#leave();
    }
  }

  readonly #endTurn = (): void => {
    this.#isTurnOpen = false;
    this.#leave();
  };

  #leave(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const sender of waiting) {
      sender.flush();
    }
  }
}
