// Opens, closes and trims streams. A stream has one shard, so its records have one order. It stays
// readable for a day after it was disabled or its table deleted.

import { nextId } from "../catalog/catalog.ts";
import type { KeySchema, StreamViewType, TableSchema, TableStream } from "../catalog/schema.ts";
import { type Position, positionAt, trimDelayMs } from "../changes/change-log.ts";
import { TableResources } from "../changes/table-resources.ts";
import { encodeTime } from "../items/records.ts";
import { scheduleJob } from "../maintenance/job-queue.ts";
import type { JobStep, NextStep, Now, TableTransaction } from "../maintenance/job.ts";
import { streamLogOf } from "./stream-records.ts";

/** What the ARN of a stream says. */
export interface StreamName {
  readonly tableName: string;
  readonly createdUnixMs: number;
}

export interface Stream extends StreamName, KeySchema {
  readonly id: number;
  readonly viewType: StreamViewType;
  readonly closedUnixMs?: number;
}

/** @limit dynamodb: Age of a stream's records. They are trimmed within a minute after it. */
export const streamRetentionMs: number = 24 * 60 * 60 * 1000;

/** The newest of a table comes first. */
export const streams: TableResources<StreamName, Stream> = new TableResources(
  "stream",
  ({ createdUnixMs }) => encodeTime(Number.MAX_SAFE_INTEGER - createdUnixMs),
);

/** Returns what belongs into the table's schema. */
export function openStream(
  transaction: TableTransaction,
  { name: tableName, partitionKey, sortKey }: Pick<TableSchema, "name" | keyof KeySchema>,
  viewType: StreamViewType,
  now: Now,
): TableStream {
  // Its time is its name, so it must differ from those before it, whatever the date does.
  const [newest] = streams.list(transaction, tableName, 1);
  const createdUnixMs = Math.max(now.unixMs, (newest?.createdUnixMs ?? 0) + 1);
  const id = nextId(transaction);
  const name: StreamName = { tableName, createdUnixMs };
  streams.put(transaction, { ...name, id, viewType, partitionKey, sortKey });
  streamLogOf(id).begin(transaction, createdUnixMs);
  scheduleJob(transaction, "trimStream", id, now.clockMs + streamRetentionMs, name);
  return { id, createdUnixMs, viewType, isEnabled: true };
}

/** Does nothing unless the table's stream is enabled. The schema is the caller's to change. */
export function closeStream(transaction: TableTransaction, table: TableSchema, now: Now): void {
  const stream = table.stream?.isEnabled
    ? streams.find(transaction, { ...table.stream, tableName: table.name })
    : undefined;
  if (stream !== undefined) {
    streams.put(transaction, { ...stream, closedUnixMs: now.unixMs });
  }
}

/** The job lives as long as its stream. */
export const trimStream: JobStep = (transaction, { id, state }, now) => {
  const name = state as StreamName;
  const log = streamLogOf(id);
  const before = positionAt(now.unixMs - streamRetentionMs);
  const oldest = log.trim(transaction, before);
  const closedUnixMs = streams.find(transaction, name)?.closedUnixMs;
  const waitFor = (first: Position | undefined): NextStep => ({
    dueMs: now.clockMs + trimDelayMs(first, before, streamRetentionMs, now.unixMs),
  });
  if (oldest !== undefined || closedUnixMs === undefined) {
    return waitFor(oldest);
  }
  if (closedUnixMs >= before.timeMs) {
    return waitFor(positionAt(closedUnixMs));
  }
  log.remove(transaction);
  streams.remove(transaction, name);
  return undefined;
};
