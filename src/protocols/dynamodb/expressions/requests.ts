// For each operation, one function that reads all its expressions and legacy parameters.

import type { Condition, KeyCondition, Projection, Update } from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import type { Structure } from "../validation/index.ts";
import { ExpressionReader, has, type Members, mixedParameters } from "./expression-reader.ts";
import { keyConditionsOf } from "./key-conditions.ts";
import { readAttributesToGet, readAttributeUpdates } from "./legacy-attributes.ts";
import { readLegacyCondition, readLegacyKeyConditions } from "./legacy-conditions.ts";

export interface ConditionExpressions {
  readonly condition: Condition | undefined;
}

export interface UpdateExpressions extends ConditionExpressions {
  /** Empty if the request has none. */
  readonly update: Update;
}

export interface TransactExpressions extends UpdateExpressions {
  /** Of the names and values in the trees, which count for the size of the transaction. */
  readonly substitutedBytes: number;
}

export interface ScanExpressions {
  readonly filter: Condition | undefined;
  readonly projection: Projection | undefined;
}

export interface QueryExpressions extends ScanExpressions {
  /** One for each attribute. Whether they fit the key schema is not checked. */
  readonly keyConditions: readonly KeyCondition[];
}

export interface SearchExpressions extends ConditionExpressions {
  readonly projection: Projection | undefined;
}

function readWith<T>(input: Structure, members: Members, read: (reader: ExpressionReader) => T): T {
  const reader = new ExpressionReader(input, members);
  const trees = read(reader);
  reader.placeholders.checkAllUsed();
  return trees;
}

function conditionOf(reader: ExpressionReader, input: Structure): Condition | undefined {
  return reader.condition("ConditionExpression") ?? readLegacyCondition(input, "Expected");
}

function projectionOf(reader: ExpressionReader, input: Structure): Projection | undefined {
  return reader.projection() ?? readAttributesToGet(input);
}

const conditionMembers: Members = {
  expressions: ["ConditionExpression"],
  legacy: ["Expected", "ConditionalOperator"],
};

/** Of PutItem and DeleteItem. */
export function readConditionExpressions(input: Structure): ConditionExpressions {
  return readWith(input, conditionMembers, (reader) => ({ condition: conditionOf(reader, input) }));
}

const updateMembers: Members = {
  expressions: ["UpdateExpression", "ConditionExpression"],
  legacy: ["AttributeUpdates", "Expected", "ConditionalOperator"],
};

export function readUpdateExpressions(input: Structure): UpdateExpressions {
  return readWith(input, updateMembers, (reader) => ({
    update: reader.update() ?? readAttributeUpdates(input),
    condition: conditionOf(reader, input),
  }));
}

/** Of one action of TransactWriteItems, which has no legacy parameters. */
export function readTransactExpressions(
  action: Structure,
  kind: "Put" | "Delete" | "ConditionCheck" | "Update",
): TransactExpressions {
  const { expressions } = kind === "Update" ? updateMembers : conditionMembers;
  return readWith(action, { expressions, legacy: [] }, (reader) => ({
    update: (kind === "Update" ? reader.update() : undefined) ?? [],
    condition: reader.transactCondition(),
    substitutedBytes: reader.placeholders.substitutedBytes,
  }));
}

const projectionMembers: Members = {
  expressions: ["ProjectionExpression"],
  legacy: ["AttributesToGet"],
};

/** Of GetItem, or of one table of BatchGetItem. */
export function readProjection(input: Structure): Projection | undefined {
  return readWith(input, projectionMembers, (reader) => projectionOf(reader, input));
}

/** The tables of one BatchGetItem may not differ in the form of their projections either. */
export function checkProjectionForms(tables: readonly Structure[]): void {
  const { expressions, legacy } = projectionMembers;
  const isUsed = (member: string): boolean => tables.some((table) => has(table, member));
  if (expressions.some(isUsed) && legacy.some(isUsed)) {
    throw mixedParameters(legacy, expressions);
  }
}

/** Of one Get of TransactGetItems. */
export function readTransactProjection(get: Structure): Projection | undefined {
  return readWith(get, { ...projectionMembers, legacy: [] }, (reader) => reader.projection());
}

const queryMembers: Members = {
  expressions: ["ProjectionExpression", "FilterExpression", "KeyConditionExpression"],
  legacy: ["AttributesToGet", "QueryFilter", "ConditionalOperator", "KeyConditions"],
};

/** KeyConditions is the one legacy parameter that goes with expressions, but for its successor. */
const legacyQueryMembers: Members = {
  ...queryMembers,
  legacy: queryMembers.legacy.filter((member) => member !== "KeyConditions"),
};

export function readQueryExpressions(input: Structure): QueryExpressions {
  const isLegacy = !has(input, "KeyConditionExpression");
  const members = isLegacy ? legacyQueryMembers : queryMembers;
  const { keyCondition, filter, projection } = readWith(input, members, (reader) => {
    if (isLegacy && !has(input, "KeyConditions")) {
      throw validationError(
        "Either the KeyConditions or KeyConditionExpression parameter must be specified in the " +
          "request.",
      );
    }
    return {
      keyCondition: reader.condition("KeyConditionExpression"),
      filter: reader.condition("FilterExpression") ?? readLegacyCondition(input, "QueryFilter"),
      projection: projectionOf(reader, input),
    };
  });
  const keyConditions = keyCondition
    ? keyConditionsOf(keyCondition)
    : readLegacyKeyConditions(input);
  return { keyConditions, filter, projection };
}

const scanMembers: Members = {
  expressions: ["ProjectionExpression", "FilterExpression"],
  legacy: ["AttributesToGet", "ScanFilter", "ConditionalOperator"],
};

export function readScanExpressions(input: Structure): ScanExpressions {
  return readWith(input, scanMembers, (reader) => ({
    filter: reader.condition("FilterExpression") ?? readLegacyCondition(input, "ScanFilter"),
    projection: projectionOf(reader, input),
  }));
}

const searchMembers: Members = {
  expressions: ["ProjectionExpression", "SearchConditionExpression"],
  legacy: [],
};

/** Of SearchVectors. Whether the condition fits the index's search schema is not checked. */
export function readSearchExpressions(input: Structure): SearchExpressions {
  return readWith(input, searchMembers, (reader) => ({
    condition: reader.searchCondition(),
    projection: reader.projection(),
  }));
}
