// The parameters that distinguish one kind of page tree from another.

import type { Page } from "./page.ts";

export interface TreeLayout {
  /** Distinguishes the tree's records from those of other trees. */
  readonly id: number;
  readonly payloadBytes: number;
  /** What an entry counts for in `weight`, where that is not its bytes. */
  readonly weigh?: (page: Page, slot: number) => number;
  /**
   * The revision since which an entry has been visible, or hidden; 0 where counts at old revisions
   * are not asked for.
   */
  readonly revisionOf: (page: Page, slot: number) => number;
  /** The revision of an entry's last change, where pages are written in parts (page-parts.ts). */
  readonly changedAt?: (page: Page, slot: number) => number;
  /** Keeps the last page in memory. */
  readonly pinLast: boolean;
}

export function weightOf({ weigh }: TreeLayout, page: Page, slot: number): number {
  return weigh === undefined ? page.weightAt(slot) : weigh(page, slot);
}
