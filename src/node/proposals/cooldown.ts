// Delays the commands of Redis and Memcached clients after a long command, for a share of its
// duration.
//
// Any other request takes several ticks of the event loop: it is read, logged, committed and
// answered. With a long command in each of them it would time out.

import { type Clock, cooldownMsAfter, TimeSlices } from "../../base/index.ts";

export class Cooldown {
  readonly #clock: Pick<Clock, "after" | "monotonicMs" | "soon">;
  readonly #onBegin: (over: Promise<void>) => void;
  /** For what has waited, which may be a lot. */
  readonly #slices: TimeSlices;
  #over: Promise<void> | undefined;

  constructor(
    clock: Pick<Clock, "after" | "monotonicMs" | "soon">,
    onBegin: (over: Promise<void>) => void,
  ) {
    this.#clock = clock;
    this.#onBegin = onBegin;
    this.#slices = new TimeSlices(clock);
  }

  /** A command has held the thread from then until now. */
  noteCommand(startedMs: number): void {
    const cooldownMs = cooldownMsAfter(this.#clock.monotonicMs() - startedMs);
    if (cooldownMs === 0) {
      return;
    }
    const { promise: over, resolve } = Promise.withResolvers<void>();
    this.#clock.after(cooldownMs, () => {
      this.#over = this.#over === over ? undefined : this.#over;
      resolve();
    });
    this.#over = over;
    this.#onBegin(over);
  }

  /** Runs a command that only reads, at once unless a long one was just before it. */
  run<T>(read: () => T | Promise<T>): T | Promise<T> {
    if (this.#over !== undefined) {
      return this.#over.then(() => this.#runQueued(read));
    }
    const startedMs = this.#clock.monotonicMs();
    try {
      return read();
    } finally {
      this.noteCommand(startedMs);
    }
  }

  #runQueued<T>(read: () => T | Promise<T>): Promise<T> {
    const run = async (): Promise<T> => this.run(read);
    return new Promise((resolve) => this.#slices.enqueue(() => resolve(run())));
  }
}
