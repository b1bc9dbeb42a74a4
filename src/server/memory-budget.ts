// The memory for caches, where nobody has said how much, and for what clients keep on a member.

import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";
import { memoryBudgetBytesDefault } from "../base/index.ts";

/** Of the machine's memory, or of what the process may use of it. */
const share = 1 / 16;
/** More helps few stores, and lengthens the pauses of V8's collector. */
const bytesMax = 4 * memoryBudgetBytesDefault;

/** `availableBytes` is all that the process may use. */
export function defaultMemoryBudgetBytes(availableBytes: number = availableMemoryBytes()): number {
  const bytes = Math.floor(availableBytes * share);
  return Math.min(bytesMax, Math.max(memoryBudgetBytesDefault, bytes));
}

/** Of the `StateBudget`. Nearly all of that is on V8's heap, whose limit ends the process. */
export function clientStateBytesMax(): number {
  return Math.floor(Math.min(availableMemoryBytes() / 8, getHeapStatistics().heap_size_limit / 4));
}

/** Containers and services may have a limit of their own; it is 0 where there is none. */
function availableMemoryBytes(): number {
  const limitBytes = process.constrainedMemory();
  return limitBytes > 0 ? Math.min(limitBytes, totalmem()) : totalmem();
}
