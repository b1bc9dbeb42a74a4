// Query and Scan: checks their members in AWS's order, and plans them on the table's schema.

import {
  checkFilterKeys,
  findSource,
  type Item,
  planQuery,
  planRead,
  planScan,
  type ScanRequest,
  type Select,
} from "../../../../state/tables/index.ts";
import { readCapacityDetail } from "../../capacity.ts";
import type { Handler, Input } from "../../context.ts";
import { validationError } from "../../errors.ts";
import {
  checkConditionalOperator,
  readQueryExpressions,
  readScanExpressions,
} from "../../expressions/index.ts";
import { isValidName, namePattern } from "../../table-names.ts";
import {
  errorsDetected,
  isAbsent,
  readAttributes,
  readBoolean,
  readInteger,
  readString,
  readStructure,
  readTableName,
  Violations,
} from "../../validation/index.ts";
import { answerPage, type Billing } from "./pages.ts";

/** @limit dynamodb: `TotalSegments` of a Scan. The request is refused. */
const segmentsMax = 1_000_000;

/** In the order in which AWS lists them. */
const selects: readonly Select[] = [
  "SPECIFIC_ATTRIBUTES",
  "COUNT",
  "ALL_ATTRIBUTES",
  "ALL_PROJECTED_ATTRIBUTES",
];

const wholeName = new RegExp(`^${namePattern}$`);

/** Those that both operations have, but for expressions. */
interface PageMembers extends Billing {
  readonly indexName: string | undefined;
  readonly select: Select | undefined;
  readonly limit: number | undefined;
  readonly exclusiveStartKey: Item | undefined;
}

export function checkIndexName(violations: Violations, name: string | undefined): void {
  if (name !== undefined && !isValidName(name)) {
    violations.length(name, "IndexName", 3, 255);
    violations.pattern(name, "IndexName", wholeName);
  }
}

/** Reports the first of `violations` and its own. */
function readPageMembers(input: Input, tableName: string, violations: Violations): PageMembers {
  checkConditionalOperator(input);
  const detail = readCapacityDetail(input, violations);
  const select = violations.oneOf(readString(input, "Select"), "select", selects);
  const indexName = readString(input, "IndexName");
  checkIndexName(violations, indexName);
  const limit = readInteger(input, "Limit");
  violations.range(limit, "Limit", 1);
  const isConsistent = readBoolean(input, "ConsistentRead") === true;
  const startKey = readStructure(input, "ExclusiveStartKey");
  violations.throwFirst();
  const exclusiveStartKey = startKey && readAttributes(startKey);
  return { tableName, detail, isConsistent, indexName, select, limit, exclusiveStartKey };
}

function selectProblemOf(input: Input, { select, indexName }: PageMembers): string | undefined {
  if (select === undefined) {
    return undefined;
  }
  const member = ["ProjectionExpression", "AttributesToGet"].find((name) => !isAbsent(input[name]));
  if (select === "SPECIFIC_ATTRIBUTES") {
    return member === undefined
      ? `Must specify the AttributesToGet or ProjectionExpression when choosing to get ${select}`
      : undefined;
  }
  if (member !== undefined) {
    const chosen = select === "COUNT" ? "only the Count" : select;
    return `Cannot specify the ${member} when choosing to get ${chosen}`;
  }
  return select === "ALL_PROJECTED_ATTRIBUTES" && indexName === undefined
    ? `${select} can be used only when Querying using an IndexName`
    : undefined;
}

function checkSelect(input: Input, members: PageMembers): void {
  const problem = selectProblemOf(input, members);
  if (problem !== undefined) {
    throw errorsDetected([problem]);
  }
}

export const queryItems: Handler = (input, context) => {
  const members = readPageMembers(input, readTableName(input, context.region), new Violations());
  const isReverse = readBoolean(input, "ScanIndexForward") === false;
  const { keyConditions, filter, projection } = readQueryExpressions(input);
  checkSelect(input, members);
  const { indexName, select, isConsistent, limit, exclusiveStartKey, detail } = members;
  return answerPage(context, members, (table) => {
    const source = findSource(table, indexName, "Query");
    const selection = { select, projection, filter, isConsistent };
    const { fetchesItems, isCountOnly } = planRead(source, selection, "Query");
    const plan = planQuery(source, {
      keyConditions,
      isReverse,
      filter,
      projection,
      fetchesItems,
      isCountOnly,
      limit,
      exclusiveStartKey,
      ignoresCost: detail === "NONE",
    });
    if (filter !== undefined) {
      const isLegacy = isAbsent(input["FilterExpression"]);
      checkFilterKeys(source, filter, isLegacy ? "QueryFilter" : "Filter Expression");
    }
    return plan;
  });
};

function segmentOf(number: number | undefined, total: number | undefined): ScanRequest["segment"] {
  if (number === undefined && total === undefined) {
    return undefined;
  }
  if (total === undefined) {
    throw validationError(
      "The TotalSegments parameter is required but was not present in the request when Segment " +
        "parameter is present",
    );
  }
  if (number === undefined) {
    throw validationError(
      "The Segment parameter is required but was not present in the request when parameter " +
        "TotalSegments is present",
    );
  }
  if (number >= total) {
    throw validationError(
      "The Segment parameter is zero-based and must be less than parameter TotalSegments",
    );
  }
  return { number, total };
}

export const scanItems: Handler = (input, context) => {
  const tableName = readTableName(input, context.region);
  const violations = new Violations();
  const [number, total] = [readInteger(input, "Segment"), readInteger(input, "TotalSegments")];
  violations.range(total, "TotalSegments", 1, segmentsMax);
  violations.range(number, "Segment", 0, segmentsMax - 1);
  const members = readPageMembers(input, tableName, violations);
  const segment = segmentOf(number, total);
  const { filter, projection } = readScanExpressions(input);
  checkSelect(input, members);
  const { indexName, select, isConsistent, limit, exclusiveStartKey, detail } = members;
  return answerPage(context, members, (table) => {
    const source = findSource(table, indexName, "Scan");
    return planScan(source, {
      ...planRead(source, { select, projection, filter, isConsistent }, "Scan"),
      segment,
      filter,
      projection,
      limit,
      exclusiveStartKey,
      ignoresCost: detail === "NONE",
    });
  });
};
