// TransactWriteItems. What the request alone shows refuses it here, action by action; what needs a
// schema or a stored item cancels it where it is applied.

import {
  type Action,
  checkTransactionSize,
  sizeOfItem,
  storableItem,
} from "../../../../state/tables/index.ts";
import { readCapacityDetail } from "../../capacity.ts";
import type { Handler } from "../../context.ts";
import { validationError } from "../../errors.ts";
import { readTransactExpressions } from "../../expressions/index.ts";
import { requestDigest } from "../../request-digest.ts";
import { requireSingleAccount, resolveTableName } from "../../table-names.ts";
import {
  checkValuesInOlderLayer,
  type Layer,
  readAttributes,
  readInLayer,
  readString,
  readStructure,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { readWantsMetrics } from "./collection-metrics.ts";
import { actionPathOf, readActionTableName, readTransactItems } from "./transact-members.ts";
import { readActions, writeMany } from "./write-many.ts";
import { checkUpdateSize, readReturnsItemOnFailure } from "./write-members.ts";

const actionNames = ["ConditionCheck", "Put", "Delete", "Update"] as const;

interface GivenAction {
  readonly name: (typeof actionNames)[number];
  readonly members: Structure;
  readonly tableName: string;
  /** `Item` or `Key`. */
  readonly attributes: Structure;
  readonly returnsItemOnFailure: boolean;
}

export function readClientRequestToken(input: Structure): string | undefined {
  const violations = new Violations();
  const token = readString(input, "ClientRequestToken");
  violations.length(token, "ClientRequestToken", 1, 36);
  violations.throwIfAny();
  return token;
}

/** An element of `TransactItems` is to have exactly one. */
function readGivenActions(
  element: Structure,
  at: number,
  violations: Violations,
  region: string,
): GivenAction[] {
  return actionNames.flatMap((name) => {
    const members = readStructure(element, name);
    if (members === undefined) {
      return [];
    }
    const path = actionPathOf(at, name);
    const attributes =
      name === "Put"
        ? violations.required(readStructure(members, "Item"), `${path}.item`)
        : violations.required(readStructure(members, "Key"), `${path}.key`);
    if (name === "Update") {
      violations.required(readString(members, "UpdateExpression"), `${path}.updateExpression`);
    } else if (name === "ConditionCheck") {
      violations.required(
        readString(members, "ConditionExpression"),
        `${path}.conditionExpression`,
      );
    }
    const tableName = readActionTableName(members, path, violations, region);
    const returnsItemOnFailure = readReturnsItemOnFailure(members, violations, `${path}.`);
    return [{ name, members, tableName, attributes, returnsItemOnFailure }];
  });
}

function onlyActionOf([action, other]: readonly GivenAction[]): GivenAction {
  if (action === undefined) {
    throw validationError(
      "Invalid Request: TransactWriteRequest should contain Delete or Put or Update request",
    );
  }
  if (other !== undefined) {
    throw validationError("TransactItems can only contain one of Check, Put, Update or Delete");
  }
  return action;
}

/** Its table is still named as it was given. */
function readAction(given: GivenAction, layer: Layer): { action: Action; sizeBytes: number } {
  const { name, members, attributes } = given;
  const item = name === "Put" ? storableItem(readAttributes(attributes, layer)) : undefined;
  if (layer === "older") {
    checkValuesInOlderLayer(members);
  }
  const { condition, update, substitutedBytes } = readTransactExpressions(members, name);
  checkUpdateSize(update);
  const returnsItemOnFailure = given.returnsItemOnFailure || undefined;
  const common = { table: given.tableName, condition, returnsItemOnFailure };
  if (item !== undefined) {
    const sizeBytes = item.sizeBytes + substitutedBytes;
    return { action: { kind: "put", ...common, item }, sizeBytes };
  }
  const key = readAttributes(attributes, layer);
  const action: Action =
    name === "Update"
      ? { kind: "update", ...common, key, update }
      : { kind: name === "Delete" ? "delete" : "check", ...common, key };
  return { action, sizeBytes: sizeOfItem(key) + substitutedBytes };
}

export const transactWriteItems: Handler = async (input, context) => {
  const text = readClientRequestToken(input);
  const violations = new Violations();
  const elements = readTransactItems(input).map((element, at) =>
    readGivenActions(element, at, violations, context.region),
  );
  const detail = readCapacityDetail(input, violations);
  const measuresCollections = readWantsMetrics(input, violations) || undefined;
  violations.throwIfAny();
  let totalBytes = 0;
  const given = await readActions(context.clock, elements, (element) => {
    const only = onlyActionOf(element);
    const { action, sizeBytes } = readInLayer(input, [], (layer) => readAction(only, layer));
    totalBytes += sizeBytes;
    checkTransactionSize(totalBytes);
    return action;
  });
  const tableNames = given.map(({ table }) => table);
  requireSingleAccount(tableNames);
  const actions = given.map((action) => ({ ...action, table: resolveTableName(action.table) }));
  const token =
    text === undefined
      ? undefined
      : { text, digest: requestDigest({ actions, detail, measuresCollections }) };
  const write = { kind: "transaction", actions, token, measuresCollections } as const;
  return writeMany(context, write, tableNames, detail);
};
