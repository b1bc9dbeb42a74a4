// Reads the latest values by key and by rank. With rows.ts this is the basis of Redis' data types.
// Nothing is encoded; values are views of their history blocks.

import { compareBytes } from "../../../base/index.ts";
import type { Presence } from "../../records/contract.ts";
import type { Group, PageRef } from "../tree/directory.ts";
import {
  beginsWithZeroAt,
  dataKeyLayout,
  isDeletedAt,
  modRevisionAt,
  numberAt,
} from "../tree/key-entry.ts";
import { countAt } from "../range/range.ts";
import { latest } from "./row-walk.ts";
import type { StoreState } from "../state.ts";
import { visibleAtRank, visibleBefore } from "../tree/visible-slots.ts";

/** The value of a key, or undefined. */
export function readValue(state: StoreState, key: Uint8Array): Uint8Array | undefined {
  const { keys, history, pair } = state;
  if (history.cache.pairs.find(key, pair)) {
    return pair.value;
  }
  const slot = keys.locate(key);
  if (slot < 0 || isDeletedAt(keys.page, slot)) {
    return undefined;
  }
  state.located.noteRead(slot);
  return state.readNewest(slot, key).value;
}

/**
 * A value that begins with a zero byte or a number is read only where an earlier version wrote it.
 */
export function readPresence(state: StoreState, key: Uint8Array): Presence {
  const { keys } = state;
  const slot = keys.locate(key);
  if (slot < 0 || isDeletedAt(keys.page, slot)) {
    return undefined;
  }
  state.located.note(key, slot);
  if (beginsWithZeroAt(keys.page, slot) === true) {
    return "zero";
  }
  const number = keys.layout === dataKeyLayout ? numberAt(keys.page, slot) : 0;
  if (number !== 0) {
    return number;
  }
  const { value } = state.readNewest(slot, key);
  return value[0] === 0 ? "zero" : value;
}

/**
 * Whether the key was neither written nor deleted after `revision`. False as well when compaction
 * has passed that, since nobody knows then.
 */
export function isUnchangedSince(state: StoreState, key: Uint8Array, revision: number): boolean {
  const { keys, compacted } = state;
  const slot = keys.locate(key);
  return revision >= compacted && (slot < 0 || modRevisionAt(keys.page, slot) <= revision);
}

/** How many keys [start, end) has, or had at a revision. */
export function countKeys(
  state: StoreState,
  start: Uint8Array,
  end: Uint8Array,
  revision: number = latest,
): number {
  if (compareBytes(start, end) >= 0) {
    return 0;
  }
  state.countBounds.begin();
  const count = countAt(state, start, end, revision);
  state.pager.throwIfMissing();
  return count;
}

/** The key at `rank` in [start, end), or undefined. */
export function keyAtRank(
  state: StoreState,
  start: Uint8Array,
  end: Uint8Array,
  rank: number,
): Uint8Array | undefined {
  const { keys } = state;
  let left = rank;
  const first = keys.findGroup(start);
  const groupsEnd = Math.min(keys.findGroup(end) + 1, keys.groups.length);
  for (let g = first; g < groupsEnd; g++) {
    const group = keys.groups[g] as Group;
    // There may be thousands of them, so keys are compared at the borders only.
    const isInside = g > first || compareBytes(group.firstKey, start) >= 0;
    if (isInside && left >= group.visible) {
      left -= group.visible;
      continue;
    }
    const refs = keys.refsOf(group);
    const sums = group.visibleSums;
    if (!isInside) {
      // From here on the rank counts from the beginning of the group.
      const index = group.find(start);
      const ref = refs[index] as PageRef;
      left += sums.before(index);
      if (ref.visible > 0 && compareBytes(ref.firstKey, start) < 0) {
        const page = keys.pageOf(ref);
        left += visibleBefore(page, page.lowerBound(start));
      }
    }
    if (left >= group.visible) {
      left -= group.visible;
      continue;
    }
    const index = sums.indexAtRank(left);
    const page = keys.pageOf(refs[index] as PageRef);
    const key = page.keyAt(visibleAtRank(page, left - sums.before(index)));
    return compareBytes(key, end) < 0 ? key : undefined;
  }
  return undefined;
}
