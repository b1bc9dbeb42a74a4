// The error and the callback that tell a holder of a lock, leadership or queue item that it is
// lost.

import { onAbort } from "../transport/index.ts";
import { LeaseLostError } from "../sdk/index.ts";

/** A lock, leadership or queue item is over: lost, or released by its holder (`released`). */
export class HoldLostError extends Error {
  override name = "HoldLostError";
  /**
   * "lease": its lease ended, because it was not renewed in time or the store was closed.
   * "deleted": somebody deleted the key. "released": the holder gave it up.
   */
  readonly why: "lease" | "deleted" | "released";
  /** Whether this program ended it, by releasing it or closing the store. */
  readonly released: boolean;

  constructor(key: string, why: HoldLostError["why"], options?: ErrorOptions) {
    const reasons = {
      lease: "its lease is over",
      deleted: "somebody deleted its key",
      released: "it was released",
    };
    super(`"${key}" is not held any more: ${reasons[why]}`, options);
    this.why = why;
    const { cause } = this;
    this.released = why === "released" || (cause instanceof LeaseLostError && cause.released);
  }
}

/**
 * Calls the listener if `signal` aborts because of a loss, not because of a release. Returns a
 * function that removes the listener.
 */
export function onHoldLost(
  signal: AbortSignal,
  listener: (error: HoldLostError) => void,
): () => void {
  return onAbort(signal, (error) => {
    if (error instanceof HoldLostError && !error.released) {
      listener(error);
    }
  });
}
