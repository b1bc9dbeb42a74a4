// Chooses the size of a new history block (docs/decisions/leveldb.md).
//
// Each block costs a row in the engine and work in every full collection. So values of some
// kilobytes share wider blocks, unless the store is so large that reads would have to load those.

import { singleEventBytes } from "./history-block.ts";

/** Times the target size. */
const wideFactor = 4;
/** With this many events, a block of the target size serves. */
const eventsMin = 4;
/** Of the budget. Pairs that exist keep the outdated ones of their block in memory. */
const liveShareMax = 1 / 2;

interface SizedStore {
  readonly config: { readonly blockSizeBytesTarget: number; readonly memoryBudgetBytes: number };
  readonly keys: { readonly visible: number };
  readonly sizeInUseBytes: number;
}

/**
 * For a block whose first event has a body of `bodyBytes`. Those that follow are taken as alike.
 */
export function blockCapacityBytes(store: SizedStore, bodyBytes: number): number {
  const { blockSizeBytesTarget, memoryBudgetBytes } = store.config;
  if (bodyBytes * eventsMin <= blockSizeBytesTarget) {
    return blockSizeBytesTarget;
  }
  const liveBytes = Math.min(store.sizeInUseBytes, store.keys.visible * bodyBytes);
  const factor = liveBytes <= memoryBudgetBytes * liveShareMax ? wideFactor : 1;
  const eventBytes = singleEventBytes(bodyBytes);
  return eventBytes * Math.max(1, Math.floor((blockSizeBytesTarget * factor) / eventBytes));
}
