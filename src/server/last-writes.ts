// The last writes of a server that stops.

import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";

/** The node itself gives up a write after about this time, milliseconds. */
export const lastWritesMs = 7_000;
const lookMs = 10;

/**
 * Resolves when no client waits for the outcome of a write, or when there will be none. A write
 * that is cut off may have been done or not, and its client could not tell.
 */
export async function lastWrites(pending: () => number, failed: Promise<unknown>): Promise<void> {
  const endMs = performance.now() + lastWritesMs;
  let hasFailed = false;
  void failed.then(() => {
    hasFailed = true;
  });
  while (!hasFailed && performance.now() < endMs) {
    // A write that follows from another, as when a popped element goes back, is proposed in the end
    // of the turn in which that one has ended.
    if (pending() === 0 && (await nextTurn().then(pending)) === 0) {
      return;
    }
    await sleep(lookMs);
  }
}
