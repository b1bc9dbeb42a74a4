// Enables and disables the time to live of a table.

import { scheduleDrop } from "../maintenance/drop-records.ts";
import { cancelJob, scheduleJob } from "../maintenance/job-queue.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { validationError } from "../table-error.ts";
import { nextId, putTable } from "./catalog.ts";
import type { TableSchema } from "./schema.ts";

/** AWS takes one change an hour. */
const changeIntervalMs = 1_000;

export interface TimeToLiveChange {
  readonly isEnabled: boolean;
  readonly attribute: string;
}

function check(table: TableSchema, { isEnabled, attribute }: TimeToLiveChange, now: Now): void {
  const { timeToLive, timeToLiveChangedMs = Number.NEGATIVE_INFINITY } = table;
  if (timeToLive !== undefined && timeToLive.attribute !== attribute) {
    throw validationError(
      "TimeToLive is active on a different AttributeName: current AttributeName is " +
        timeToLive.attribute,
    );
  }
  if (isEnabled === (timeToLive !== undefined)) {
    throw validationError(`TimeToLive is already ${isEnabled ? "enabled" : "disabled"}`);
  }
  if (now.clockMs < timeToLiveChangedMs + changeIntervalMs) {
    throw validationError("Time to live has been modified multiple times within a fixed interval");
  }
}

/** Throws TableError. */
export function changeTimeToLive(
  transaction: TableTransaction,
  table: TableSchema,
  change: TimeToLiveChange,
  now: Now,
): void {
  check(table, change, now);
  const { id, timeToLive: old } = table;
  if (old === undefined) {
    scheduleJob(transaction, "indexExpiry", id, now.clockMs);
  } else {
    cancelJob(transaction, "indexExpiry", id);
    cancelJob(transaction, "expireItems", id);
    scheduleDrop(transaction, [id, old.id], ["expiry"], now);
  }
  const timeToLive = old ? undefined : { id: nextId(transaction), attribute: change.attribute };
  putTable(transaction, { ...table, timeToLive, timeToLiveChangedMs: now.clockMs });
}
