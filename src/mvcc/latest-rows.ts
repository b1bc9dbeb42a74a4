// Reading ranges of the latest values, in either direction. Values are views of their blocks.

import { compareBytes, CorruptionError, successor } from "../base/index.ts";
import type { RowVisitor, ValueRow } from "./contract.ts";
import type { Group, PageRef } from "./directory.ts";
import { FoundBlocks } from "./found-blocks.ts";
import { isDeletedAt, modRevisionAt, modSubAt } from "./key-entry.ts";
import type { PairReader } from "./key-value-codec.ts";
import type { Page } from "./page.ts";
import type { StoreState } from "./state.ts";

/**
 * Up to `limit` keys of [start, end) with their values: the first ones in order, or the last ones
 * backwards. Wants what it misses together, and throws.
 */
export function readRows(
  state: StoreState,
  start: Uint8Array,
  end: Uint8Array,
  limit: number,
  isReverse: boolean,
): ValueRow[] {
  const rows = new RowCollector(state, limit);
  collect(state, rows, start, end, isReverse);
  return rows.list;
}

/** The same without the values, which are not read. */
export function readKeys(
  state: StoreState,
  start: Uint8Array,
  end: Uint8Array,
  limit: number,
  isReverse: boolean,
): Uint8Array[] {
  const keys = new KeyCollector(state, limit);
  collect(state, keys, start, end, isReverse);
  return keys.list;
}

/** Shows the same rows one after the other. */
export function visitRows(
  state: StoreState,
  start: Uint8Array,
  end: Uint8Array,
  limit: number,
  isReverse: boolean,
  wantsValues: boolean,
  visitor: RowVisitor,
): void {
  const Kind = wantsValues ? ShownRows : ShownKeys;
  collect(state, new Kind(state, limit, visitor), start, end, isReverse);
}

function collect(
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
abstract class Collector {
  protected readonly state: StoreState;
  readonly #limit: number;
  /** Keys gathered, and those that missing records may hold. */
  #found = 0;
  #taken = 0;
  /** Where the last of those lies. */
  #page: Page | undefined;
  #slot = 0;

  constructor(state: StoreState, limit: number) {
    this.state = state;
    this.#limit = limit;
  }

  get isFull(): boolean {
    return this.#found >= this.#limit || this.state.pager.wantsEnough;
  }

  skip(visible: number): void {
    this.#found += visible;
  }

  add(page: Page, slot: number): void {
    if (isDeletedAt(page, slot)) {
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

class KeyCollector extends Collector {
  readonly list: Uint8Array[] = [];

  protected take(page: Page, slot: number): void {
    this.list.push(page.keyAt(slot));
  }
}

/** Makes views when asked for them: they cost most of a read, and lists are read without keys. */
class StoredRow implements ValueRow {
  readonly #bytes: Uint8Array;
  readonly #keyStart: number;
  readonly #keyEnd: number;
  readonly #valueStart: number;
  readonly #valueEnd: number;

  constructor({ bytes, keyStart, keyEnd, valueStart, valueEnd }: PairReader) {
    this.#bytes = bytes;
    this.#keyStart = keyStart;
    this.#keyEnd = keyEnd;
    this.#valueStart = valueStart;
    this.#valueEnd = valueEnd;
  }

  get key(): Uint8Array {
    return this.keyFrom(0);
  }

  keyFrom(offset: number): Uint8Array {
    return this.#bytes.subarray(this.#keyStart + offset, this.#keyEnd);
  }

  get value(): Uint8Array {
    return this.#bytes.subarray(this.#valueStart, this.#valueEnd);
  }
}

abstract class PairCollector extends Collector {
  #found = new FoundBlocks(this.state.history.tail);

  override goBack(): Uint8Array | undefined {
    this.#found = new FoundBlocks(this.state.history.tail);
    return super.goBack();
  }

  /** Reads the pair into the state's `pair`. */
  protected override find(page: Page, slot: number): boolean {
    const { history, pair } = this.state;
    const revision = modRevisionAt(page, slot);
    const sub = modSubAt(page, slot);
    const found = this.#found;
    const known = found.seek(revision, sub);
    if (known === "found") {
      pair.read(found.block.bytes, found.block.fieldAt(found.index));
      return true;
    }
    const result = known === "missing" ? known : history.seek(revision, sub);
    if (result === "missing") {
      if (known === "none" && history.missingSlot >= 0) {
        found.addMissing(history.tree.page, history.missingSlot);
      }
      return false;
    }
    if (result === "none") {
      throw new CorruptionError(`event ${revision}.${sub} is missing from history`);
    }
    found.add(history.block);
    pair.read(history.block.bytes, history.block.fieldAt(history.index));
    return true;
  }
}

class RowCollector extends PairCollector {
  readonly list: ValueRow[] = [];

  protected take(): void {
    this.list.push(new StoredRow(this.state.pair));
  }
}

class ShownRows extends PairCollector {
  readonly #visitor: RowVisitor;

  constructor(state: StoreState, limit: number, visitor: RowVisitor) {
    super(state, limit);
    this.#visitor = visitor;
  }

  protected take(): void {
    const { bytes, keyStart, keyEnd, valueStart, valueEnd } = this.state.pair;
    this.#visitor(bytes, keyStart, keyEnd, bytes, valueStart, valueEnd);
  }
}

class ShownKeys extends Collector {
  readonly #visitor: RowVisitor;
  #key = new Uint8Array(256);

  constructor(state: StoreState, limit: number, visitor: RowVisitor) {
    super(state, limit);
    this.#visitor = visitor;
  }

  protected take(page: Page, slot: number): void {
    const length = page.keyLengthAt(slot);
    if (length > this.#key.length) {
      this.#key = new Uint8Array(2 * length);
    }
    page.copyKey(slot, this.#key);
    this.#visitor(this.#key, 0, length, this.#key, 0, 0);
  }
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
    if (group.visible === 0) {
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
      if (ref.visible === 0) {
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
    if (group.visible > 0 && group.refs === undefined) {
      pager.wantGroup(group);
      rows.skip(group.visible);
    } else if (group.visible > 0 && group.refs !== undefined) {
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
  if (ref.visible === 0) {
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
