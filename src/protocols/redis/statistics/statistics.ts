// The counters of INFO, since the start or since CONFIG RESETSTAT.

import type { KeyUsage } from "../../../node/handle.ts";
import { databasesMax } from "../../../state/keyspace/index.ts";
import type { ChangeFeed, Lookups } from "../executor/contract.ts";
import { CommandStatistics } from "./command-statistics.ts";

/** Counted elsewhere, since the start. */
interface Totals {
  readonly refusedConnections: number;
  readonly expiredKeys: number;
  readonly evictedKeys: number;
}

interface Sources {
  readonly changes: ChangeFeed;
  readonly lookups: Lookups;
  readonly keyUsage: Pick<KeyUsage, "evictedKeys" | "expiredKeys">;
  readonly refusedConnections: () => number;
}

export class Statistics {
  connections = 0;
  commands = 0;
  errors = 0;
  inputBytes = 0;
  outputBytes = 0;
  denied = { auth: 0, command: 0, key: 0, channel: 0 };
  byCommand = new CommandStatistics();
  readonly #sources: Sources;
  #totalsAtReset: Totals = { refusedConnections: 0, expiredKeys: 0, evictedKeys: 0 };
  /** Expired keys that commands have removed. The member counts those that it removes itself. */
  #expiredByCommands = 0;

  constructor(sources: Sources) {
    this.#sources = sources;
    sources.changes.subscribe(({ events, eventEnds }) => {
      for (const { eventClass } of eventEnds === undefined ? [] : events) {
        this.#expiredByCommands += eventClass === "x" ? 1 : 0;
      }
    });
  }

  get totals(): Totals {
    const [now, before] = [this.#totalsSinceStart(), this.#totalsAtReset];
    return {
      refusedConnections: now.refusedConnections - before.refusedConnections,
      expiredKeys: now.expiredKeys - before.expiredKeys,
      evictedKeys: now.evictedKeys - before.evictedKeys,
    };
  }

  /** `count` errors of this code. */
  erred(code: string, count = 1): void {
    this.errors += count;
    this.byCommand.erred(code, count);
  }

  reset(): void {
    this.connections = 0;
    this.commands = 0;
    this.errors = 0;
    this.inputBytes = 0;
    this.outputBytes = 0;
    this.denied = { auth: 0, command: 0, key: 0, channel: 0 };
    this.byCommand = new CommandStatistics();
    this.#totalsAtReset = this.#totalsSinceStart();
    this.#sources.lookups.hits = 0;
    this.#sources.lookups.misses = 0;
  }

  #totalsSinceStart(): Totals {
    const { keyUsage, refusedConnections } = this.#sources;
    return {
      refusedConnections: refusedConnections(),
      expiredKeys: sumOfRedis(keyUsage.expiredKeys) + this.#expiredByCommands,
      evictedKeys: sumOfRedis(keyUsage.evictedKeys),
    };
  }
}

/** The counts are by database; those of other protocols follow the ones of Redis. */
function sumOfRedis(counts: readonly number[]): number {
  return counts.slice(0, databasesMax).reduce((sum, count) => sum + count, 0);
}
