// Selects the events of a block that count for a hash or a backup, whether compaction has freed
// others or not.

import type { HistoryBlock } from "../history/history-block.ts";
import type { NewestPositions } from "./newest-positions.ts";
import type { StoreState } from "../state.ts";
import { isNewestAt } from "../history/versions.ts";

export interface Keeping {
  /** All events from this revision on are kept. */
  readonly allFrom: number;
  /** Of earlier ones the puts that were the newest of their keys at this revision. */
  readonly newestAt: number;
  /** What it does not know is looked up in the index. */
  readonly newest: NewestPositions | undefined;
}

/** Their indexes, from `from` to before `to`. Throws together the pages that it misses. */
export function keptEvents(
  state: StoreState,
  block: HistoryBlock,
  [from, to]: readonly [from: number, to: number],
  { allFrom, newestAt, newest }: Keeping,
): number[] {
  const { keys, pair, pager } = state;
  const isKnownNewest = (index: number): boolean | undefined =>
    newest?.isNewest(block.revisionAt(index), block.subAt(index));
  for (let i = from; i < to && block.revisionAt(i) < allFrom; i++) {
    if (isKnownNewest(i) === undefined) {
      pair.read(block.bytes, block.fieldAt(i));
      keys.isLoaded(pair.key);
    }
  }
  pager.throwIfMissing();
  const kept: number[] = [];
  for (let i = from; i < to; i++) {
    if (
      block.revisionAt(i) >= allFrom ||
      (!block.isDeleteAt(i) && (isKnownNewest(i) ?? isNewestAt(state, block, i, newestAt)))
    ) {
      kept.push(i);
    }
  }
  return kept;
}
