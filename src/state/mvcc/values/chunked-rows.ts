// Visits the rows that a range had at a revision, in chunks of a few milliseconds.
//
// Values lie in history in the order of their writing, which is not that of their keys. Read in the
// order of the keys, each value of a range that is not in memory would cost a whole block. So rows
// are taken in large batches: their positions from the index, then their pairs in the order of
// history. Only then are they visited.

import { copyBytes, type Steps, successor } from "../../../base/index.ts";
import type { ReadSteps, RowQuery, RowVisitor } from "../contract.ts";
import { FoundBlocks } from "../cache/found-blocks.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { PairReader } from "../history/key-value-codec.ts";
import type { Page } from "../tree/page.ts";
import { collect, Collector } from "./row-walk.ts";
import { ShownKeys } from "./rows.ts";
import type { StoreState } from "../state.ts";

/** Reading a key costs this many times less than deleting it. */
const rowsPerDeletion = 16;
const stepBytes = 2 * 1024 * 1024;
/** Sorting this many takes some tens of milliseconds. */
const batchRows = 2 ** 19;
const batchBytes = 64 * 1024 * 1024;
/** A double can hold this many positions in history beside the number of a row. */
const placesMax = 2 ** 53 / batchRows - 1;

export function* visitInSteps(
  state: StoreState,
  revision: number,
  query: RowQuery,
  visitor: RowVisitor,
): ReadSteps<void> {
  const walk = new IndexWalk(state, query);
  while (!walk.isDone && !query.wantsValues) {
    yield () => walk.step((limit) => new ShownKeys(state, limit, revision, visitor));
  }
  while (!walk.isDone) {
    const batch = new Batch();
    while (!walk.isDone && !batch.isFull) {
      yield () => walk.step((limit) => new Positions(state, limit, revision, batch));
    }
    const pairs = new FoundPairs(state, batch, yield* batch.inOrderOfHistory());
    while (!pairs.areFound) {
      yield () => pairs.find();
    }
    while (!pairs.areShown) {
      yield () => pairs.show(visitor);
    }
  }
}

function stepRowsOf({ config }: StoreState): number {
  return config.stepKeysMax * rowsPerDeletion;
}

/** What is left of a range. */
class IndexWalk {
  readonly #state: StoreState;
  readonly #isReverse: boolean;
  #start: Uint8Array;
  #end: Uint8Array;
  #rowsLeft: number;

  constructor(state: StoreState, { start, end, limit, isReverse }: RowQuery) {
    this.#state = state;
    this.#isReverse = isReverse;
    this.#start = start;
    this.#end = end;
    this.#rowsLeft = limit;
  }

  get isDone(): boolean {
    return this.#rowsLeft === 0;
  }

