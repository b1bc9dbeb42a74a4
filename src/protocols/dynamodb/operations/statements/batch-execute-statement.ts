// BatchExecuteStatement: reads or writes of single items, each of which succeeds or fails alone.

import { QuorateError } from "../../../../base/index.ts";
import {
  duplicateKeys,
  hasDuplicates,
  locateItem,
  readCostOf,
  readItemAt,
  TableError,
  usableTable,
} from "../../../../state/tables/index.ts";
import {
  type CapacityDetail,
  type Charge,
  consumedCapacities,
  readCapacityDetail,
} from "../../capacity.ts";
import type { Handler, Reply, RequestContext } from "../../context.ts";
import { DynamoDbError, validationError } from "../../errors.ts";
import { closingJson, joinJson, type JsonPart, spliceJson } from "../../json-splice.ts";
import { bindWrite, type BoundWrite, returnedItem } from "../../partiql/actions.ts";
import { compileStatement, type Select, type Write } from "../../partiql/compiler/statements.ts";
import { planItemRead, selectedJson } from "../../partiql/selections.ts";
import { Violations } from "../../validation/index.ts";
import {
  compileEach,
  type GivenStatement,
  readParameters,
  readStatements,
} from "./statement-members.ts";
import { executeBound, readWrittenTables, refuseExists } from "./writes.ts";

/** @limit dynamodb: Statements in a BatchExecuteStatement. It is refused. */
const statementsMax = 25;

type Refusal = DynamoDbError | TableError;

/** One for each statement: how far it has come, or why it has come no further. */
type Outcomes<T> = readonly (T | Refusal)[];

interface Compiled<Statement> {
  readonly given: GivenStatement;
  readonly statement: Statement;
}

interface Answer {
  readonly json: JsonPart | readonly JsonPart[];
  readonly charge?: Charge;
}

function isRefusal(error: unknown): error is Refusal {
  return (
    (error instanceof DynamoDbError || error instanceof TableError) &&
    error.type !== "SerializationException"
  );
}

function orRefusal<T>(step: () => T): T | Refusal {
  try {
    return step();
  } catch (error) {
    if (isRefusal(error)) {
      return error;
    }
    throw error;
  }
}

/** Takes each statement that has not been refused one step further. */
function advance<From, To>(outcomes: Outcomes<From>, step: (from: From) => To): Outcomes<To> {
  return outcomes.map((outcome) => (isRefusal(outcome) ? outcome : orRefusal(() => step(outcome))));
}

function accepted<T>(outcomes: Outcomes<T>): T[] {
  return outcomes.filter((outcome): outcome is T => !isRefusal(outcome));
}

function requireDistinct(outcomes: Outcomes<{ readonly itemKey: Uint8Array }>): void {
  if (hasDuplicates(accepted(outcomes).map(({ itemKey }) => itemKey))) {
    throw duplicateKeys();
  }
}

/** Only a statement that has reached its table names it. */
function failure({ type, message, extra }: Refusal, TableName?: string): Answer {
  const Code = type === "ValidationException" ? "ValidationError" : type.replace(/Exception$/, "");
  return { json: JSON.stringify({ Error: { Code, Message: message, ...extra }, TableName }) };
}

function replyOf(outcomes: Outcomes<Answer>, detail: CapacityDetail): Uint8Array {
  const answers = outcomes.map((outcome) => (isRefusal(outcome) ? failure(outcome) : outcome));
  const charges = answers.flatMap(({ charge }) => charge ?? []);
  const rest = { ConsumedCapacity: consumedCapacities(detail, charges) };
  const responses = joinJson(answers.map(({ json }) => json));
  return spliceJson(['{"Responses":[', ...responses, "]", closingJson(rest)]);
}

