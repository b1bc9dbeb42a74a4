// Lets the callers of one process do something one after another, in the order in which they came.

import { inTime } from "./patience.ts";

export class Turns {
  /** The first one has the turn. */
  readonly #line = new Set<() => void>();

  get hasWaiting(): boolean {
    return this.#line.size > 1;
  }

  /** `work` may pass the turn on before it is done. Also rejects with the signal's reason. */
  async run<T>(
    work: (passOn: () => void) => Promise<T>,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    let begin = (): void => {};
    const turn = new Promise<void>((resolve) => {
      begin = resolve;
    });
    const passOn = (): void => {
      this.#line.delete(begin);
      this.#wakeFirst();
    };
    this.#line.add(begin);
    this.#wakeFirst();
    try {
      await inTime(turn, signal);
      return await work(passOn);
    } finally {
      passOn();
    }
  }

  #wakeFirst(): void {
    const [first] = this.#line;
    first?.();
  }
}
