// Limits how many calls do a piece of work at the same time. Further calls are queued.

import { Semaphore } from "../../../base/index.ts";
import type { CallContext } from "../../../net/http2/index.ts";

export class CallLimiter {
  readonly #semaphore: Semaphore;

  constructor(atOnceMax: number) {
    this.#semaphore = new Semaphore(atOnceMax);
  }

  /**
   * Does `work` when the call reaches the head of the queue; not at all when the call is cancelled
   * before.
   */
  async run(call: CallContext, work: () => Promise<void>): Promise<void> {
    let leave = this.#semaphore.release;
    const isAcquired =
      this.#semaphore.tryAcquire() ||
      (await new Promise<boolean>((resolve) => {
        leave = this.#semaphore.acquire(() => resolve(true));
        call.onCancel(() => resolve(false));
      }));
    try {
      if (isAcquired) {
        await work();
      }
    } finally {
      leave();
    }
  }
}
