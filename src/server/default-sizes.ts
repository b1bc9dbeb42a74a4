// Defaults that follow the machine: the memory budget, and the quotas of the data store.

import { statfsSync } from "node:fs";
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

const gibibyte = 2 ** 30;
/** Under scattered writes the files take three times the data, and a backup as much as the data. */
const diskShare = 1 / 8;
/** That of release 0.2, so that an upgrade refuses and evicts nothing. */
const quotaBytesMin = 8 * gibibyte;

/** In whole GiB, so that members with like disks agree. */
export function quotaOfDisk(diskBytes: number): number {
  return Math.max(quotaBytesMin, Math.floor((diskBytes * diskShare) / gibibyte) * gibibyte);
}

/** `dataDirectory` exists; it is undefined for a member in memory. */
export function defaultQuotaBytes(dataDirectory: string | undefined): number {
  const disk = dataDirectory === undefined ? undefined : statfsSync(dataDirectory);
  return quotaOfDisk(disk === undefined ? 0 : disk.blocks * disk.bsize);
}
