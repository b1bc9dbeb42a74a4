// Walks over a range of a page tree: visits entries, counts them, and finds hidden ones.

import { compareBytes } from "../../../base/index.ts";
import type { Group, PageRef } from "./directory.ts";
import { hiddenFlag } from "./page-layout.ts";
import type { Page } from "./page.ts";
import type { PageTree } from "./page-tree.ts";
import type { Pager } from "./pager.ts";
import { nextVisible } from "./visible-slots.ts";

/** Called for the part of each page that lies in a range; false stops the walk. */
export type SpanVisitor = (page: Page, from: number, to: number) => boolean;

/**
 * Calls `visit` for the pages of [start, end) in order. A page that is not in memory is wanted
 * and passed over, with `absent` telling how many visible entries it may hold; the caller throws
 * afterwards (`pager.throwIfMissing`). The walk stops when a callback returns false. With a
 * `revision` (Infinity = latest) it leaves out pages that have had no visible entry since then;
 * without one it leaves out none.
 */
export function visitEntries(
  tree: PageTree,
  start: Uint8Array,
  end: Uint8Array | undefined,
  visit: SpanVisitor,
  absent: (visible: number) => boolean,
  revision = -1,
): void {
  for (let g = tree.findGroup(start); g < tree.groups.length; g++) {
    const group = tree.groups[g] as Group;
    if (end !== undefined && g > 0 && compareBytes(group.firstKey, end) >= 0) {
      return;
    }
    if (isEmptySince(group, revision)) {
      continue;
    }
    if (group.refs === undefined) {
      tree.pager.wantGroup(group);
      if (tree.pager.wantsEnough || !absent(group.visible)) {
        return;
      }
      continue;
    }
    group.touched = true;
    const first = compareBytes(group.firstKey, start) < 0 ? group.find(start) : 0;
    for (let i = first; i < group.refs.length; i++) {
      const ref = group.refs[i] as PageRef;
      if (end !== undefined && compareBytes(ref.firstKey, end) >= 0 && ref.firstKey.length > 0) {
        return;
      }
      if (isEmptySince(ref, revision)) {
        i = nextPageSince(group, i, revision, false) - 1;
      } else if (!visitPage(tree.pager, ref, start, end, visit, absent)) {
        return;
      }
    }
  }
}

/** Whether a group or page has no visible entry, and has had none since a revision. */
export function isEmptySince({ visible, newest }: Group | PageRef, revision: number): boolean {
  return visible === 0 && newest <= revision;
}

/** Where a walk continues from a page that is empty since a revision; maybe outside the group. */
export function nextPageSince(
  group: Group,
  index: number,
  revision: number,
  isReverse: boolean,
): number {
  if (group.newest > revision) {
    return isReverse ? index - 1 : index + 1;
  }
  const rank = group.visibleSums.before(index) - (isReverse ? 1 : 0);
  return rank < 0 ? -1 : group.visibleSums.indexAtRank(rank);
}

/** How far a count may go, and how far it went. */
export class CountBounds {
  /** Pages that may still be looked at. */
  pagesLeft = Number.POSITIVE_INFINITY;
  /** The first key not counted; undefined when all are. */
  countedTo: Uint8Array | undefined;

  begin(pagesMax = Number.POSITIVE_INFINITY): void {
    this.pagesLeft = pagesMax;
    this.countedTo = undefined;
  }
}

/**
 * Sums `visible` over [start, end) at a revision (Infinity = latest): from the directory for
 * pages inside in which no entry came or went since, from `countSpan` for the others. Wants what is
 * missing; the caller throws.
 */
