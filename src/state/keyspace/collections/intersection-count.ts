// The cardinality of the intersection of large sets and sorted sets. All are in hash order, so they
// are merged slice by slice, with only a slice of the first one in memory.

import type { Collection } from "./collection.ts";
import { ByteRun } from "../byte-run.ts";
import type { TakePart } from "../data-store.ts";
import { memberTag, sliceBound } from "./hash-order.ts";
import type { Visit } from "./visit.ts";

export class IntersectionCount {
  /** So far. */
  count = 0;
  readonly #collections: readonly Collection[];
  readonly #sliceCount: number;

  /** All collections are visitable, and the first is the smallest. */
  constructor(collections: readonly Collection[], sliceCount: number) {
    this.#collections = collections;
    this.#sliceCount = sliceCount;
  }

  /** Each must be run before the next one is asked for. */
  *visits(): Generator<Visit, void, undefined> {
    const [first, ...others] = this.#collections as [Collection, ...Collection[]];
    const all = Number.MAX_SAFE_INTEGER;
    let [shared, kept] = [new ByteRun(), new ByteRun()];
    for (let slice = 0; slice < this.#sliceCount; slice++) {
      const start = sliceBound(memberTag, slice, this.#sliceCount);
      const end = sliceBound(memberTag, slice + 1, this.#sliceCount);
      shared.truncate(0);
      yield first.visitOf(shared.add, false, all, start, end);
      for (let at = 0; at < others.length && shared.count > 0; at++) {
        kept.truncate(0);
        yield (others[at] as Collection).visitOf(ifAmong(shared, kept.add), false, all, start, end);
        [shared, kept] = [kept, shared];
      }
      this.count += shared.count;
    }
  }
}

/** For keys that come in the order of the run. */
function ifAmong(run: ByteRun, take: TakePart): TakePart {
  let index = 0;
  return (bytes, start, end) => {
    for (; index < run.count; index++) {
      const order = run.compareWith(index, bytes, start, end);
      if (order === 0) {
        take(bytes, start, end);
      }
      if (order >= 0) {
        return;
      }
    }
  };
}
