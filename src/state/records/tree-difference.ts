// Finds the keys in which two pinned trees differ, at a cost that follows the changes: a block that
// both have is the same in both, and is not read.

import { compareBytes } from "../../base/index.ts";
import type { BlockCache } from "./block-cache.ts";
import { childFor, childId, childStamp } from "./branch.ts";
import type { Difference } from "./contract.ts";
import { revisionAt } from "./leaf.ts";
import type { Page } from "./page.ts";

/** Compares from `start` to the end of a leaf, or of a subtree that both have. */
export function firstDifference(
  cache: BlockCache,
  tops: readonly [Page, Page],
  start: Uint8Array,
  limit: Uint8Array,
): Difference {
  const pages = tops.filter(({ count }) => count > 0);
  let end = limit;
  for (let height = heightOf(pages); height > 0; height = heightOf(pages)) {
    // A top page says nothing of how high its root is.
    const isAtTop = pages.some((page) => tops.includes(page));
    const children = pages.map((page) => {
      if (!isAtTop && page.height < height) {
        return undefined;
      }
      const slot = childFor(page, start);
      const bound = slot + 1 < page.count ? page.keyAt(slot + 1) : end;
      end = compareBytes(bound, end) < 0 ? bound : end;
      return { id: childId(page, slot), stamp: childStamp(page, slot) };
    });
    const ids = pages.map(({ id }, at) => children[at]?.id ?? id);
    if (ids[0] === ids[1]) {
      return { keys: [], end };
    }
    children.forEach((child, at) => {
      const page = child === undefined ? pages[at] : cache.page(child.id, child.stamp);
      if (page === undefined) {
        throw cache.takeMissing();
      }
      pages[at] = page;
    });
  }
  return { keys: differingKeys(pages, start, end), end };
}

function heightOf(pages: readonly Page[]): number {
  return Math.max(0, ...pages.map(({ height }) => height));
}

function differingKeys(leaves: readonly Page[], start: Uint8Array, end: Uint8Array): Uint8Array[] {
  const revisionIn = (leaf: Page, slot: number): number =>
    revisionAt(leaf.bytes, leaf.payloadAt(slot));
  return leaves.flatMap((leaf, at) => {
    const other = leaves[1 - at];
    const keys: Uint8Array[] = [];
    for (let slot = leaf.lowerBound(start), last = leaf.lowerBound(end); slot < last; slot++) {
      const key = leaf.keyAt(slot);
      const found = other?.find(key) ?? -1;
      // A key that both have is told once.
      if (found < 0 || (at === 0 && revisionIn(other as Page, found) !== revisionIn(leaf, slot))) {
        keys.push(key);
      }
    }
    return keys;
  });
}
