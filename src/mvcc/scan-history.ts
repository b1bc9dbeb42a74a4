// Reading all of history in a store with little memory, as backups and hashes of a copy do.

import { blockShareMin } from "./cache-share.ts";
import type { HistoryBlock } from "./history-block.ts";
import type { StoreState } from "./state.ts";

const aheadBlocks = 128;

/**
 * `History.blockFrom`. The caller trims after each block, so what is read ahead must fit into the
 * least share of the cache, or it would be evicted before its turn.
 */
export function scanFrom(
  { history, config }: StoreState,
  revision: number,
  sub: number,
): HistoryBlock | undefined {
  const aheadBytes = (config.memoryBudgetBytes * blockShareMin) / 2;
  return history.blockFrom(revision, sub, aheadBlocks, aheadBytes);
}
