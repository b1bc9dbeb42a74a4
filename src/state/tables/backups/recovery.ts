// Point-in-time recovery: its settings, the times that a table can be restored to, and how long the
// table keeps its history.

import type { DataReader } from "../../mvcc/contract.ts";
import { findTableById, putTable } from "../catalog/catalog.ts";
import {
  comparePositions,
  earlierOf,
  laterOf,
  nextTrim,
  type Position,
  positionAt,
} from "../changes/change-log.ts";
import { putJson, readJson } from "../changes/table-resources.ts";
import { recordKey } from "../items/records.ts";
import { scheduleJob } from "../maintenance/job-queue.ts";
import type { JobStep, Now, TableTransaction } from "../maintenance/job.ts";
import { isBeingCopied, listCopies } from "./copies.ts";
import { historyLogOf, trimBeforeImages } from "./history.ts";

interface Recovery {
  readonly periodDays: number;
  readonly enabledUnixMs: number;
  /** Where the history was then. Before that it may have gaps. */
  readonly since: Position;
}

export interface RecoveryWindow {
  readonly periodDays: number;
  readonly earliestUnixMs: number;
  /** Nothing has changed since. Later times can be restored to as well, up to the present. */
  readonly latestUnixMs: number;
}

/** @limit dynamodb: Days of point-in-time recovery, and their default. More are refused. */
export const recoveryDaysMax = 35;
const dayMs = 24 * 60 * 60 * 1000;
/** As at AWS, the latest restorable time of a table at rest is so far behind the present. */
const latestLagMs = 5 * 60 * 1000;

function findRecovery(reader: DataReader, tableId: number): Recovery | undefined {
  const record = reader.value(recordKey("recovery", [tableId]));
  return record && readJson<Recovery>(record);
}

/** Undefined while recovery is disabled. */
export function recoveryWindowOf(
  reader: DataReader,
  tableId: number,
  unixMs: number,
): RecoveryWindow | undefined {
  const recovery = findRecovery(reader, tableId);
  if (recovery === undefined) {
    return undefined;
  }
  const { periodDays, enabledUnixMs, since } = recovery;
  const { horizon, end } = historyLogOf(tableId).bounds(reader);
  // What was trimmed is gone, also if the period was raised or the date set back since.
  const trimmedMs = comparePositions(horizon, since) > 0 ? horizon.unixMs : 0;
  const keptMs = Math.max(trimmedMs, unixMs - periodDays * dayMs);
  // AWS gives a whole second.
  const earliestUnixMs =
    1000 * Math.max(Math.floor(enabledUnixMs / 1000), Math.ceil(keptMs / 1000));
  const latestUnixMs = Math.max(earliestUnixMs, end.unixMs, unixMs - latestLagMs);
  return { periodDays, earliestUnixMs, latestUnixMs };
}

/** Behind the changes of that time, which is within the window; without one behind all so far. */
export function historyPositionOf(reader: DataReader, tableId: number, unixMs?: number): Position {
  const { end } = historyLogOf(tableId).bounds(reader);
  if (unixMs === undefined) {
    return end;
  }
  const since = findRecovery(reader, tableId)?.since ?? end;
  return laterOf(since, earlierOf(end, positionAt(unixMs + 1)));
}

/** Must be called whenever the recovery of a table has changed, or the copies that read it. */
export function reviewHistory(transaction: TableTransaction, tableId: number, now: Now): void {
  const table = findTableById(transaction, tableId);
  const keepsHistory =
    findRecovery(transaction, tableId) !== undefined || isBeingCopied(transaction, tableId);
  if (table !== undefined && keepsHistory !== (table.keepsHistory ?? false)) {
    putTable(transaction, { ...table, keepsHistory });
  }
  scheduleJob(transaction, "trimHistory", tableId, now.clockMs);
}

/** Also changes the period of one that is enabled. Without `periodDays` that one keeps its own. */
export function enableRecovery(
  transaction: TableTransaction,
  tableId: number,
  periodDays: number | undefined,
  now: Now,
): void {
  const old = findRecovery(transaction, tableId) ?? {
    periodDays: recoveryDaysMax,
    enabledUnixMs: now.unixMs,
    since: historyPositionOf(transaction, tableId),
  };
  const recovery: Recovery = { ...old, periodDays: periodDays ?? old.periodDays };
  putJson(transaction, recordKey("recovery", [tableId]), recovery);
  reviewHistory(transaction, tableId, now);
}

/** Also for a table that was deleted. Restores that have begun go on. */
export function endRecovery(transaction: TableTransaction, tableId: number, now: Now): void {
  if (transaction.delete(recordKey("recovery", [tableId]), false).deleted > 0) {
    reviewHistory(transaction, tableId, now);
  }
}

/** Removes the history that neither recovery nor a copy needs. */
export const trimHistory: JobStep = (transaction, { id }, now) => {
  const log = historyLogOf(id);
  const recovery = findRecovery(transaction, id);
  const copies = listCopies(transaction, id);
  const periodMs = (recovery?.periodDays ?? 0) * dayMs;
  const { end } = log.bounds(transaction);
  const needed = recovery ? laterOf(recovery.since, positionAt(now.unixMs - periodMs)) : end;
  const before = copies.reduce((least, { position = end }) => earlierOf(least, position), needed);
  const oldest = trimBeforeImages(transaction, id, before);
  if (oldest === undefined && recovery === undefined && copies.length === 0) {
    log.remove(transaction);
    return undefined;
  }
  return nextTrim(oldest, before, periodMs, now);
};
