// ExecuteStatement: a page of a SELECT, or one write.

import type { ReadSteps } from "../../../../state/records/contract.ts";
import type { TableSchema } from "../../../../state/tables/index.ts";
import { type CapacityDetail, consumedCapacity, readCapacityDetail } from "../../capacity.ts";
import type { Handler, Reply, RequestContext } from "../../context.ts";
import { closingJson, joinJson, spliceJson } from "../../json-splice.ts";
import { bindWrite, returnedItem } from "../../partiql/actions.ts";
import { compileStatement, type Write } from "../../partiql/compiler/statements.ts";
import { tokenMismatch } from "../../partiql/next-token.ts";
import { type SelectRequest, selectSteps } from "../../partiql/select-page.ts";
import { readInteger, readString, Violations } from "../../validation/index.ts";
import { answerInSteps, pageCapacity } from "../queries/pages.ts";
import { readParameters, readStatement } from "./statement-members.ts";
import { executeBound, readWrittenTables, refuseExists } from "./writes.ts";

/**
 * How many steps of a page are taken without a pause. Each key takes one, and a SELECT of a few
 * should not wait; but with the filter of a long statement a single step is long.
 */
function shortStepsOf(text: string): number {
  return text.length <= 512 ? 8 : 1;
}

function* replySteps(
  request: SelectRequest,
  detail: CapacityDetail,
  table: TableSchema,
): ReadSteps<Uint8Array> {
  const { source, items, cost, nextToken, lastEvaluatedKey } = yield* selectSteps(request, table);
  const billing = { tableName: table.name, detail, isConsistent: request.isConsistent };
  const closing = closingJson({
    NextToken: nextToken,
    LastEvaluatedKey: lastEvaluatedKey,
    ConsumedCapacity: pageCapacity(billing, source, cost),
  });
  return spliceJson(['{"Items":[', ...joinJson(items), "]", closing]);
}

async function executeWrite(
  context: RequestContext,
  write: Write,
  returnsItemOnFailure: boolean,
  detail: CapacityDetail,
): Promise<Reply> {
  const tableNamed = await readWrittenTables(context, [write]);
  const bound = bindWrite(write, tableNamed(write.table), returnsItemOnFailure);
  const result = await executeBound(context, bound);
  const item = returnedItem(bound, result);
  return {
    Items: item === undefined ? [] : [item],
    ConsumedCapacity: consumedCapacity(detail, write.table, result.cost),
  };
}

export const executeStatement: Handler = (input, context) => {
  const violations = new Violations();
  const given = readStatement(input, violations);
  const limit = readInteger(input, "Limit");
  violations.range(limit, "limit", 1);
  const nextToken = readString(input, "NextToken");
  violations.length(nextToken, "nextToken", 1);
  const detail = readCapacityDetail(input, violations);
  violations.throwIfAny();
  const statement = compileStatement(given.text, readParameters(given));
  if (statement.kind === "select") {
    const request = { select: statement, isConsistent: given.isConsistent, limit, nextToken };
    return answerInSteps(context, statement.table, shortStepsOf(given.text), (table) =>
      replySteps(request, detail, table),
    );
  }
  refuseExists(statement);
  if (nextToken !== undefined) {
    throw tokenMismatch();
  }
  return executeWrite(context, statement, given.returnsItemOnFailure, detail);
};
