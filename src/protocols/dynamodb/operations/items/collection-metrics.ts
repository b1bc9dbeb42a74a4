// ItemCollectionMetrics: the estimated sizes of the partitions that a request has written to.

import {
  type Action,
  type ActionResult,
  type Item,
  keyedItemOf,
  pickAttributes,
} from "../../../../state/tables/index.ts";
import { readString, type Structure, type Violations } from "../../validation/index.ts";

const gigabyte = 1024 ** 3;

interface CollectionMetrics {
  readonly ItemCollectionKey: Item;
  readonly SizeEstimateRangeGB: readonly [number, number];
}

/** Whether the request asks for them. */
export function readWantsMetrics(input: Structure, violations: Violations): boolean {
  const value = readString(input, "ReturnItemCollectionMetrics");
  return violations.oneOf(value, "returnItemCollectionMetrics", ["SIZE", "NONE"]) === "SIZE";
}

/** Undefined unless they were asked for and the table has a local index. */
export function collectionMetrics(
  action: Action,
  { table, collectionBytes }: ActionResult,
): CollectionMetrics | undefined {
  if (collectionBytes === undefined) {
    return undefined;
  }
  const names = table.partitionKey.map(({ name }) => name);
  const lower = Math.floor(collectionBytes / gigabyte);
  return {
    ItemCollectionKey: pickAttributes(keyedItemOf(action), names),
    SizeEstimateRangeGB: [lower, lower + 1],
  };
}

/** For each table, one entry for each collection. `tableNames` has one name for each action. */
export function collectionMetricsByTable(
  tableNames: readonly string[],
  actions: readonly Action[],
  results: readonly ActionResult[],
): object {
  const tables = new Map<string, Map<string, object>>();
  results.forEach((result, at) => {
    const metrics = collectionMetrics(actions[at] as Action, result);
    if (metrics !== undefined) {
      const collections = tables.getOrInsert(tableNames[at] as string, new Map());
      collections.set(JSON.stringify(metrics.ItemCollectionKey), metrics);
    }
  });
  return Object.fromEntries([...tables].map(([name, each]) => [name, [...each.values()]]));
}
