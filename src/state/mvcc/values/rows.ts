// Reads ranges of values, in either direction. Values are views of their blocks.

import { newBytes } from "../../../base/index.ts";
import type { ReadAhead, RowVisitor, ValueRow } from "../../records/contract.ts";
import type { PageRef } from "../tree/directory.ts";
import { FoundBlocks } from "../cache/found-blocks.ts";
import type { PairReader } from "../history/key-value-codec.ts";
import type { Page } from "../tree/page.ts";
import { collect, Collector, latest } from "./row-walk.ts";
import type { StoreState } from "../state.ts";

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
  revision: number = latest,
  readAhead?: ReadAhead,
): ValueRow[] {
  const rows = new RowCollector(state, limit, revision, readAhead);
  collect(state, rows, start, end, isReverse);
  if (readAhead !== undefined) {
    readAhead.bytesLeft -= rows.takenBytes;
  }
  return rows.list;
}

/** The same without the values, which are not read. */
export function readKeys(
  state: StoreState,
  start: Uint8Array,
  end: Uint8Array,
  limit: number,
  isReverse: boolean,
  revision: number = latest,
  bytesMax: number = Number.POSITIVE_INFINITY,
): Uint8Array[] {
  const keys = new KeyCollector(state, limit, revision, bytesMax);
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
  revision: number = latest,
): void {
  const Kind = wantsValues ? ShownRows : ShownKeys;
  collect(state, new Kind(state, limit, revision, visitor), start, end, isReverse);
}

class KeyCollector extends Collector {
  readonly list: Uint8Array[] = [];
  #bytesLeft: number;
  /** Of missing pages that have one key, which may be of any length. */
  #missingBytes = 0;

  constructor(state: StoreState, limit: number, revision: number, bytesMax: number) {
    super(state, limit, revision);
    this.#bytesLeft = bytesMax;
  }

  override skipPage({ total, visible, weight }: PageRef): void {
    this.#missingBytes += total === 1 ? weight : 0;
    this.skip(this.#missingBytes > this.#bytesLeft ? Number.POSITIVE_INFINITY : visible);
  }

  override goBack(): Uint8Array | undefined {
    this.#missingBytes = 0;
    return super.goBack();
  }

  protected take(page: Page, slot: number): void {
    const key = page.keyAt(slot);
    this.list.push(key);
    this.#bytesLeft -= key.length;
    if (this.#bytesLeft < 0) {
      this.end();
    }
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

/** Beyond a `ReadAhead`. It knows its event, so its value is the same whatever is written since. */
class UnreadRow implements ValueRow {
  readonly isUnread = true;
  readonly key: Uint8Array;
  readonly #state: StoreState;
  readonly #revision: number;
  readonly #sub: number;
  readonly #readAhead: ReadAhead;

  constructor(
    state: StoreState,
    key: Uint8Array,
    revision: number,
    sub: number,
    readAhead: ReadAhead,
  ) {
    this.key = key;
    this.#state = state;
    this.#revision = revision;
    this.#sub = sub;
    this.#readAhead = readAhead;
  }

  get value(): Uint8Array {
    try {
      return this.#read();
    } catch (error) {
      this.#readAhead.noteError(error);
      throw error;
    }
  }

  #read(): Uint8Array {
    const { history, pair } = this.#state;
    for (;;) {
      try {
        this.#state.mustFind(this.#revision, this.#sub);
        pair.read(history.block.bytes, history.block.fieldAt(history.index));
        return pair.value;
      } catch (error) {
        this.#state.loadOrThrow(error);
      }
    }
  }
}

export abstract class PairCollector extends Collector {
  #found = new FoundBlocks(this.state.history);

  override goBack(): Uint8Array | undefined {
    this.#found = new FoundBlocks(this.state.history);
    return super.goBack();
  }

  /** Reads the pair into the state's `pair`. */
  protected override find(page: Page, slot: number): boolean {
    const found = this.#found;
    const isFound = found.find(this.revisionAt(page, slot), this.subAt(page, slot));
    if (isFound) {
      this.state.pair.readKeyAndValue(found.block.bytes, found.block.fieldAt(found.index));
    }
    return isFound;
  }
}

class RowCollector extends PairCollector {
  readonly list: ValueRow[] = [];
  takenBytes = 0;
  /** With those of rows that are not taken, since a record is missing. */
  #foundBytes = 0;
  readonly #readAhead: ReadAhead | undefined;

  constructor(
    state: StoreState,
    limit: number,
    revision: number,
    readAhead: ReadAhead | undefined,
  ) {
    super(state, limit, revision);
    this.#readAhead = readAhead;
  }

  override goBack(): Uint8Array | undefined {
    this.#foundBytes = this.takenBytes;
    return super.goBack();
  }

  #isBeyond(): boolean {
    return this.#readAhead !== undefined && this.#foundBytes > this.#readAhead.bytesLeft;
  }

  protected override find(page: Page, slot: number): boolean {
    this.#foundBytes += this.sizeAt(page, slot);
    return this.#isBeyond() || super.find(page, slot);
  }

  protected take(page: Page, slot: number): void {
    this.takenBytes = this.#foundBytes;
    this.list.push(this.#isBeyond() ? this.#unreadRow(page, slot) : new StoredRow(this.state.pair));
  }

  #unreadRow(page: Page, slot: number): ValueRow {
    const [revision, sub] = [this.revisionAt(page, slot), this.subAt(page, slot)];
    return new UnreadRow(this.state, page.keyAt(slot), revision, sub, this.#readAhead as ReadAhead);
  }
}

export class ShownRows extends PairCollector {
  readonly #visitor: RowVisitor;

  constructor(state: StoreState, limit: number, revision: number, visitor: RowVisitor) {
    super(state, limit, revision);
    this.#visitor = visitor;
  }

  protected take(): void {
    const { bytes, keyStart, keyEnd, valueStart, valueEnd } = this.state.pair;
    this.#visitor(bytes, keyStart, keyEnd, bytes, valueStart, valueEnd);
  }
}

export class ShownKeys extends Collector {
  readonly #visitor: RowVisitor;
  #key = newBytes(256);
  /** The buffer of the page whose prefix `#key` begins with. Another prefix comes in a new one. */
  #pageBytes: Uint8Array | undefined;

  constructor(state: StoreState, limit: number, revision: number, visitor: RowVisitor) {
    super(state, limit, revision);
    this.#visitor = visitor;
  }

  protected take(page: Page, slot: number): void {
    const length = page.keyLengthAt(slot);
    if (length > this.#key.length) {
      this.#key = new Uint8Array(2 * length);
      this.#pageBytes = undefined;
    }
    if (page.bytes === this.#pageBytes) {
      page.copySuffix(slot, this.#key, page.prefixBytes);
    } else {
      page.copyKey(slot, this.#key);
      this.#pageBytes = page.bytes;
    }
    this.#visitor(this.#key, 0, length, this.#key, 0, 0);
  }
}
