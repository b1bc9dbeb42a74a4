// Evicts keys of the data store before it is full, if it is to be a cache: then the leader chooses
// keys that all members remove (keyspace/expiry/eviction.ts).
//
// It begins while space is left, so that few writes must wait for it (space-queue.ts). It stops
// where nothing may be evicted, and writes fail at the limit.

import type { Clock, Logger, Rng } from "../../base/index.ts";
import type { DataStore } from "../../state/records/contract.ts";
import type { EvictionSearch } from "../../state/keyspace/index.ts";
import type { DataLimits } from "./data-limits.ts";
import type { KeyReads } from "./key-reads.ts";
import { removedAtOnce } from "../loading/batch-size.ts";

/** What is kept free: a share of the limit, and this many bytes at most. */
const reserveShare = 0.1;
const reserveBytesMax = 128 * 1024 * 1024;
/** How much more than that is freed at a time, so that not every write evicts something. */
const aheadShare = 0.125;
/** In one command: about a millisecond. */
const keysMax = 200;
/** Positions at which keys are sampled. */
const placesMax = 100;
/** A lasting condition is logged again after this, milliseconds. */
const logIntervalMs = 3_600_000;

type Event = "evicting" | "nothingLeft";

export function reserveBytesOf(bytesMax: number): number {
  return Math.min(bytesMax * reserveShare, reserveBytesMax);
}

export class Eviction {
  readonly #limits: DataLimits;
  readonly #reads: KeyReads;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #rng: Rng;
  readonly #logger: Logger;
  readonly #onNothingLeft: () => void;
  readonly #loggedAtMs = new Map<Event, number>();

  constructor(
    limits: DataLimits,
    reads: KeyReads,
    { clock, rng, logger }: { readonly clock: Clock; readonly rng: Rng; readonly logger: Logger },
    onNothingLeft: () => void,
  ) {
    this.#onNothingLeft = onNothingLeft;
    this.#limits = limits;
    this.#reads = reads;
    this.#clock = clock;
    this.#rng = rng;
    this.#logger = logger;
  }

  /**
   * What to look for; undefined while there is enough space, or nothing is to be evicted.
   * `liveBytes` are those of `data` without the tables.
   */
  search(
    liveBytes: number,
    data: Pick<DataStore, "liveBytes" | "recordCount">,
  ): EvictionSearch | undefined {
    const { bytesMax, evictionPolicy: policy } = this.#limits;
    const reserveBytes = reserveBytesOf(bytesMax);
    const overBytes = liveBytes - (bytesMax - reserveBytes);
    if (policy === "noeviction" || bytesMax === 0 || overBytes <= 0) {
      return undefined;
    }
    return {
      policy,
      wantedBytes: overBytes + reserveBytes * aheadShare,
      liveBytes,
      keysMax: removedAtOnce(data, keysMax),
      places: Array.from({ length: placesMax }, () => this.#rng.next() / 2 ** 32),
      lastRead: (hash) => this.#reads.lastRead(hash),
      frequency: (hash) => this.#reads.frequencies?.countOf(hash) ?? 0,
    };
  }

  /** Takes the result of a search. */
  found(count: number): void {
    const event = count === 0 ? "nothingLeft" : "evicting";
    if (event === "nothingLeft") {
      this.#onNothingLeft();
    }
    const nowMs = this.#clock.monotonicMs();
    const loggedAtMs = this.#loggedAtMs.get(event) ?? Number.NEGATIVE_INFINITY;
    if (nowMs - loggedAtMs < logIntervalMs) {
      return;
    }
    this.#loggedAtMs.set(event, nowMs);
    const { bytesMax, evictionPolicy } = this.#limits;
    const fields = { "limit-bytes": bytesMax, policy: evictionPolicy };
    if (event === "evicting") {
      this.#logger.info(
        fields,
        "the data of Redis and Memcached clients nears its limit: evicting",
      );
    } else {
      this.#logger.warn(
        fields,
        "no key of Redis and Memcached clients may be evicted: writes fail at the limit",
      );
    }
  }
}
