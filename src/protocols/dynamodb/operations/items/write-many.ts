// Reads and executes the actions of a batch or a transaction, and reports what they have cost.

import { type Clock, QuorateError } from "../../../../base/index.ts";
import { type Action, type ItemWrite, loggedBytesOf } from "../../../../state/tables/index.ts";
import { type CapacityDetail, consumedCapacities, type UnitsName } from "../../capacity.ts";
import { entryBytesMax } from "../../commands/item-writes.ts";
import type { RequestContext } from "../../context.ts";
import { collectionMetricsByTable } from "./collection-metrics.ts";

/** Checked and encoded in one tick of the event loop, but for the action that goes beyond it. */
const tickBytes = 256 * 1024;

/** Makes an action of each element. Large ones take long, so other work comes between them. */
export async function readActions<Element>(
  clock: Pick<Clock, "soon">,
  elements: readonly Element[],
  actionOf: (element: Element) => Action,
): Promise<Action[]> {
  const actions: Action[] = [];
  let totalBytes = 0;
  let pauseAtBytes = tickBytes;
  for (const element of elements) {
    if (totalBytes >= pauseAtBytes) {
      await new Promise<void>((resolve) => clock.soon(resolve));
      pauseAtBytes = totalBytes + tickBytes;
    }
    const action = actionOf(element);
    actions.push(action);
    totalBytes += loggedBytesOf(action);
    if (totalBytes > entryBytesMax) {
      throw new QuorateError("requestTooLarge");
    }
  }
  return actions;
}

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
