// Finds what the entries behind one that misses records will miss too, so that all is loaded
// together.

import type { Applier } from "../../apply/index.ts";
import type { LogIndex } from "../../base/index.ts";
import { MissingRecords, nameOfRecord } from "../../mvcc/index.ts";
import type { Entry } from "../../base/index.ts";

/** How many entries are looked at, and for how much. More would be evicted before it is used. */
const entriesMax = 512;
const recordsMax = 2_048;
const sizeBytesMax = 16 * 1024 * 1024;

export class Prefetcher {
  /** Entries that missed nothing when they were last looked at. */
  #settled = new Set<LogIndex>();

  /**
   * `first` is what the entry at `next` misses. What is found may name more: an old value its
   * deadline, that a page. So each entry is looked at until it misses nothing.
   */
  extend(
    first: MissingRecords,
    applier: Pick<Applier, "missing">,
    queue: readonly Entry[],
    next: number,
  ): MissingRecords {
    // If that one was ready, records are evicted before they are used.
    const known = this.#settled.has((queue[next] as Entry).index) ? new Set() : this.#settled;
    this.#settled = new Set();
    const keys = new Map<string, Uint8Array>();
    let sizeBytes = 0;
    const add = (missing: ReturnType<Applier["missing"]>): void => {
      const { size } = keys;
      for (const key of missing.keys) {
        keys.set(nameOfRecord(key), key);
      }
      sizeBytes += keys.size > size ? missing.sizeBytes : 0;
    };
    add(first);
    const end = Math.min(queue.length, next + entriesMax);
    for (let at = next + 1; at < end && keys.size < recordsMax && sizeBytes < sizeBytesMax; at++) {
      const { index, kind, data } = queue[at] as Entry;
      const missing =
        kind !== "command" || known.has(index) ? undefined : applier.missing(data, index);
      if (missing === undefined || missing.keys.length === 0) {
        this.#settled.add(index);
      } else {
        add(missing);
      }
    }
    return new MissingRecords([...keys.values()], first.isRepeated, sizeBytes);
  }
}
