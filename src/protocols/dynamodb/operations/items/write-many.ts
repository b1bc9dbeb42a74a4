// Executes the actions of a batch or a transaction, and reports what they have cost.

import type { ItemWrite } from "../../../../state/tables/index.ts";
import { type CapacityDetail, consumedCapacities, type UnitsName } from "../../capacity.ts";
import type { RequestContext } from "../../context.ts";
import { collectionMetricsByTable } from "./collection-metrics.ts";

/** `tableNames` has the name of each action's table as the request has spelled it. */
export async function writeMany(
  { executor, caller }: RequestContext,
  write: ItemWrite,
  tableNames: readonly string[],
  detail: CapacityDetail,
): Promise<object> {
  const results = await executor.write(caller, write);
  const charges = results.map(({ cost }, at) => ({ tableName: tableNames[at] as string, cost }));
  let unitsName: UnitsName | undefined;
  if (write.kind === "transaction") {
    unitsName = results[0]?.isReplay === true ? "ReadCapacityUnits" : "WriteCapacityUnits";
  }
  return {
    UnprocessedItems: write.kind === "batch" ? {} : undefined,
    ConsumedCapacity: consumedCapacities(detail, charges, unitsName),
    ItemCollectionMetrics:
      write.measuresCollections === true
        ? collectionMetricsByTable(tableNames, write.actions, results)
        : undefined,
  };
}