function readAll(
  { executor, caller }: RequestContext,
  selects: Outcomes<Compiled<Select>>,
  detail: CapacityDetail,
): Reply | Promise<Reply> {
  const tableNames = accepted(selects).map(({ statement }) => statement.table);
  return executor.read(caller, tableNames, (data) => {
    const reads = advance(selects, ({ given, statement }) => {
      const table = usableTable(data, statement.table);
      const { key, columns } = planItemRead(statement, table, "BatchExecuteStatement");
      return { given, table, columns, itemKey: locateItem(table, key) };
    });
    requireDistinct(reads);
    const answers = advance(reads, ({ given, table, columns, itemKey }): Answer => {
      const stored = readItemAt(data, itemKey);
      const cost = readCostOf(table, stored, given.isConsistent ? "strong" : "eventual");
      const item = stored === undefined ? [] : ['"Item":', selectedJson(stored.json, columns), ","];
      const json = ["{", ...item, `"TableName":${JSON.stringify(table.name)}}`];
      return { json, charge: { tableName: table.name, cost } };
    });
    return replyOf(answers, detail);
  });
}

async function writeOne(context: RequestContext, bound: BoundWrite): Promise<Answer> {
  const tableName = bound.write.table;
  try {
    const result = await executeBound(context, bound);
    const json = JSON.stringify({ Item: returnedItem(bound, result), TableName: tableName });
    return { json, charge: { tableName, cost: result.cost } };
  } catch (error) {
    if (isRefusal(error)) {
      return failure(error, tableName);
    }
    throw error;
  }
}

/** The member's own refusals, by the few codes that a statement's error can have. */
function refusalOfMember({ code, message }: QuorateError): Refusal {
  if (code === "permissionDenied") {
    return new DynamoDbError("AccessDenied", message);
  }
  const isLimit = code === "noSpace" || code === "tooManyRequests";
  return new DynamoDbError(isLimit ? "RequestLimitExceeded" : "InternalServerError", message);
}

async function writeAll(
  context: RequestContext,
  writes: Outcomes<Compiled<Write>>,
  detail: CapacityDetail,
): Promise<Reply> {
  const statements = accepted(writes).map(({ statement }) => statement);
  const tableNamed = await readWrittenTables(context, statements);
  const located = advance(writes, ({ given, statement }) => {
    const table = tableNamed(statement.table);
    const bound = bindWrite(statement, table, given.returnsItemOnFailure);
    return { bound, itemKey: locateItem(table, bound.key) };
  });
  requireDistinct(located);
  // They are proposed in one tick, so they share an entry of the log.
  const settled = await Promise.allSettled(
    located.map(async (each) => (isRefusal(each) ? each : writeOne(context, each.bound))),
  );
  // SDKs send a request that has failed again, so it may fail only if none of it is known done.
  const isAnyDone = settled.some((each) => each.status === "fulfilled" && "charge" in each.value);
  const outcomes = settled.map((each) => {
    if (each.status === "fulfilled") {
      return each.value;
    }
    if (isAnyDone && each.reason instanceof QuorateError) {
      return refusalOfMember(each.reason);
    }
    throw each.reason;
  });
  return replyOf(outcomes, detail);
}

export const batchExecuteStatement: Handler = async (input, context) => {
  const violations = new Violations();
  const statements = readStatements(input, "Statements", statementsMax, violations);
  const detail = readCapacityDetail(input, violations);
  violations.throwIfAny();
  const compiled = await compileEach(context.clock, statements, (given) =>
    orRefusal(() => {
      const statement = compileStatement(given.text, readParameters(given));
      refuseExists(statement);
      return { given, statement };
    }),
  );
  const areReads = accepted(compiled).map(({ statement }) => statement.kind === "select");
  if (!areReads.includes(false)) {
    return readAll(context, compiled as Outcomes<Compiled<Select>>, detail);
  }
  if (areReads.includes(true)) {
    throw validationError("Read and write requests together in the same batch is not supported.");
  }
  return writeAll(context, compiled as Outcomes<Compiled<Write>>, detail);
};
