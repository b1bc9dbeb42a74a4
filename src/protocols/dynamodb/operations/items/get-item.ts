// GetItem.

import { readCostOf, readItem } from "../../../../state/tables/index.ts";
import { consumedCapacity, readCapacityDetail } from "../../capacity.ts";
import type { Handler } from "../../context.ts";
import { readProjection } from "../../expressions/index.ts";
import { closingJson, itemJson, spliceJson } from "../../json-splice.ts";
import { resolveTableName } from "../../table-names.ts";
import {
  readAttributes,
  readBoolean,
  readStructure,
  readTableName,
  Violations,
} from "../../validation/index.ts";

const opening = Buffer.from('{"Item":');
const closing = Buffer.from("}");

export const getItem: Handler = (input, { executor, caller, region }) => {
  const tableName = readTableName(input, region);
  const violations = new Violations();
  const detail = readCapacityDetail(input, violations);
  const givenKey = violations.required(readStructure(input, "Key"), "key");
  // It changes only the price: every read is linearizable.
  const consistency = readBoolean(input, "ConsistentRead") === true ? "strong" : "eventual";
  violations.throwIfAny();
  const key = readAttributes(givenKey);
  const projection = readProjection(input);
  return executor.readTable(
    caller,
    resolveTableName(tableName),
    (data, table) => {
      const stored = readItem(data, table, key);
      const rest = detail !== "NONE" && {
        ConsumedCapacity: consumedCapacity(
          detail,
          tableName,
          readCostOf(table, stored, consistency),
        ),
      };
      if (stored === undefined) {
        return rest || {};
      }
      return spliceJson([
        opening,
        itemJson(stored, projection),
        rest ? closingJson(rest) : closing,
      ]);
    },
    true,
  );
};
