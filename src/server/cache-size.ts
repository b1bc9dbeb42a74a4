// The default size of the caches, by the memory of the machine.

import { memoryBudgetBytesDefault } from "../base/index.ts";
import { availableMemoryBytes } from "../net/listener/index.ts";

/** Of the machine's memory, or of what the process may use of it. */
const share = 1 / 16;
/** More helps few stores, and lengthens the pauses of V8's collector. */
const bytesMax = 4 * memoryBudgetBytesDefault;

/** `availableBytes` is all that the process may use. */
export function defaultMemoryBudgetBytes(availableBytes: number = availableMemoryBytes()): number {
  const bytes = Math.floor(availableBytes * share);
  return Math.min(bytesMax, Math.max(memoryBudgetBytesDefault, bytes));
}
