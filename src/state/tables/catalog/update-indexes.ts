// Adds a global or vector index to a table, or drops one.

import { scheduleBuild } from "../maintenance/build-index.ts";
import { scheduleDrop } from "../maintenance/drop-records.ts";
import { cancelJob } from "../maintenance/job-queue.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { invalidParameter, TableError, validationError } from "../table-error.ts";
import { nextId } from "./catalog.ts";
import {
  allIndexesOf,
  definedAttributesOf,
  type Index,
  type IndexDefinition,
  type KeyAttribute,
  type TableSchema,
} from "./schema.ts";
import { stillInUse } from "./transitions.ts";

export function oneIndexAtATime(): TableError {
  return new TableError(
    "LimitExceededException",
    "Subscriber limit exceeded: Only 1 online index can be created or deleted simultaneously " +
      "per table",
  );
}

/** Throws TableError unless the table has it. */
export function existingIndex(table: TableSchema, kind: Index["kind"], name: string): Index {
  const index = allIndexesOf(table).find((it) => it.name === name && it.kind === kind);
  if (index === undefined) {
    const message = `Requested resource not found: Index ${name} for table ${table.name}`;
    throw new TableError("ResourceNotFoundException", message);
  }
  return index;
}

function refuseWhileBuilding(table: TableSchema): void {
  if (allIndexesOf(table).some(({ state }) => state !== "active")) {
    throw oneIndexAtATime();
  }
}

/** An attribute that the table defines already keeps its type, whatever the request says. */
function withStoredTypes(table: TableSchema, index: IndexDefinition): IndexDefinition {
  const stored = new Map(definedAttributesOf(table).map(({ name, type }) => [name, type]));
  const retype = <T extends KeyAttribute>(attributes: readonly T[]): T[] =>
    attributes.map((it) => ({ ...it, type: stored.get(it.name) ?? it.type }));
  return index.kind === "vector"
    ? { ...index, searchSchema: retype(index.searchSchema) }
    : { ...index, partitionKey: retype(index.partitionKey), sortKey: retype(index.sortKey) };
}

function checkThroughput(table: TableSchema, index: IndexDefinition): void {
  const isProvisioned = table.settings.capacity.provisioned !== undefined;
  if (index.kind === "vector" || isProvisioned === (index.capacity.provisioned !== undefined)) {
    return;
  }
  throw invalidParameter(
    isProvisioned
      ? `Both ReadCapacityUnits and WriteCapacityUnits must be specified for index: ${index.name}`
      : "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified for index: " +
          `${index.name} when BillingMode is PAY_PER_REQUEST`,
  );
}

export function addIndex(
  transaction: TableTransaction,
  table: TableSchema,
  definition: IndexDefinition,
  now: Now,
): TableSchema {
  const { name } = definition;
  const namesake = allIndexesOf(table).find((it) => it.name === name);
  if (namesake !== undefined) {
    throw namesake.state === "active"
      ? validationError("Attempting to create an index which already exists")
      : stillInUse(`Index is being created.  Table: ${table.name} Index: ${name}`);
  }
  checkThroughput(table, definition);
  refuseWhileBuilding(table);
  const id = nextId(transaction);
  const index: Index = { ...withStoredTypes(table, definition), id, state: "allocating" };
  scheduleBuild(transaction, table, index, now);
  return index.kind === "vector"
    ? { ...table, vectorIndexes: [...table.vectorIndexes, index] }
    : { ...table, indexes: [...table.indexes, index] };
}

/** One that is being backfilled may be dropped, too. */
export function dropIndex(
  transaction: TableTransaction,
  table: TableSchema,
  { id, name, state }: Index,
  now: Now,
): TableSchema {
  if (state === "allocating") {
    throw stillInUse(
      "Index creation is in resource allocation phase. Retry deletion during backfilling phase " +
        `or when the index is active. Table: ${table.name} Index: ${name}`,
    );
  }
  const rest = {
    ...table,
    indexes: table.indexes.filter((it) => it.id !== id),
    vectorIndexes: table.vectorIndexes.filter((it) => it.id !== id),
  };
  refuseWhileBuilding(rest);
  cancelJob(transaction, "buildIndex", id);
  scheduleDrop(transaction, [table.id, id], ["counts", "indexEntry"], now);
  return rest;
}