export function countVisible(
  tree: PageTree,
  start: Uint8Array,
  end: Uint8Array | undefined,
  revision: number,
  bounds: CountBounds,
  countSpan: (page: Page, from: number, to: number) => number,
): number {
  let sum = 0;
  const first = tree.findGroup(start);
  const last = end === undefined ? tree.groups.length : tree.findGroup(end);
  const groupsEnd = Math.min(last + 1, tree.groups.length);
  for (let g = first; g < groupsEnd && bounds.countedTo === undefined; g++) {
    const group = tree.groups[g] as Group;
    const inside = (g > first || compareBytes(start, group.firstKey) <= 0) && g < last;
    if (inside && group.newest <= revision) {
      sum += group.visible;
    } else if (group.refs === undefined) {
      tree.pager.wantGroup(group);
    } else {
      group.touched = true;
      const groupEnd = g < last ? undefined : end;
      sum += countGroup(tree.pager, group, start, groupEnd, revision, bounds, countSpan);
    }
  }
  return sum;
}

/** The first entry of [start, end) that is visible, as a key. May throw MissingRecords. */
export function findVisible(
  tree: PageTree,
  start: Uint8Array,
  end: Uint8Array | undefined,
): Uint8Array | undefined {
  let key: Uint8Array | undefined;
  const look: SpanVisitor = (page, from, to) => {
    const slot = nextVisible(page, from);
    key = slot < to ? page.keyAt(slot) : undefined;
    return key === undefined;
  };
  visitEntries(tree, start, end, look, () => false, Number.POSITIVE_INFINITY);
  tree.pager.throwIfMissing();
  return key;
}

/** The first entry that is hidden and whose key is not below `start`, as a key. */
export function findHidden(tree: PageTree, start: Uint8Array): Uint8Array | undefined {
  for (let g = tree.findGroup(start); g < tree.groups.length; g++) {
    const group = tree.groups[g] as Group;
    if (group.visible === group.total) {
      continue;
    }
    const refs = tree.refsOf(group);
    const first = compareBytes(group.firstKey, start) < 0 ? group.find(start) : 0;
    for (let i = first; i < refs.length; i++) {
      const ref = refs[i] as PageRef;
      if (ref.visible === ref.total) {
        continue;
      }
      const page = tree.pageOf(ref);
      for (let slot = page.lowerBound(start); slot < page.count; slot++) {
        if (((page.bytes[page.imageAt(slot)] as number) & hiddenFlag) !== 0) {
          return page.keyAt(slot);
        }
      }
    }
  }
  return undefined;
}

function visitPage(
  pager: Pager,
  ref: PageRef,
  start: Uint8Array,
  end: Uint8Array | undefined,
  visit: SpanVisitor,
  absent: (visible: number) => boolean,
): boolean {
  const page = ref.page;
  if (page === undefined) {
    pager.wantPage(ref);
    return !pager.wantsEnough && absent(ref.visible);
  }
  page.touched = true;
  const from = page.lowerBound(start);
  const to = end === undefined ? page.count : page.lowerBound(end);
  return from >= to || visit(page, from, to);
}

function countGroup(
  pager: Pager,
  group: Group,
  start: Uint8Array,
  end: Uint8Array | undefined,
  revision: number,
  bounds: CountBounds,
  countSpan: (page: Page, from: number, to: number) => number,
): number {
  let sum = 0;
  const refs = group.refs as PageRef[];
  const first = group.find(start);
  const last = end === undefined ? refs.length : group.find(end);
  for (let i = first; i <= last && i < refs.length; i++) {
    const ref = refs[i] as PageRef;
    const inside = (i > first || compareBytes(start, ref.firstKey) <= 0) && i < last;
    if (inside && group.newest <= revision) {
      sum += group.visibleSums.before(last) - group.visibleSums.before(i);
      i = last - 1;
      continue;
    }
    if (inside && ref.newest <= revision) {
      sum += ref.visible;
      continue;
    }
    if (bounds.pagesLeft-- <= 0) {
      bounds.countedTo = ref.firstKey;
      return sum;
    }
    const page = ref.page;
    if (page === undefined) {
      pager.wantPage(ref);
      continue;
    }
    page.touched = true;
    const to = i < last || end === undefined ? page.count : page.lowerBound(end);
    sum += countSpan(page, i > first ? 0 : page.lowerBound(start), to);
  }
  return sum;
}
