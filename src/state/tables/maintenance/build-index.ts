// Builds an index that was added to a table with items, while writes go on.
//
// Writes maintain the index from the moment it is in the schema. This job walks through the table
// once and enters each item as it is then, so no order of the two can leave an entry stale.

import { findTableById, putTable } from "../catalog/catalog.ts";
import { allIndexesOf, type Index, type TableSchema, withIndex } from "../catalog/schema.ts";
import { ItemWriter } from "../items/item-writer.ts";
import { type Cursor, visitNextItems } from "./item-batches.ts";
import { scheduleJob } from "./job-queue.ts";
import type { JobStep, Now, TableTransaction } from "./job.ts";

// At AWS a new index takes minutes. These least times keep each of its states long enough for a
// program to meet it, so one that does not wait for the index fails here as it would there.
const allocationMs = 1_000;
const creationMsMin = { local: 0, global: 0, vector: 7_000 };

interface Build {
  readonly tableId: number;
  /** It does not become active before. */
  readonly earliestMs: number;
  readonly cursor?: Cursor | undefined;
  readonly isComplete?: boolean;
}

export function scheduleBuild(
  transaction: TableTransaction,
  table: TableSchema,
  index: Index,
  { clockMs }: Now,
): void {
  const build: Build = { tableId: table.id, earliestMs: clockMs + creationMsMin[index.kind] };
  scheduleJob(transaction, "buildIndex", index.id, clockMs + allocationMs, build);
}

export const buildIndex: JobStep = (transaction, job, now) => {
  let build = job.state as Build;
  const table = findTableById(transaction, build.tableId);
  const index = table && allIndexesOf(table).find(({ id }) => id === job.id);
  if (table === undefined || index === undefined) {
    return undefined;
  }
  if (build.isComplete !== true) {
    const writer = new ItemWriter(transaction, now);
    const cursor = visitNextItems(transaction, table, build.cursor, (key, stored) =>
      writer.addToIndex(table, index, key, stored),
    );
    writer.flush();
    build = { ...build, cursor, isComplete: cursor === undefined };
  }
  const state = build.isComplete && now.clockMs >= build.earliestMs ? "active" : "backfilling";
  if (state !== index.state) {
    putTable(transaction, withIndex(table, { ...index, state }));
  }
  const dueMs = build.isComplete ? build.earliestMs : now.clockMs;
  return state === "active" ? undefined : { dueMs, state: build };
};