  /** What the collector has taken before it misses a record is not given again. */
  step(makeCollector: (limit: number) => Collector): void {
    this.#state.throwIfHalfWritten();
    const collector = makeCollector(Math.min(stepRowsOf(this.#state), this.#rowsLeft));
    try {
      collect(this.#state, collector, this.#start, this.#end, this.#isReverse);
    } finally {
      this.#rowsLeft -= collector.takenCount;
      const last = collector.goBack();
      if (last !== undefined && this.#isReverse) {
        this.#end = last;
      } else if (last !== undefined) {
        this.#start = successor(last);
      }
    }
    if (!collector.isFull) {
      this.#rowsLeft = 0;
    }
  }
}

/** Where the events of rows lie, in the order of the rows. */
class Batch {
  readonly revisions: number[] = [];
  readonly subs: number[] = [];
  readonly sizes: number[] = [];
  sizeBytes = 0;

  get isFull(): boolean {
    return this.subs.length >= batchRows || this.sizeBytes >= batchBytes;
  }

  /** Rows in about the order of history: those that lie close together may come in any. */
  *inOrderOfHistory(): Steps<Uint32Array> {
    const { revisions, subs } = this;
    let [first, last, subCount] = [Number.POSITIVE_INFINITY, 0, 1];
    for (let row = 0; row < subs.length; row++) {
      first = Math.min(first, revisions[row] as number);
      last = Math.max(last, revisions[row] as number);
      subCount = Math.max(subCount, (subs[row] as number) + 1);
    }
    const scale = Math.min(1, placesMax / ((last - first + 1) * subCount));
    // Numbers are sorted many times faster than a function could compare rows.
    const places = new Float64Array(subs.length);
    for (let row = 0; row < subs.length; row++) {
      const place = ((revisions[row] as number) - first) * subCount + (subs[row] as number);
      places[row] = Math.floor(place * scale) * batchRows + row;
    }
    yield;
    // What is left of each is its lowest 32 bits.
    const order = new Uint32Array(places.sort());
    yield;
    return order.map((low) => low % batchRows);
  }
}

class Positions extends Collector {
  readonly #batch: Batch;

  constructor(state: StoreState, limit: number, revision: number, batch: Batch) {
    super(state, limit, revision);
    this.#batch = batch;
  }

  override get isFull(): boolean {
    return super.isFull || this.#batch.isFull;
  }

  protected take(page: Page, slot: number): void {
    const batch = this.#batch;
    const sizeBytes = this.sizeAt(page, slot);
    batch.sizes.push(sizeBytes);
    batch.sizeBytes += sizeBytes;
    batch.revisions.push(this.revisionAt(page, slot));
    batch.subs.push(this.subAt(page, slot));
  }
}

class FoundPairs {
  readonly #state: StoreState;
  readonly #batch: Batch;
  readonly #order: Uint32Array;
  /** For each row its block, or a copy of its pair; and where the pair begins there. */
  readonly #sources: Uint8Array[];
  readonly #offsets: Uint32Array;
  /** Of the blocks among them. */
  #heldBytes = 0;
  #held: Uint8Array | undefined;
  readonly #pair = new PairReader();
  #found = 0;
  #shown = 0;

  constructor(state: StoreState, batch: Batch, order: Uint32Array) {
    this.#state = state;
    this.#batch = batch;
    this.#order = order;
    this.#sources = new Array<Uint8Array>(order.length);
    this.#offsets = new Uint32Array(order.length);
  }

  get areFound(): boolean {
    return this.#found === this.#order.length;
  }

  get areShown(): boolean {
    return this.#shown === this.#order.length;
  }

  /** Takes pairs until one is missing. From then on it only finds others that are. */
  find(): void {
    const { history, pager } = this.#state;
    const { revisions, subs, sizes } = this.#batch;
    this.#state.throwIfHalfWritten();
    const end = Math.min(this.#order.length, this.#found + stepRowsOf(this.#state));
    const blocks = new FoundBlocks(history);
    let bytes = 0;
    for (let at = this.#found; at < end && bytes < stepBytes && !pager.wantsEnough; at++) {
      const row = this.#order[at] as number;
      bytes += sizes[row] as number;
      if (blocks.find(revisions[row] as number, subs[row] as number) && at === this.#found) {
        this.#take(row, blocks.block, blocks.index);
        this.#found++;
      }
    }
    pager.throwIfMissing();
  }

  /** Pairs that are scattered over history must not keep all of their blocks in memory. */
  #take(row: number, block: HistoryBlock, index: number): void {
    const { bytes } = block;
    if (bytes !== this.#held && this.#heldBytes < batchBytes) {
      this.#held = bytes;
      this.#heldBytes += bytes.length;
    }
    if (bytes === this.#held) {
      this.#sources[row] = bytes;
      this.#offsets[row] = block.fieldAt(index);
    } else {
      this.#sources[row] = copyBytes(bytes.subarray(block.fieldAt(index), block.endAt(index)));
    }
  }

  show(visitor: RowVisitor): void {
    const pair = this.#pair;
    const end = Math.min(this.#order.length, this.#shown + stepRowsOf(this.#state));
    for (let shownBytes = 0; this.#shown < end && shownBytes < stepBytes;) {
      const row = this.#shown++;
      const bytes = this.#sources[row] as Uint8Array;
      pair.read(bytes, this.#offsets[row] as number);
      shownBytes += pair.valueEnd - pair.keyStart;
      visitor(bytes, pair.keyStart, pair.keyEnd, bytes, pair.valueStart, pair.valueEnd);
    }
  }
}
