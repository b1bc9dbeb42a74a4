// PutItem, UpdateItem and DeleteItem.

import {
  type Action,
  type ActionResult,
  type Item,
  storableItem,
  type StoredItem,
  updatedAttributes,
} from "../../../../state/tables/index.ts";
import { consumedCapacity } from "../../capacity.ts";
import type { Handler, Input } from "../../context.ts";
import { validationError } from "../../errors.ts";
import { readConditionExpressions, readUpdateExpressions } from "../../expressions/index.ts";
import { resolveTableName } from "../../table-names.ts";
import {
  checkValuesInOlderLayer,
  errorsDetected,
  isValidationException,
  type Layer,
  readAttributes,
  readInLayer,
} from "../../validation/index.ts";
import { collectionMetrics } from "./collection-metrics.ts";
import {
  checkUpdateSize,
  readWriteMembers,
  type ReturnValues,
  type WriteKind,
  type WriteMembers,
} from "./write-members.ts";

const envelope = /^\d+ validation errors? detected: /;

function readContents(kind: WriteKind, input: Input, members: WriteMembers, layer: Layer) {
  const { returnValues } = members;
  if (kind !== "update" && returnValues !== "NONE" && returnValues !== "ALL_OLD") {
    throw validationError("ReturnValues can only be ALL_OLD or NONE");
  }
  const attributes = readAttributes(members.attributes, layer);
  if (layer === "older") {
    checkValuesInOlderLayer(input);
  }
  if (kind === "update") {
    const { condition, update } = readUpdateExpressions(input);
    return { members, attributes, condition, update };
  }
  return { members, attributes, condition: readConditionExpressions(input).condition, update: [] };
}

/** Here the current layer puts every error of a value or an expression in an envelope. */
function readRequest(kind: WriteKind, input: Input, region: string, layer: Layer) {
  const members = readWriteMembers(kind, input, region, layer);
  try {
    return readContents(kind, input, members, layer);
  } catch (error) {
    const isBare = isValidationException(error) && !envelope.test(error.message);
    throw isBare && layer === "current" ? errorsDetected([error.message]) : error;
  }
}

function actionOf(kind: WriteKind, request: ReturnType<typeof readRequest>): Action {
  const { members, attributes, condition, update } = request;
  const item = kind === "put" ? storableItem(attributes) : undefined;
  checkUpdateSize(update);
  const table = resolveTableName(members.tableName);
  // What is undefined takes no room in the log.
  const returnsItem = members.returnValues !== "NONE" || undefined;
  const returnsItemOnFailure = members.returnsItemOnFailure || undefined;
  if (item !== undefined) {
    return { kind: "put", table, item, condition, returnsItem, returnsItemOnFailure };
  }
  const onKey = { table, key: attributes, condition, returnsItem, returnsItemOnFailure };
  return kind === "update" ? { kind, ...onKey, update } : { kind: "delete", ...onKey };
}

/** The `Attributes` of a reply; undefined where it has none. */
export function returnedAttributes(
  returnValues: ReturnValues,
  action: Action,
  { before, after }: ActionResult,
): Item | undefined {
  if (returnValues === "NONE") {
    return undefined;
  }
  const stored: StoredItem | undefined = returnValues.endsWith("OLD") ? before : after;
  if (stored === undefined || action.kind !== "update" || returnValues.startsWith("ALL")) {
    return stored?.item;
  }
  const updated = updatedAttributes(action.update, stored.item);
  return Object.keys(updated).length === 0 ? undefined : updated;
}

function handlerOf(kind: WriteKind): Handler {
  const required = ["TableName", kind === "put" ? "Item" : "Key"];
  return (input, { executor, caller, region }) => {
    const request = readInLayer(input, required, (layer) =>
      readRequest(kind, input, region, layer),
    );
    const { tableName, returnValues, detail, wantsMetrics } = request.members;
    const action = actionOf(kind, request);
    const measuresCollections = wantsMetrics || undefined;
    return executor
      .write(caller, { kind: "single", actions: [action], measuresCollections })
      .then((results) => {
        const result = results[0] as ActionResult;
        return {
          Attributes: returnedAttributes(returnValues, action, result),
          ConsumedCapacity: consumedCapacity(detail, tableName, result.cost),
          ItemCollectionMetrics: collectionMetrics(action, result),
        };
      });
  };
}

export const putItem: Handler = handlerOf("put");
export const updateItem: Handler = handlerOf("update");
export const deleteItem: Handler = handlerOf("delete");
