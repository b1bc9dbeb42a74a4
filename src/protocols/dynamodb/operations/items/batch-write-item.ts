// BatchWriteItem. It is one write of the log: all of it takes effect, and nothing is unprocessed.

import { type Action, storableItem } from "../../../../state/tables/index.ts";
import { readCapacityDetail } from "../../capacity.ts";
import type { Handler } from "../../context.ts";
import { validationError } from "../../errors.ts";
import { requireSingleAccount, resolveTableName } from "../../table-names.ts";
import {
  asList,
  asStructure,
  readAttributes,
  readStructure,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { readRequestItems, tooManyItems } from "./batch-members.ts";
import { readWantsMetrics } from "./collection-metrics.ts";
import { readActions, writeMany } from "./write-many.ts";

/** @limit dynamodb: Puts and deletions in a BatchWriteItem. It is refused. */
const requestsMax = 25;

interface WriteRequest {
  /** As it was given. */
  readonly tableName: string;
  readonly item: Structure | undefined;
  readonly key: Structure | undefined;
}

function readWriteRequests(
  tableName: string,
  json: unknown,
  violations: Violations,
): WriteRequest[] {
  const list = asList(json ?? []);
  const path = `RequestItems.${tableName}.member`;
  violations.length(list, path, 1, requestsMax);
  return list.slice(0, requestsMax).map((element, at) => {
    const read = (request: string, member: string): Structure | undefined => {
      const members = readStructure(asStructure(element ?? {}), request);
      const memberPath = `${path}.${at + 1}.member.${request}.${member}`;
      return members && violations.required(readStructure(members, member), memberPath);
    };
    return { tableName, item: read("PutRequest", "Item"), key: read("DeleteRequest", "Key") };
  });
}

function actionOf({ tableName, item, key }: WriteRequest): Action {
  if ((item === undefined) === (key === undefined)) {
    // AWS words it as it does for an attribute value.
    throw validationError(
      "Supplied AttributeValue has more than one datatypes set, " +
        "must contain exactly one of the supported datatypes",
    );
  }
  const table = resolveTableName(tableName);
  return item === undefined
    ? { kind: "delete", table, key: readAttributes(key) }
    : { kind: "put", table, item: storableItem(readAttributes(item)) };
}

export const batchWriteItem: Handler = async (input, context) => {
  const violations = new Violations();
  const requests = readRequestItems(input, violations, context.region).flatMap(
    ([tableName, json]) => readWriteRequests(tableName, json, violations),
  );
  const detail = readCapacityDetail(input, violations);
  const measuresCollections = readWantsMetrics(input, violations) || undefined;
  violations.throwIfAny();
  if (requests.length > requestsMax) {
    throw tooManyItems("BatchWriteItem");
  }
  const tableNames = requests.map(({ tableName }) => tableName);
  requireSingleAccount(tableNames);
  const actions = await readActions(context.clock, requests, actionOf);
  return writeMany(context, { kind: "batch", actions, measuresCollections }, tableNames, detail);
};
