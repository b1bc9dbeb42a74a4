// The last checkpoint of a member that stops. The dirty pages are written back before, so that the
// next start has nothing to redo; for a bounded time, as whoever stops the member waits.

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
