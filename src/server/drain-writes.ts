// Lets a server that stops wait for the writes that are under way.

import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";

/** The node itself gives up a write after about this time, milliseconds. */
export const drainWritesMs = 7_000;
const lookMs = 10;

/**
 * Resolves when no client waits for the outcome of a write, or when there will be none. A write
 * that is cut off may have been done or not, and its client could not tell.
 */
export async function drainWrites(pending: () => number, failed: Promise<unknown>): Promise<void> {
  const endMs = performance.now() + drainWritesMs;
  let hasFailed = false;
  void failed.then(() => {
    hasFailed = true;
  });
  while (!hasFailed && performance.now() < endMs) {
    // A write that follows from another, as when a popped element goes back, is proposed in the end
    // of the tick in which that one has ended.
    if (pending() === 0 && (await nextTurn().then(pending)) === 0) {
      return;
    }
    await sleep(lookMs);
  }
}
