// ExecuteTransaction: reads of single items at one moment, or writes that take effect together.

import {
  type CancellationReason,
  checkTransactionSize,
  type FoundItem,
  readCostOf,
  readTransaction,
  sizeOfValue,
  sumOf,
  TableError,
  transactionCanceled,
  usableTable,
} from "../../../../state/tables/index.ts";
import { type CapacityDetail, consumedCapacities, readCapacityDetail } from "../../capacity.ts";
import type { Handler, Reply, RequestContext } from "../../context.ts";
import { validationError } from "../../errors.ts";
import { closingJson, joinJson, spliceJson } from "../../json-splice.ts";
import { bindWrite, duplicateItemText } from "../../partiql/actions.ts";
import {
  compileStatement,
  type Select,
  type Statement,
  type Write,
} from "../../partiql/compiler/statements.ts";
import { planItemRead, selectedJson } from "../../partiql/selections.ts";
import { requestDigest } from "../../request-digest.ts";
import { isValidationException, Violations } from "../../validation/index.ts";
import { actionsMax } from "../items/transact-members.ts";
import { readClientRequestToken } from "../items/transact-write-items.ts";
import { writeMany } from "../items/write-many.ts";
import {
  compileEach,
  type GivenStatement,
  readParameters,
  readStatements,
} from "./statement-members.ts";
import { readWrittenTables } from "./writes.ts";

interface Request {
  readonly given: readonly GivenStatement[];
  readonly detail: CapacityDetail;
  readonly token: string | undefined;
}

/** A statement that `step` finds invalid refuses the request, which then tells its index. */
function inStatement<T>(at: number, step: () => T): T {
  try {
    return step();
  } catch (error) {
    throw isValidationException(error)
      ? validationError(`Validation failed in TransactStatements[${at}]: ${error.message}`)
      : error;
  }
}

function checkForTransaction(statement: Statement): Statement {
  if (statement.kind === "select" && statement.index !== undefined) {
    throw validationError("Reads on indices are not supported within transactions.");
  }
  if (statement.kind !== "select" && statement.returning !== undefined) {
    throw validationError("RETURNING clause is not supported in ExecuteTransaction.");
  }
  return statement;
}

function readAll(
  { executor, caller }: RequestContext,
  selects: readonly Select[],
  detail: CapacityDetail,
): Reply | Promise<Reply> {
  const tableNames = selects.map(({ table }) => table);
  return executor.read(caller, tableNames, (data) => {
    const gets = selects.map((select, at) => ({
      table: select.table,
      ...inStatement(at, () =>
        planItemRead(select, usableTable(data, select.table), "ExecuteTransaction"),
      ),
    }));
    const found = readTransaction(data, gets);
    const results = gets.map(({ columns }, at) => {
      const { table, stored } = found[at] as FoundItem;
      const response = stored ? ['{"Item":', selectedJson(stored.json, columns), "}"] : "{}";
      return { tableName: table.name, response, cost: readCostOf(table, stored, "transactional") };
    });
    const rest = { ConsumedCapacity: consumedCapacities(detail, results, "ReadCapacityUnits") };
    const responses = joinJson(results.map(({ response }) => response));
    return spliceJson(['{"Responses":[', ...responses, "]", closingJson(rest)]);
  });
}

/** The only condition of an INSERT is that its item is new. */
function withDuplicateItems(error: unknown, writes: readonly Write[]): unknown {
  const reasons = error instanceof TableError ? error.extra?.["CancellationReasons"] : undefined;
  if (reasons === undefined) {
    return error;
  }
  return transactionCanceled(
    (reasons as readonly CancellationReason[]).map((reason, at) =>
      reason.Code === "ConditionalCheckFailed" && writes[at]?.kind === "insert"
        ? { ...reason, Code: "DuplicateItem", Message: duplicateItemText }
        : reason,
    ),
  );
}

async function writeAll(
  context: RequestContext,
  writes: readonly Write[],
  { given, detail, token: text }: Request,
): Promise<Reply> {
  const tableNamed = await readWrittenTables(context, writes);
  const onFailure = given.map(({ returnsItemOnFailure }) => returnsItemOnFailure);
  const actions = writes.map((write, at) =>
    inStatement(at, () => bindWrite(write, tableNamed(write.table), onFailure[at] === true).action),
  );
  // Of the compiled statements, in which spacing, case and the spelling of numbers are gone.
  const token =
    text === undefined ? undefined : { text, digest: requestDigest({ writes, onFailure, detail }) };
  const tableNames = writes.map(({ table }) => table);
  try {
    const write = { kind: "transaction", actions, token } as const;
    return { Responses: [], ...(await writeMany(context, write, tableNames, detail)) };
  } catch (error) {
    throw withDuplicateItems(error, writes);
  }
}

export const executeTransaction: Handler = async (input, context) => {
  const token = readClientRequestToken(input);
  const violations = new Violations();
  const given = readStatements(input, "TransactStatements", actionsMax, violations);
  const detail = readCapacityDetail(input, violations);
  violations.throwIfAny();
  let sizeBytes = 0;
  const statements = await compileEach(context.clock, given, (each, at) => {
    const parameters = readParameters(each);
    // The text of all statements together is small beside the limit.
    sizeBytes += sumOf(parameters, sizeOfValue);
    checkTransactionSize(sizeBytes);
    return inStatement(at, () => checkForTransaction(compileStatement(each.text, parameters)));
  });
  if (statements.every((statement) => statement.kind === "select")) {
    return readAll(context, statements, detail);
  }
  if (!statements.every((statement) => statement.kind !== "select")) {
    throw validationError(
      "ExecuteTransaction API does not support both read and write operations in the same request.",
    );
  }
  return writeAll(context, statements, { given, detail, token });
};
