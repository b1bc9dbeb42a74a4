// Visits the rows that a range had at a revision, in chunks of a few milliseconds.

import { successor } from "../../../base/index.ts";
import type { ReadSteps, RowQuery, RowVisitor } from "../../records/contract.ts";
import { collect, type Collector } from "./row-walk.ts";
import { ShownKeys, ShownRows } from "./rows.ts";
import type { StoreState } from "../state.ts";

/** Reading a key costs this many times less than deleting it. */
const rowsPerDeletion = 16;

export function* visitInSteps(
  state: StoreState,
  revision: number,
  query: RowQuery,
  visitor: RowVisitor,
): ReadSteps<void> {
  const walk = new IndexWalk(state, query);
  const Kind = query.wantsValues ? ShownRows : ShownKeys;
  while (!walk.isDone) {
    yield () => walk.step((limit) => new Kind(state, limit, revision, visitor));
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
