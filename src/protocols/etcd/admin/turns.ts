// Limits how many calls do a piece of work at the same time. Further calls wait in line.

import { Semaphore } from "../../../base/index.ts";
import type { CallContext } from "../../../net/http2/index.ts";

export class Turns {
  readonly #places: Semaphore;

  constructor(atOnceMax: number) {
    this.#places = new Semaphore(atOnceMax);
  }

  /** Does `work` when it is the call's turn; not at all when the call is cancelled before. */
  async run(call: CallContext, work: () => Promise<void>): Promise<void> {
    let leave = this.#places.release;
    const isDue =
      this.#places.tryAcquire() ||
      (await new Promise<boolean>((resolve) => {
        leave = this.#places.acquire(() => resolve(true));
        call.onCancel(() => resolve(false));
      }));
    try {
      if (isDue) {
        await work();
      }
    } finally {
      leave();
    }
  }
}
