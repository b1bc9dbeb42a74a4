// Metrics of what Redis and Memcached clients have stored.

import type { MetricsRegistry } from "../../base/index.ts";
import type { MigratingStore } from "../../state/apply/index.ts";
import type { DataReader } from "../../state/records/contract.ts";
import {
  backlogOf,
  commonDatabase,
  databasesMax,
  functionDatabase,
  KeySpace,
  type RemovalBacklog,
  scriptDatabase,
} from "../../state/keyspace/index.ts";
import type { DataLimits } from "../expiry/data-limits.ts";

export interface DataMetricsSource {
  store(): MigratingStore;
  readonly limits: Pick<DataLimits, "bytesMax" | "evictionPolicy">;
  /** Without the tables. */
  sizeBytes(): number;
  /** A promise if something must be loaded from disk first. */
  read<T>(read: (store: DataReader) => T): T | Promise<T>;
}

interface Counts extends RemovalBacklog {
  readonly keys: readonly (readonly [database: string, count: number])[];
}

const databases: readonly (readonly [string, number])[] = [
  ...Array.from({ length: databasesMax }, (_, index) => [String(index), index] as const),
  ["memcached", commonDatabase],
  ["scripts", scriptDatabase],
  ["functions", functionDatabase],
];

export function registerDataMetrics(registry: MetricsRegistry, source: DataMetricsSource): void {
  const gauge = registry.gauge.bind(registry);
  const size = gauge(
    "quorate_data_size_in_use_bytes",
    "Size of what Redis and Memcached clients have stored.",
  );
  const quota = gauge(
    "quorate_data_quota_bytes",
    "The lower of --quota-data-bytes and maxmemory; 0 for no limit.",
  );
  const evicts = gauge(
    "quorate_data_evicts",
    "1 if keys are evicted to make room, 0 if writes are refused.",
  );
  const revision = gauge(
    "quorate_data_revision",
    "Current revision of the Redis and Memcached data.",
  );
  const compacted = gauge(
    "quorate_data_compacted_revision",
    "Up to which revision replaced values are gone; the current one once migrated.",
  );
  const expired = gauge(
    "quorate_data_expired_keys",
    "Keys, and hashes with fields, that have expired and are not removed yet.",
  );
  const removals = gauge(
    "quorate_data_pending_removals",
    "Large collections and databases that were deleted and whose space is not free yet.",
  );
  const keys = registry.gaugeFamily(
    "quorate_data_keys",
    "Keys of Redis and Memcached clients, by database; those without any are left out.",
    ["database"],
  );
  const show = (counts: Counts): void => {
    expired.set(counts.expired);
    removals.set(counts.leftovers);
    keys.clear();
    for (const [database, count] of counts.keys) {
      keys.with(database).set(count);
    }
  };
  registry.onCollect(() => {
    const store = source.store();
    size.set(source.sizeBytes());
    quota.set(source.limits.bytesMax);
    evicts.set(source.limits.evictionPolicy === "noeviction" ? 0 : 1);
    revision.set(store.revision);
    compacted.set(store.history?.compactedRevision ?? store.revision);
    const counts = source.read(countsOf);
    if (counts instanceof Promise) {
      // They are there for the next reading. A failure to read stops the member by itself.
      counts.then(show, () => undefined);
    } else {
      show(counts);
    }
  });
}

function countsOf(store: DataReader): Counts {
  const keySpace = new KeySpace(store);
  const keys = databases.map(([name, index]) => [name, keySpace.database(index).keyCount] as const);
  return { ...backlogOf(store, keySpace), keys: keys.filter(([, count]) => count > 0) };
}
