// Tells whether something keeps objects in memory.

import { setImmediate } from "node:timers/promises";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

function collector(): (isYoungOnly?: boolean) => void {
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc") as () => void;
}

/** What `run` leaves in the heap that only a full collection would free. All before it is old. */
export function promotedBytesOf(run: () => void): number {
  const collect = collector();
  collect();
  collect();
  const before = getHeapStatistics().used_heap_size;
  run();
  collect(true);
  return getHeapStatistics().used_heap_size - before;
}

/** The size of all buffers that something still refers to. */
export function reachableBufferBytes(): number {
  const collect = collector();
  collect();
  // Another thread frees buffers, and only the next collection waits for it.
  collect();
  return process.memoryUsage().arrayBuffers;
}

/** How many of them survive a full garbage collection. */
export async function countReachable(references: readonly WeakRef<object>[]): Promise<number> {
  // A weak reference holds on until the end of the turn in which it was made.
  await setImmediate();
  collector()();
  return references.filter((reference) => reference.deref() !== undefined).length;
}
