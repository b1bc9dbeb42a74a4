// The watches of one stream, with the limits on their number and memory.

import type { BudgetOwner } from "../../../net/listener/index.ts";
import type { WatchOptions } from "../../../node/handle.ts";
import type { StateBudget } from "../../../admission/index.ts";

export interface WatchLimits {
  readonly streamWatchesMax: number;
  /** Each takes time when its key changes. Connections with few watches get theirs all the same. */
  readonly memberWatchesMax: number;
}

/** Far above what clients need: Kubernetes has a few hundred watches. */
export const watchLimits: WatchLimits = {
  /** @limit etcd: Watches on one stream. A further one is canceled. */
  streamWatchesMax: 10_000,
  /** @limit etcd: Watches on a member. A further one is canceled, unless its connection has few. */
  memberWatchesMax: 100_000,
};

export interface Watch {
  /** WatchResponse.watch_id; empty for 0. */
  readonly idField: Uint8Array;
  readonly options: WatchOptions;
}

/** What the watches of all streams of a member take. */
export class WatchTotals {
  readonly limits: WatchLimits;
  readonly budget: StateBudget;
  watches = 0;

  constructor(budget: StateBudget, limits: WatchLimits = watchLimits) {
    this.budget = budget;
    this.limits = limits;
  }
}

export class WatchTable {
  readonly #totals: WatchTotals;
  readonly #owner: BudgetOwner;
  readonly #watches = new Map<bigint, Watch>();

  constructor(totals: WatchTotals, owner: BudgetOwner) {
    this.#owner = owner;
    this.#totals = totals;
  }

  /** Why there may not be another watch; undefined when there may. */
  refusal(options: WatchOptions): string | undefined {
    const { limits, watches, budget } = this.#totals;
    if (this.#watches.size >= limits.streamWatchesMax) {
      return `etcdserver: too many watches on one stream, ${limits.streamWatchesMax} at most`;
    }
    if (watches >= limits.memberWatchesMax && !budget.keepsLittle(this.#owner)) {
      return `etcdserver: too many watches on this member, ${limits.memberWatchesMax} at most`;
    }
    return budget.hasCapacityFor(this.#owner, bytesOf(options))
      ? undefined
      : "etcdserver: this member has no memory for further watches";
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
    this.#totals.budget.charge(this.#owner, bytesOf(watch.options));
  }

  /** False when there was none. */
  delete(watchId: bigint): boolean {
    const watch = this.#watches.get(watchId);
    if (watch === undefined) {
      return false;
    }
    this.#watches.delete(watchId);
    this.#totals.watches--;
    this.#totals.budget.charge(this.#owner, -bytesOf(watch.options));
    return true;
  }

  clear(): void {
    for (const watchId of this.#watches.keys()) {
      this.delete(watchId);
    }
  }
}

/** About what a watch takes, here and in the node. */
function bytesOf({ key, rangeEnd }: WatchOptions): number {
  return 2_000 + 2 * (key.length + rangeEnd.length);
}
