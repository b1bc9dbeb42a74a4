// Scans history with bounded read-ahead, for compaction, backups and hashes.

import { blockShareMin } from "../cache/cache-share.ts";
import type { HistoryBlock } from "./history-block.ts";
import type { StoreState } from "../state.ts";

/** This many blocks are read together, but large ones only up to this many bytes. */
export const aheadBlocks = 128;
const aheadBytesMax = 4 * 1024 * 1024;

/**
 * The cache is trimmed after each step of `stepBlocks`. What is read further ahead must fit into
 * the blocks' least share of it, or it would be evicted before it is used.
 */
export function aheadBytesOf(state: StoreState, stepBlocks = 0): number {
  const keptBytes = (state.config.memoryBudgetBytes * blockShareMin) / 2;
  const stepBytes = (stepBlocks * state.sizeInUseBytes) / Math.max(1, state.history.tree.total);
  return Math.min(aheadBytesMax, Math.max(keptBytes, stepBytes));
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
