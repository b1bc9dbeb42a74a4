// Lets V8's heap grow further between two full collections.
//
// By default V8 collects a small heap over and over while it fills slowly. It keeps its main thread
// free for 97% of the time, but counts neither its helper threads nor memory outside the heap. A
// server can trade memory for that time. A larger heap, in turn, may grow to several times its live
// data, which no budget covers. Measurements: docs/decisions/memory.md.

import { constants, PerformanceObserver } from "node:perf_hooks";
import { getHeapStatistics, setFlagsFromString } from "node:v8";

const mebibyte = 1024 * 1024;
/** What may come on top of the live heap before it is collected, bytes. */
const headroomBytesMax = 64 * mebibyte;
/** And how large it may be then, garbage included, bytes. */
const heapBytesMax = 112 * mebibyte;
/** Of a large heap more may come: to collect it costs in proportion to what is live. */
const percentMin = 25;
/** From this budget on there is memory for a tenth more buffers (apply/replicated-state.ts). */
const largeBudgetBytesMin = 2_048 * mebibyte;
/** And from this one on for a larger young generation. */
const mediumBudgetBytesMin = 1_024 * mebibyte;

/** Growth for a heap of which `liveBytes` were left by a collection, in percent of that. */
export function heapGrowthPercent(liveBytes: number): number {
  const headroomBytes = Math.min(headroomBytesMax, heapBytesMax - liveBytes);
  return Math.max(percentMin, Math.floor((100 * headroomBytes) / liveBytes));
}

/** Lets the heap of this process grow by that much, from now on. */
export function letHeapGrow(): void {
  const adjust = (): void => {
    const percent = heapGrowthPercent(getHeapStatistics().used_heap_size);
    setFlagsFromString(`--heap-growing-percent=${percent}`);
  };
  adjust();
  // V8 takes the share at the end of a collection: the next one comes by what this one has left.
  const observer = new PerformanceObserver((list) => {
    if (list.getEntries().some(isFullCollection)) {
      adjust();
    }
  });
  observer.observe({ entryTypes: ["gc"] });
}

/** Otherwise a fixed amount of new buffers starts a full collection, however many are alive. */
export function letBuffersGrow(memoryBudgetBytes: number): void {
  if (memoryBudgetBytes >= largeBudgetBytesMin) {
    setFlagsFromString("--external-memory-max-growing-factor=1.1");
    setFlagsFromString("--external-memory-accounted-in-global-limit");
  }
}

/** Up to the size in bin/quorate. Requests that wait for the disk are then copied less often. */
export function letYoungGenerationGrow(memoryBudgetBytes: number): void {
  if (memoryBudgetBytes >= mediumBudgetBytesMin) {
    setFlagsFromString("--semi-space-growth-factor=2");
  }
}

function isFullCollection(entry: object): boolean {
  const detail = "detail" in entry && (entry.detail as { readonly kind: number });
  return detail !== false && detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}
