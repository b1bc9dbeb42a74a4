// Writes the last checkpoint of a member that stops. Dirty pages are written back first, so that
// the next start has nothing to redo; but only for a bounded time, since the shutdown waits.

import type { Clock } from "../../base/index.ts";
import type { Checkpointer } from "./checkpointer.ts";
import type { Stores } from "../apply/stores.ts";

const writeBackMsMax = 3_000;

/** Resolves when it is synced. */
export async function writeBack(
  stores: Stores,
  checkpointer: Checkpointer,
  clock: Pick<Clock, "monotonicMs">,
): Promise<void> {
  const endMs = clock.monotonicMs() + writeBackMsMax;
  stores.writeBack();
  while (!stores.isWrittenBack && clock.monotonicMs() < endMs) {
    await checkpointer.flushStopped({ sync: false });
  }
  await checkpointer.flushStopped({ sync: true });
}
