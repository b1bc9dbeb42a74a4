// Dry-runs the entries behind one that misses records, so that all their records are loaded
// together.
//
// A dry run costs about as much as executing the entry, and cannot foresee every miss. So dry runs
// get a share of the time, and more for what they find. Else each such miss would have the whole
// backlog tried again, and a member would never catch up.

import type { Applier } from "../../state/apply/index.ts";
import type { Clock, Entry, LogIndex } from "../../base/index.ts";
import { MissingRecords, nameOfRecord } from "../../state/paging/index.ts";

/** How many entries are looked at, and for how much. More would be evicted before it is used. */
const entriesMax = 512;
const recordsMax = 2_048;
const sizeBytesMax = 16 * 1024 * 1024;
/** Of the time between two rounds of dry runs. */
const timeShare = 1 / 4;
/** About what it would take to load a record by itself. */
const msPerRecord = 0.25;
const savedMsMax = 50;

export class Prefetcher {
  /** Entries that missed nothing when they were last looked at. */
  #settled = new Set<LogIndex>();
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** For further dry runs; negative after a long one. */
  #leftMs = 0;
  #endedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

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
    // If that one was ready, records may be evicted before they are used.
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
    const firstCount = keys.size;
    const beganMs = this.#clock.monotonicMs();
    const savedMs = Math.min(savedMsMax, this.#leftMs + (beganMs - this.#endedMs) * timeShare);
    this.#leftMs = savedMs;
    this.#endedMs = beganMs;
    const end = Math.min(queue.length, next + entriesMax);
    for (let at = next + 1; at < end && keys.size < recordsMax && sizeBytes < sizeBytesMax; at++) {
      const { index, kind, data } = queue[at] as Entry;
      if (kind !== "command" || known.has(index)) {
        this.#settled.add(index);
      } else if (this.#leftMs > 0) {
        const missing = applier.missing(data, index);
        add(missing);
        if (missing.keys.length === 0) {
          this.#settled.add(index);
        }
        this.#endedMs = this.#clock.monotonicMs();
        this.#leftMs = savedMs + (keys.size - firstCount) * msPerRecord - (this.#endedMs - beganMs);
      }
    }
    return new MissingRecords([...keys.values()], first.isRepeated, sizeBytes);
  }
}
