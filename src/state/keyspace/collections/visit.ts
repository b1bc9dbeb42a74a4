// A deferred scan of a large collection, to be run at once or in chunks.

import type { PinnedReader, ReadSteps, RowQuery, RowVisitor } from "../../records/contract.ts";
import type { DataReader } from "../data-store.ts";

export class Visit {
  readonly #reader: DataReader;
  readonly #query: RowQuery;
  readonly #visitor: RowVisitor;

  constructor(reader: DataReader, query: RowQuery, visitor: RowVisitor) {
    this.#reader = reader;
    this.#query = query;
    this.#visitor = visitor;
  }

  /** How many elements it looks at. */
  get elementCount(): number {
    const { start, end, limit } = this.#query;
    return Math.min(limit, this.#reader.count(start, end));
  }

  run(): void {
    const { start, end, limit, isReverse, wantsValues } = this.#query;
    this.#reader.visit?.(start, end, limit, isReverse, wantsValues, this.#visitor);
  }

  /** `pinned` is of the revision at which this was made. */
  inSteps(pinned: PinnedReader): ReadSteps<void> {
    return pinned.visitInSteps(this.#query, this.#visitor);
  }
}
