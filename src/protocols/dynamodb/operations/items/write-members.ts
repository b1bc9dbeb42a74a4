// The members that PutItem, UpdateItem and DeleteItem share, checked in AWS's order.

import {
  itemBytesMax,
  sizeOfUpdate,
  type Update,
  updateTooLarge,
} from "../../../../state/tables/index.ts";
import { type CapacityDetail, readCapacityDetail } from "../../capacity.ts";
import {
  checkTableName,
  type Layer,
  readString,
  readStructure,
  readTableName,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { readWantsMetrics } from "./collection-metrics.ts";

const returnValues = ["ALL_NEW", "UPDATED_OLD", "ALL_OLD", "NONE", "UPDATED_NEW"] as const;
export type ReturnValues = (typeof returnValues)[number];

export type WriteKind = "put" | "update" | "delete";

export interface WriteMembers {
  /** As it was given. */
  tableName: string;
  /** `Item` or `Key`, unchecked. */
  attributes: Structure;
  returnValues: ReturnValues;
  returnsItemOnFailure: boolean;
  detail: CapacityDetail;
  wantsMetrics: boolean;
}

/** The order in which violations are listed. */
const orders = {
  put: ["returnValues", "operator", "item", "onFailure", "capacity", "metrics", "table"],
  update: ["capacity", "table", "returnValues", "operator", "onFailure", "metrics", "key"],
  delete: ["returnValues", "operator", "onFailure", "capacity", "metrics", "key", "table"],
} as const;

/** `path` is that of the request or action within the request, with a final dot. */
export function readReturnsItemOnFailure(
  input: Structure,
  violations: Violations,
  path = "",
): boolean {
  const value = readString(input, "ReturnValuesOnConditionCheckFailure");
  const member = `${path}returnValuesOnConditionCheckFailure`;
  return violations.oneOf(value, member, ["ALL_OLD", "NONE"]) === "ALL_OLD";
}

/** What SET and ADD are given has a limit of its own, whatever comes of the item. */
export function checkUpdateSize(update: Update): void {
  if (sizeOfUpdate(update) > itemBytesMax) {
    throw updateTooLarge();
  }
}

export function readWriteMembers(
  kind: WriteKind,
  input: Structure,
  region: string,
  layer: Layer,
): WriteMembers {
  const isOlder = layer === "older";
  const violations = new Violations();
  const members: WriteMembers = {
    tableName: isOlder ? "" : readTableName(input, region, kind === "update"),
    attributes: input,
    returnValues: "NONE",
    returnsItemOnFailure: false,
    detail: "NONE",
    wantsMetrics: false,
  };
  for (const member of orders[kind]) {
    if (member === "returnValues") {
      const value = readString(input, "ReturnValues");
      members.returnValues = violations.oneOf(value, member, returnValues) ?? "NONE";
    } else if (member === "item" || member === "key") {
      const value = readStructure(input, member === "item" ? "Item" : "Key");
      members.attributes = violations.required(value, member);
    } else if (member === "onFailure") {
      members.returnsItemOnFailure = readReturnsItemOnFailure(input, violations);
    } else if (member === "capacity") {
      members.detail = readCapacityDetail(input, violations);
    } else if (member === "metrics") {
      members.wantsMetrics = readWantsMetrics(input, violations);
    } else if (member === "operator" && isOlder) {
      const value = readString(input, "ConditionalOperator");
      violations.oneOf(value, "conditionalOperator", ["OR", "AND"]);
    } else if (member === "table" && isOlder) {
      members.tableName = violations.required(readString(input, "TableName"), "tableName");
      violations.length(members.tableName, "tableName", 1);
    }
  }
  if (isOlder) {
    violations.throwIfAny();
    checkTableName(violations, members.tableName, "tableName", region);
  } else if (kind === "update") {
    violations.throwFirst();
  }
  violations.throwIfAny();
  return members;
}
