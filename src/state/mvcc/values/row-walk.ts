// Walks through the keys that a range has now, or had at a revision, in either direction.

import { compareBytes, equalBytes, successor } from "../../../base/index.ts";
import type { Group, PageRef } from "../tree/directory.ts";
import { eventSizeAt, isDeletedAt, modRevisionAt, modSubAt } from "../tree/key-entry.ts";
import type { Page } from "../tree/page.ts";
import { isEmptySince, nextPageSince } from "../tree/page-walk.ts";
import type { Pager } from "../tree/pager.ts";
import type { StoreState } from "../state.ts";
import { seekVersion } from "../history/versions.ts";
import { nextVisible, previousVisible } from "../tree/visible-slots.ts";

/** In place of a revision. */
export const latest: number = Number.POSITIVE_INFINITY;

/** Gives `collector` the keys of [start, end). Wants what it misses together, and throws. */
export function collect(
  state: StoreState,
  collector: Collector,
  start: Uint8Array,
  end: Uint8Array,
  isReverse: boolean,
): void {
  let from = start;
  let to = end;
  while (!collector.isFull && compareBytes(from, to) < 0) {
    walk(state, collector, from, to, isReverse);
    const missing = state.pager.takeMissing();
    if (missing === undefined) {
      return;
    }
    state.loadOrThrow(missing);
    const last = collector.goBack();
    if (last !== undefined) {
      [from, to] = isReverse ? [from, last] : [successor(last), to];
    }
  }
}

/** Takes keys until a record is missing. From then on it only finds others that are. */
export abstract class Collector {
  protected readonly state: StoreState;
  readonly revision: number;
  #limit: number;
  /** The key in hand was changed since, and history has found what it was. */
  #isChanged = false;
  /** Keys collected, and those that missing records may hold. */
  #found = 0;
  #taken = 0;
  /** Where the last of those lies. */
  #page: Page | undefined;
  #slot = 0;

  constructor(state: StoreState, limit: number, revision: number) {
    this.state = state;
    this.revision = revision;
    this.#limit = limit;
  }

  get isFull(): boolean {
    return this.#found >= this.#limit || this.state.pager.wantsEnough;
  }

  get takenCount(): number {
    return this.#taken;
  }

  /** Keys from the first missing record on. */
  protected get aheadCount(): number {
    return this.#found - this.#taken;
  }

  skip(visible: number): void {
    this.#found += visible;
  }

  /** It is not in memory. */
  skipPage(ref: PageRef): void {
    this.skip(ref.visible);
  }

  add(page: Page, slot: number): void {
    this.#isChanged = this.revision !== latest && modRevisionAt(page, slot) > this.revision;
    if (this.#isChanged ? !this.#findPast(page, slot) : isDeletedAt(page, slot)) {
      return;
    }
    this.#found++;
    if (this.find(page, slot) && !this.state.pager.wantsAny) {
      this.#taken++;
      this.#page = page;
      this.#slot = slot;
      this.take(page, slot);
    }
  }

  /** Takes no more. */
  protected end(): void {
    this.#limit = 0;
  }

  #findPast(page: Page, slot: number): boolean {
    const { entry } = this.state;
    entry.read(page, slot);
    const result = seekVersion(this.state, entry, this.revision);
    this.skip(result === "missing" ? 1 : 0);
    return result === "found";
  }

  /** Of the event that has the value of the key in hand, as are the next two. */
  protected revisionAt(page: Page, slot: number): number {
    const { history } = this.state;
    return this.#isChanged ? history.block.revisionAt(history.index) : modRevisionAt(page, slot);
  }

  protected subAt(page: Page, slot: number): number {
    const { history } = this.state;
    return this.#isChanged ? history.block.subAt(history.index) : modSubAt(page, slot);
  }

  protected sizeAt(page: Page, slot: number): number {
    const { history } = this.state;
    return this.#isChanged ? history.block.sizeAt(history.index) : eventSizeAt(page, slot);
  }

  /** What was missing is loaded: the walk continues behind the key that is returned, if any. */
  goBack(): Uint8Array | undefined {
    this.#found = this.#taken;
    return this.#page?.keyAt(this.#slot);
  }

  /** Whether all is in memory that `take` needs. */
  protected find(_page: Page, _slot: number): boolean {
    return true;
  }

  protected abstract take(page: Page, slot: number): void;
}

function walk(
  { keys, pager }: StoreState,
  rows: Collector,
  start: Uint8Array,
  end: Uint8Array,
  isReverse: boolean,
): void {
  const first = keys.findGroup(start);
  const last = lastBelow(keys.groups, keys.findGroup(end), end);
  for (let passed = 0; passed <= last - first; passed++) {
    const g = isReverse ? last - passed : first + passed;
    const group = keys.groups[g] as Group;
    if (isEmptySince(group, rows.revision)) {
      continue;
    }
    if (group.refs === undefined) {
      pager.wantGroup(group);
      rows.skip(group.visible);
    } else {
      group.touched = true;
      const from = g === first ? start : undefined;
      walkGroup(pager, rows, group, from, g === last ? end : undefined, isReverse);
    }
    if (rows.isFull) {
      return;
    }
  }
}

/** `index` is where `end` belongs. An item that begins with it has nothing of the range. */
function lastBelow(items: readonly (Group | PageRef)[], index: number, end: Uint8Array): number {
  return equalBytes((items[index] as Group | PageRef).firstKey, end) ? index - 1 : index;
}

/** A border that lies outside the group is undefined. */
function walkGroup(
  pager: Pager,
  rows: Collector,
  group: Group,
  start: Uint8Array | undefined,
  end: Uint8Array | undefined,
  isReverse: boolean,
): void {
  const refs = group.refs as PageRef[];
  const first = start === undefined ? 0 : group.find(start);
  const last = end === undefined ? refs.length - 1 : lastBelow(refs, group.find(end), end);
  const step = isReverse ? -1 : 1;
  let i = isReverse ? last : first;
  while (i >= first && i <= last && !rows.isFull) {
    const ref = refs[i] as PageRef;
    if (isEmptySince(ref, rows.revision)) {
      i = first < last ? nextPageSince(group, i, rows.revision, isReverse) : i + step;
      continue;
    }
    const { page } = ref;
    if (page === undefined) {
      pager.wantPage(ref);
      rows.skipPage(ref);
    } else {
      page.touched = true;
      const from = i === first && start !== undefined ? page.lowerBound(start) : 0;
      const to = i === last && end !== undefined ? page.lowerBound(end) : page.count;
      const isVisibleOnly = ref.newest <= rows.revision;
      (isReverse ? walkPageBackward : walkPage)(rows, page, from, to, isVisibleOnly);
    }
    i += step;
  }
}

/** `isVisibleOnly`: what is hidden now was so at the revision that is read. */
function walkPage(
  rows: Collector,
  page: Page,
  from: number,
  to: number,
  isVisibleOnly: boolean,
): void {
  for (let slot = from; slot < to && !rows.isFull; slot++) {
    slot = isVisibleOnly ? nextVisible(page, slot) : slot;
    if (slot < to) {
      rows.add(page, slot);
    }
  }
}

function walkPageBackward(
  rows: Collector,
  page: Page,
  from: number,
  to: number,
  isVisibleOnly: boolean,
): void {
  for (let slot = to - 1; slot >= from && !rows.isFull; slot--) {
    slot = isVisibleOnly ? previousVisible(page, slot) : slot;
    if (slot >= from) {
      rows.add(page, slot);
    }
  }
}
