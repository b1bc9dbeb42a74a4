// Estimates the size of a range from the entries of its keys, without reading values.

import type { KeyRange } from "../contract.ts";
import { eventSizeAt } from "../tree/key-entry.ts";
import { toBounds } from "../key-range.ts";
import { visitEntries } from "../tree/page-walk.ts";
import type { StoreState } from "../state.ts";
import { nextVisible } from "../tree/visible-slots.ts";

/**
 * Bytes of the latest pairs of a range of several keys, the first `keysMax` of them, roughly. Stops
 * counting beyond `bytesMax`.
 */
export function rangeSizeBytes(
  state: StoreState,
  range: KeyRange,
  keysMax: number,
  bytesMax: number,
): number {
  const { start, end, empty } = toBounds(range);
  if (empty) {
    return 0;
  }
  let keys = 0;
  let bytes = 0;
  visitEntries(
    state.keys,
    start,
    end,
    (page, from, to) => {
      let slot = nextVisible(page, from);
      for (; slot < to && keys < keysMax; slot = nextVisible(page, slot + 1)) {
        keys++;
        bytes += eventSizeAt(page, slot);
      }
      return keys < keysMax && bytes <= bytesMax;
    },
    (visible) => {
      keys += visible;
      return keys < keysMax;
    },
    Number.POSITIVE_INFINITY,
  );
  state.pager.throwIfMissing();
  return bytes;
}
