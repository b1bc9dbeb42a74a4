// Measures how long committed entries have waited to be applied.

import { type Clock, Fifo, type LogIndex } from "../../base/index.ts";

export class BacklogAge {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The last entry of each batch that was not applied at once, and when it came. */
  readonly #batches = new Fifo<{ readonly last: LogIndex; readonly atMs: number }>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Entries up to `last` have come. */
  note(last: LogIndex, applied: LogIndex): void {
    this.#forget(applied);
    if (last > applied) {
      this.#batches.push({ last, atMs: this.#clock.monotonicMs() });
    }
  }

  /** Of the oldest entry behind `applied`; 0 without one. */
  ageMs(applied: LogIndex): number {
    this.#forget(applied);
    const oldest = this.#batches.peek();
    return oldest === undefined ? 0 : this.#clock.monotonicMs() - oldest.atMs;
  }

  #forget(applied: LogIndex): void {
    while ((this.#batches.peek()?.last ?? Number.POSITIVE_INFINITY) <= applied) {
      this.#batches.shift();
    }
  }
}
