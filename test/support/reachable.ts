// Tells whether something keeps objects in memory.

import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** How many of them survive a full garbage collection. */
export async function countReachable(references: readonly WeakRef<object>[]): Promise<number> {
  // A weak reference holds on until the end of the turn in which it was made.
  await setImmediate();
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as () => void)();
  return references.filter((reference) => reference.deref() !== undefined).length;
}
