// Metrics of what DynamoDB clients have stored.

import { type MetricsRegistry, readU32, system } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import type { DataReader } from "../../../state/keyspace/index.ts";
import { kindBytes, rangeOfPrefix, readCounts, recordKey } from "../../../state/tables/index.ts";

export function registerTableMetrics(registry: MetricsRegistry, handle: NodeHandle): void {
  const gauge = registry.gauge.bind(registry);
  const tables = gauge("quorate_dynamodb_tables", "Tables of DynamoDB clients.");
  const items = gauge("quorate_dynamodb_items", "Items of all tables.");
  const size = gauge(
    "quorate_dynamodb_size_in_use_bytes",
    "Size of the tables with their indexes, streams and backups.",
  );
  const quota = gauge("quorate_dynamodb_quota_bytes", "The quota of tables; 0 for no limit.");
  const show = (itemCounts: readonly number[]): void => {
    tables.set(itemCounts.length);
    items.set(itemCounts.reduce((sum, count) => sum + count, 0));
  };
  registry.onCollect(() => {
    size.set(handle.tableQuota.sizeInUseBytes);
    quota.set(handle.tableQuota.bytesMax);
    const itemCounts = handle.dataReads.read(system, [], false, itemCountsOf);
    if (itemCounts instanceof Promise) {
      // They are there for the next reading. A failure to read stops the member by itself.
      itemCounts.then(show, () => undefined);
    } else {
      show(itemCounts);
    }
  });
}

/** Of each table. It goes by their ids, so that no schema is parsed. */
function itemCountsOf(data: DataReader): number[] {
  const { start, end } = rangeOfPrefix(recordKey("tableName"));
  const count = data.count(start, end);
  const keys = count === 0 ? [] : data.keys(start, end, count, false);
  return keys.map((key) => readCounts(data, readU32(key, kindBytes)).itemCount);
}
