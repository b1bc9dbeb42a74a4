// Accounts for the memory of reads and commands that wait for records.
//
// One that misses a record runs again from its beginning, so it needs all of its records at once.
// If the caches cannot hold them, the first ones are evicted while the last ones are loaded,
// without end. So the caches grow by what had to be loaded again, until that work is done.

import type { MissingRecords } from "../../state/paging/index.ts";

/** A read is wide if it loads more at once. */
const narrowRecordsMax = 32;
const narrowBytesMax = 512 * 1024;
/** Wide reads at a time. More would fill the memory, and be no faster. */
const wideReadsMax = 4;
/** Growing by more than was missed saves rounds. */
const growthFactor = 2;
/** More than one round of prefetching brings. */
const smallBytesMax = 32 * 1024 * 1024;

export function isWideLoad({ keys, sizeBytes }: MissingRecords): boolean {
  return keys.length > narrowRecordsMax || sizeBytes > narrowBytesMax;
}

export class WorkingSets {
  /** What the caches may have beyond the budget now. */
  extraBytes = 0;
  #wideReads = 0;
  readonly #waiting = new Set<() => void>();

  /** Undefined when a wide read may continue now. `endWideRead` must follow. */
  beginWideRead(): Promise<void> | undefined {
    if (this.#wideReads < wideReadsMax) {
      this.#wideReads++;
      return undefined;
    }
    return new Promise((resolve) => this.#waiting.add(resolve));
  }

  endWideRead(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#wideReads--;
    } else {
      this.#waiting.delete(next);
      next();
    }
  }
}

/** Of one read or command. */
export class WorkingSet {
  /** How often it has waited for records. */
  rounds = 0;
  /** What its last execution took, without the time of blocking loads. */
  executionMs = 0;
  readonly #all: WorkingSets;
  /** The names of its records. */
  readonly #loaded = new Set<string>();
  #extraBytes = 0;
  #loadedBytes = 0;

  constructor(all: WorkingSets) {
    this.#all = all;
  }

  /** Whether it has loaded so much that memory should be freed between its rounds. */
  get isLarge(): boolean {
    return this.#loadedBytes > smallBytesMax;
  }

  /** Records that were loaded for it, by their names. */
  note(records: ReadonlyMap<string, { readonly value: Uint8Array | undefined }>): void {
    for (const [name, { value }] of records) {
      const sizeBytes = value?.length ?? 0;
      this.#loadedBytes += sizeBytes;
      if (this.#loaded.has(name)) {
        this.#extraBytes += sizeBytes * growthFactor;
        this.#all.extraBytes += sizeBytes * growthFactor;
      }
      this.#loaded.add(name);
    }
  }

  /** Its work is done. */
  clear(): void {
    this.#all.extraBytes -= this.#extraBytes;
    this.#extraBytes = 0;
    this.#loaded.clear();
  }
}
