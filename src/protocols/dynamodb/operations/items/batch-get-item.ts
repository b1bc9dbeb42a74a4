// BatchGetItem. All its items are read at one moment.

import type { DataReader } from "../../../../state/keyspace/index.ts";
import {
  compareStrings,
  duplicateKeys,
  type Item,
  locateItem,
  type Projection,
  readCostOf,
  readItemAt,
  sumOf,
  usableTable,
} from "../../../../state/tables/index.ts";
import {
  type CapacityDetail,
  type Charge,
  consumedCapacities,
  readCapacityDetail,
} from "../../capacity.ts";
import type { Handler } from "../../context.ts";
import { checkProjectionForms, readProjection } from "../../expressions/index.ts";
import { closingJson, itemJson, joinJson, type JsonPart, spliceJson } from "../../json-splice.ts";
import { requireSingleAccount, resolveTableName } from "../../table-names.ts";
import {
  asStructure,
  keyReader,
  readBoolean,
  readList,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { readRequestItems, tooManyItems } from "./batch-members.ts";

/** @limit dynamodb: Keys in a BatchGetItem. It is refused. */
const keysMax = 100;
/** @limit dynamodb: Size of the items that a BatchGetItem reads. The rest are `UnprocessedKeys`. */
const readBytesMax = 16 * 1024 * 1024;

/** Numbers like 1e125 make JSON far longer than its item, so beyond this factor it counts too. */
const expansionMax = 4;

interface TableRequest {
  /** As it was given. */
  readonly tableName: string;
  readonly members: Structure;
  readonly keys: readonly Item[];
  readonly projection: Projection | undefined;
  readonly consistency: "strong" | "eventual";
}

function identityOf(key: Item): string {
  return JSON.stringify(Object.entries(key).sort(([a], [b]) => compareStrings(a, b)));
}

function readTableRequest(
  tableName: string,
  members: Structure,
  readKey: (json: unknown) => Item,
): TableRequest {
  const keys = (readList(members, "Keys") ?? []).map(readKey);
  const projection = readProjection(members);
  if (new Set(keys.map(identityOf)).size < keys.length) {
    throw duplicateKeys();
  }
  const consistency = readBoolean(members, "ConsistentRead") === true ? "strong" : "eventual";
  return { tableName, members, keys, projection, consistency };
}

function readAll(
  data: DataReader,
  requests: readonly TableRequest[],
  detail: CapacityDetail,
): Uint8Array {
  const located = requests
    .map((request) => ({ request, table: usableTable(data, resolveTableName(request.tableName)) }))
    .map((each) => ({ ...each, at: each.request.keys.map((key) => locateItem(each.table, key)) }));
  const charges: Charge[] = [];
  const unprocessed: [string, object][] = [];
  let readBytes = 0;
  const responses = located.map(({ request, table, at }) => {
    const { tableName, members, keys, projection, consistency } = request;
    const items: JsonPart[] = [];
    for (const [position, itemKey] of at.entries()) {
      const stored = readBytes > readBytesMax ? undefined : readItemAt(data, itemKey);
      readBytes += stored ? Math.max(stored.sizeBytes, stored.record.length / expansionMax) : 0;
      if (readBytes > readBytesMax) {
        unprocessed.push([tableName, { ...members, Keys: keys.slice(position) }]);
        break;
      }
      charges.push({ tableName, cost: readCostOf(table, stored, consistency) });
      if (stored !== undefined) {
        items.push(itemJson(stored, projection));
      }
    }
    return [`${JSON.stringify(tableName)}:[`, ...joinJson(items), "]"];
  });
  const rest = {
    UnprocessedKeys: Object.fromEntries(unprocessed),
    ConsumedCapacity: consumedCapacities(detail, charges),
  };
  return spliceJson(['{"Responses":{', ...joinJson(responses), "}", closingJson(rest)]);
}

export const batchGetItem: Handler = (input, { executor, caller, region }) => {
  const violations = new Violations();
  const tables = readRequestItems(input, violations, region).map(([tableName, request]) => {
    const members = asStructure(request ?? {});
    const path = `RequestItems.${tableName}.member.Keys`;
    violations.length(violations.required(readList(members, "Keys"), path), path, 1, keysMax);
    return { tableName, members };
  });
  const detail = readCapacityDetail(input, violations);
  violations.throwIfAny();
  const readKey = keyReader();
  const requests = tables.map(({ tableName, members }) =>
    readTableRequest(tableName, members, readKey),
  );
  checkProjectionForms(tables.map(({ members }) => members));
  if (sumOf(requests, ({ keys }) => keys.length) > keysMax) {
    throw tooManyItems("BatchGetItem");
  }
  const given = tables.map(({ tableName }) => tableName);
  requireSingleAccount(given);
  return executor.read(caller, given.map(resolveTableName), (data) =>
    readAll(data, requests, detail),
  );
};
