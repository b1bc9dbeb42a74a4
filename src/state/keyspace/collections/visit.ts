// A scan of the elements of a collection, which is run at once or in steps.

import type { PinnedReader, ReadSteps, RowQuery, RowVisitor } from "../../records/contract.ts";
import type { DataReader } from "../data-store.ts";

export interface Visit {
  /** How many records it reads. Asking costs a read. */
  readonly elementCount: number;
  run(): void;
  /** `pinned` is of the revision at which this was made. */
  inSteps(pinned: PinnedReader): ReadSteps<void>;
}

export class RecordVisit implements Visit {
  readonly #reader: DataReader;
  readonly #query: RowQuery;
  readonly #visitor: RowVisitor;

  constructor(reader: DataReader, query: RowQuery, visitor: RowVisitor) {
    this.#reader = reader;
    this.#query = query;
    this.#visitor = visitor;
  }

  get elementCount(): number {
    const { start, end, limit } = this.#query;
    return Math.min(limit, this.#reader.count(start, end));
  }

  run(): void {
    const { start, end, limit, isReverse, wantsValues } = this.#query;
    this.#reader.visit(start, end, limit, isReverse, wantsValues, this.#visitor);
  }

  inSteps(pinned: PinnedReader): ReadSteps<void> {
    return pinned.visitInSteps(this.#query, this.#visitor);
  }
}

/** Of elements that are in memory. */
export class MemoryVisit implements Visit {
  readonly elementCount = 0;
  readonly run: () => void;

  constructor(run: () => void) {
    this.run = run;
  }

  *inSteps(): ReadSteps<void> {
    this.run();
    yield;
  }
}

export const emptyVisit: Visit = new MemoryVisit(() => undefined);
