// Walks through the keys that a range has now, or had at a revision, in either direction.

import { compareBytes, successor } from "../base/index.ts";
import type { Group, PageRef } from "./directory.ts";
import { eventSizeAt, isDeletedAt, modRevisionAt, modSubAt } from "./key-entry.ts";
import type { Page } from "./page.ts";
import type { StoreState } from "./state.ts";
import { seekVersion } from "./versions.ts";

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
  state.newKeys.settleWithin(start, end);
  let from = start;
  let to = end;
  while (!collector.isFull && compareBytes(from, to) < 0) {
    (isReverse ? collectBackward : collectForward)(state, collector, from, to);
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
  readonly #limit: number;
  readonly #revision: number;
  /** The key in hand was changed since, and history has found what it was. */
  #isChanged = false;
  /** Keys gathered, and those that missing records may hold. */
  #found = 0;
  #taken = 0;
  /** Where the last of those lies. */
  #page: Page | undefined;
  #slot = 0;

  constructor(state: StoreState, limit: number, revision: number) {
    this.state = state;
    this.#revision = revision;
    this.#limit = limit;
  }

  get isFull(): boolean {
    return this.#found >= this.#limit || this.state.pager.wantsEnough;
  }

  get takenCount(): number {
    return this.#taken;
  }

  skip(visible: number): void {
    this.#found += visible;
  }

  /** False if a group or page has none of the keys. */
  mayFind({ visible, newest }: Group | PageRef): boolean {
    return visible > 0 || newest > this.#revision;
  }

  add(page: Page, slot: number): void {
    this.#isChanged = this.#revision !== latest && modRevisionAt(page, slot) > this.#revision;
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

  #findPast(page: Page, slot: number): boolean {
    const { entry } = this.state;
    entry.read(page, slot);
    const result = seekVersion(this.state, entry, this.#revision);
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

  /** What was missing is loaded: the walk goes on behind the key that is returned, if any. */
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

function collectForward(
  { keys, pager }: StoreState,
  rows: Collector,
  start: Uint8Array,
  end: Uint8Array,
): void {
  for (let g = keys.findGroup(start); g < keys.groups.length && !rows.isFull; g++) {
    const group = keys.groups[g] as Group;
    if (compareBytes(group.firstKey, end) >= 0) {
      return;
    }
    if (!rows.mayFind(group)) {
      continue;
    }
    if (group.refs === undefined) {
      pager.wantGroup(group);
      rows.skip(group.visible);
      continue;
    }
    group.touched = true;
    const first = compareBytes(group.firstKey, start) < 0 ? group.find(start) : 0;
    for (let i = first; i < group.refs.length && !rows.isFull; i++) {
      const ref = group.refs[i] as PageRef;
      if (compareBytes(ref.firstKey, end) >= 0) {
        return;
      }
      if (!rows.mayFind(ref)) {
        continue;
      }
      const { page } = ref;
      if (page === undefined) {
        pager.wantPage(ref);
        rows.skip(ref.visible);
        continue;
      }
      page.touched = true;
      const to = page.lowerBound(end);
      for (let slot = page.lowerBound(start); slot < to && !rows.isFull; slot++) {
        rows.add(page, slot);
      }
    }
  }
}

function collectBackward(
  { keys, pager }: StoreState,
  rows: Collector,
  start: Uint8Array,
  end: Uint8Array,
): void {
  for (let g = keys.findGroup(end); g >= 0 && !rows.isFull; g--) {
    const group = keys.groups[g] as Group;
    if (rows.mayFind(group) && group.refs === undefined) {
      pager.wantGroup(group);
      rows.skip(group.visible);
    } else if (rows.mayFind(group) && group.refs !== undefined) {
      group.touched = true;
      const isBorder = compareBytes(group.firstKey, end) < 0;
      const last = isBorder ? group.find(end) : group.refs.length - 1;
      for (let i = last; i >= 0 && !rows.isFull; i--) {
        collectPageBackward(pager, rows, group.refs[i] as PageRef, start, end);
        if (compareBytes((group.refs[i] as PageRef).firstKey, start) <= 0) {
          return;
        }
      }
    }
    if (compareBytes(group.firstKey, start) <= 0) {
      return;
    }
  }
}

function collectPageBackward(
  pager: StoreState["pager"],
  rows: Collector,
  ref: PageRef,
  start: Uint8Array,
  end: Uint8Array,
): void {
  if (!rows.mayFind(ref)) {
    return;
  }
  const { page } = ref;
  if (page === undefined) {
    pager.wantPage(ref);
    rows.skip(ref.visible);
    return;
  }
  page.touched = true;
  const from = page.lowerBound(start);
  for (let slot = page.lowerBound(end) - 1; slot >= from && !rows.isFull; slot--) {
    rows.add(page, slot);
  }
}
