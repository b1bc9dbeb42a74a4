// Reading through history in a store with little memory, as compaction, backups and hashes do.

import { blockShareMin } from "./cache-share.ts";
import type { HistoryBlock } from "./history-block.ts";
import type { StoreState } from "./state.ts";

/** So many blocks are read together, but large ones only up to so many bytes. */
export const aheadBlocks = 128;
export const aheadBytesMax = 4 * 1024 * 1024;

/**
 * The cache is trimmed between the blocks, so what is read ahead must fit into their least share of
 * it, or it would be evicted before its turn.
 */
export function aheadBytesOf({ config }: StoreState): number {
  return Math.min(aheadBytesMax, (config.memoryBudgetBytes * blockShareMin) / 2);
}

/** As `History.blockFrom`. */
export function scanFrom(
  state: StoreState,
  revision: number,
  sub: number,
  aheadBytes = aheadBytesOf(state),
): HistoryBlock | undefined {
  return state.history.blockFrom(revision, sub, aheadBlocks, aheadBytes);
}
