// TransactGetItems.

import { type FoundItem, readCostOf, readTransaction } from "../../../../state/tables/index.ts";
import { consumedCapacities, readCapacityDetail } from "../../capacity.ts";
import type { Handler } from "../../context.ts";
import { readTransactProjection } from "../../expressions/index.ts";
import { closingJson, itemJson, joinJson, spliceJson } from "../../json-splice.ts";
import { requireSingleAccount, resolveTableName } from "../../table-names.ts";
import { keyReader, readStructure, Violations } from "../../validation/index.ts";
import { actionPathOf, readActionTableName, readTransactItems } from "./transact-members.ts";

export const transactGetItems: Handler = (input, { executor, caller, region }) => {
  const violations = new Violations();
  const given = readTransactItems(input).flatMap((element, at) => {
    const path = actionPathOf(at, "Get");
    const members = readStructure(element, "Get");
    violations.required(members, path);
    if (members === undefined) {
      return [];
    }
    const key = violations.required(readStructure(members, "Key"), `${path}.key`);
    return [{ members, key, tableName: readActionTableName(members, path, violations, region) }];
  });
  const detail = readCapacityDetail(input, violations);
  violations.throwIfAny();
  const readKey = keyReader();
  const checked = given.map(({ members, key, tableName }) => ({
    tableName,
    projection: readTransactProjection(members),
    key: readKey(key),
  }));
  requireSingleAccount(checked.map(({ tableName }) => tableName));
  const gets = checked.map((get) => ({ ...get, table: resolveTableName(get.tableName) }));
  const tableNames = gets.map(({ table }) => table);
  return executor.read(caller, tableNames, (data) => {
    const found = readTransaction(data, gets);
    const results = gets.map(({ tableName, projection }, at) => {
      const { table, stored } = found[at] as FoundItem;
      const item = stored && itemJson(stored, projection);
      // Unlike GetItem it shows no item of which the projection leaves nothing.
      const response = item === undefined || item === "{}" ? "{}" : ['{"Item":', item, "}"];
      return { tableName, response, cost: readCostOf(table, stored, "transactional") };
    });
    const rest = { ConsumedCapacity: consumedCapacities(detail, results, "ReadCapacityUnits") };
    const responses = joinJson(results.map(({ response }) => response));
    return spliceJson(['{"Responses":[', ...responses, "]", closingJson(rest)]);
  });
};
