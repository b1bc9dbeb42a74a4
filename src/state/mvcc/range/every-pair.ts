// Tests the latest pairs of a range one after the other, and keeps nothing of them.

import { emptyBytes } from "../../../base/index.ts";
import type { KeyRange, PairTest } from "../contract.ts";
import { FoundBlocks } from "../cache/found-blocks.ts";
import { toBounds } from "../key-range.ts";
import type { Page } from "../tree/page.ts";
import { visitEntries } from "../tree/page-walk.ts";
import type { StoreState } from "../state.ts";
import { metaOf } from "../transaction/transaction.ts";
import { nextVisible } from "../tree/visible-slots.ts";

/** As `StoreReader.everyPair`. */
export function everyPair(
  state: StoreState,
  range: KeyRange,
  wantsValues: boolean,
  test: PairTest,
): boolean | undefined {
  const { start, end, empty } = toBounds(range);
  const { keys, entry, history, pager, pair } = state;
  const blocks = new FoundBlocks(history);
  let holds: boolean | undefined;
  const goesOn = (): boolean => holds !== false && !pager.wantsEnough;
  const visit = (page: Page, from: number, to: number): boolean => {
    for (
      let slot = nextVisible(page, from);
      slot < to && goesOn();
      slot = nextVisible(page, slot + 1)
    ) {
      entry.read(page, slot);
      if (!wantsValues) {
        holds = test(metaOf(entry), emptyBytes);
      } else if (blocks.find(entry.mod, entry.sub)) {
        pair.read(blocks.block.bytes, blocks.block.fieldAt(blocks.index));
        holds = test(metaOf(entry), pair.value);
      }
    }
    return goesOn();
  };
  if (!empty) {
    visitEntries(keys, start, end, visit, () => true, Number.POSITIVE_INFINITY);
  }
  const missing = pager.takeMissing();
  // One pair that fails decides, whatever the others are.
  if (missing !== undefined && holds !== false) {
    throw missing;
  }
  return holds;
}
