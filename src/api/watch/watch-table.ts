// The watches of one stream: what responses need to know of them, and how many there may be.

import type { WatchOptions } from "../../node/handle.ts";

export interface WatchLimits {
  readonly streamWatchesMax: number;
  readonly memberWatchesMax: number;
  /** Of the keys and range ends of all watches, bytes. */
  readonly memberKeyBytesMax: number;
}

/** Far above what clients need: Kubernetes has a few hundred watches. */
export const watchLimits: WatchLimits = {
  streamWatchesMax: 10_000,
  memberWatchesMax: 100_000,
  memberKeyBytesMax: 64 * 1024 * 1024,
};

export interface Watch {
  /** WatchResponse.watch_id; empty for 0. */
  readonly idField: Uint8Array;
  readonly options: WatchOptions;
}

/** What the watches of all streams of a member take. */
export class WatchTotals {
  readonly limits: WatchLimits;
  watches = 0;
  keyBytes = 0;

  constructor(limits: WatchLimits = watchLimits) {
    this.limits = limits;
  }
}

export class WatchTable {
  readonly #totals: WatchTotals;
  readonly #watches = new Map<bigint, Watch>();

  constructor(totals: WatchTotals) {
    this.#totals = totals;
  }

  /** Why there may not be another watch; undefined when there may. */
  refusal(options: WatchOptions): string | undefined {
    const { limits, watches, keyBytes } = this.#totals;
    if (this.#watches.size >= limits.streamWatchesMax) {
      return `etcdserver: too many watches on one stream, ${limits.streamWatchesMax} at most`;
    }
    if (watches >= limits.memberWatchesMax) {
      return `etcdserver: too many watches on this member, ${limits.memberWatchesMax} at most`;
    }
    return keyBytes + keyBytesOf(options) > limits.memberKeyBytesMax
      ? `etcdserver: too many bytes in keys of watches, ${limits.memberKeyBytesMax} at most`
      : undefined;
  }

  get isEmpty(): boolean {
    return this.#watches.size === 0;
  }

  get(watchId: bigint): Watch | undefined {
    return this.#watches.get(watchId);
  }

  set(watchId: bigint, watch: Watch): void {
    this.#watches.set(watchId, watch);
    this.#totals.watches++;
    this.#totals.keyBytes += keyBytesOf(watch.options);
  }

  /** False when there was none. */
  delete(watchId: bigint): boolean {
    const watch = this.#watches.get(watchId);
    if (watch === undefined) {
      return false;
    }
    this.#watches.delete(watchId);
    this.#totals.watches--;
    this.#totals.keyBytes -= keyBytesOf(watch.options);
    return true;
  }

  clear(): void {
    for (const watchId of this.#watches.keys()) {
      this.delete(watchId);
    }
  }
}

function keyBytesOf({ key, rangeEnd }: WatchOptions): number {
  return key.length + rangeEnd.length;
}
