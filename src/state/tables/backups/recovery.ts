// Point-in-time recovery: its settings, the times that a table can be restored to, and how long the
// table keeps its history.

import type { DataReader } from "../../records/contract.ts";
import { findTableById, putTable } from "../catalog/catalog.ts";
import {
  comparePositions,
  earlierOf,
  laterOf,
  type Position,
  positionAt,
  trimDelayMs,
} from "../changes/change-log.ts";
import { putJson, readJson } from "../changes/table-resources.ts";
import { recordKey } from "../items/records.ts";
import { scheduleJob } from "../maintenance/job-queue.ts";
import type { JobStep, Now, TableTransaction } from "../maintenance/job.ts";
import { isBeingCopied, listCopies } from "./copies.ts";
import { clockTimeOf, dayMs, earliestDateSince, readEpochs, recoveryDaysMax } from "./dates.ts";
import { historyLogOf, trimBeforeImages } from "./history.ts";

interface Recovery {
  readonly periodDays: number;
  /** By the monotonic clock. */
  readonly enabledMs: number;
  /** Where the history was then. Before that it may have gaps. */
  readonly since: Position;
}

export interface RecoveryWindow {
  readonly periodDays: number;
  readonly earliestUnixMs: number;
  /** Nothing has changed since. Later times can be restored to as well, up to the present. */
  readonly latestUnixMs: number;
}

/** As at AWS, the latest restorable time of a table at rest is so far behind the present. */
const latestLagMs = 5 * 60 * 1000;
const secondMs = 1000;

function findRecovery(reader: DataReader, tableId: number): Recovery | undefined {
  const record = reader.value(recordKey("recovery", [tableId]));
  return record && readJson<Recovery>(record);
}

/** From which time of the clock on the history is kept. */
function keptSinceMs({ periodDays, since }: Recovery, horizon: Position, now: Now): number {
  // What was trimmed is gone, also if the period was raised since.
  const trimmedMs = comparePositions(horizon, since) > 0 ? horizon.timeMs : -Infinity;
  return Math.max(trimmedMs, now.clockMs - periodDays * dayMs);
}

/** Undefined while recovery is disabled. */
export function recoveryWindowOf(
  reader: DataReader,
  tableId: number,
  now: Now,
): RecoveryWindow | undefined {
  const recovery = findRecovery(reader, tableId);
  if (recovery === undefined) {
    return undefined;
  }
  const { horizon, end } = historyLogOf(tableId).bounds(reader);
  const epochs = readEpochs(reader, now);
  const enabledUnixMs = earliestDateSince(epochs, recovery.enabledMs);
  const keptUnixMs = earliestDateSince(epochs, keptSinceMs(recovery, horizon, now));
  // AWS gives a whole second.
  const earliestUnixMs =
    secondMs * Math.max(Math.floor(enabledUnixMs / secondMs), Math.ceil(keptUnixMs / secondMs));
  const [{ firstMs, offsetMs }] = epochs;
  const latestMs = Math.max(end.timeMs, firstMs, now.clockMs - latestLagMs);
  const latestUnixMs = Math.max(earliestUnixMs, latestMs + offsetMs);
  return { periodDays: recovery.periodDays, earliestUnixMs, latestUnixMs };
}

/** Behind all changes so far. */
export function historyEndOf(reader: DataReader, tableId: number): Position {
  return historyLogOf(tableId).bounds(reader).end;
}

/** Behind the changes up to that date. Undefined unless recovery has the table as it was then. */
export function historyPositionOf(
  reader: DataReader,
  tableId: number,
  unixMs: number,
  now: Now,
): Position | undefined {
  const recovery = findRecovery(reader, tableId);
  const clockMs = clockTimeOf(readEpochs(reader, now), unixMs);
  if (recovery === undefined || clockMs === undefined) {
    return undefined;
  }
  const { horizon, end } = historyLogOf(tableId).bounds(reader);
  const firstMs = Math.max(keptSinceMs(recovery, horizon, now), recovery.enabledMs - secondMs);
  return clockMs < firstMs
    ? undefined
    : laterOf(recovery.since, earlierOf(end, positionAt(clockMs + 1)));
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
    enabledMs: now.clockMs,
    since: historyEndOf(transaction, tableId),
  };
  const recovery: Recovery = { ...old, periodDays: periodDays ?? old.periodDays };
  putJson(transaction, recordKey("recovery", [tableId]), recovery);
  reviewHistory(transaction, tableId, now);
}

/** Also for a table that was deleted. Restores that have begun go on. */
export function endRecovery(transaction: TableTransaction, tableId: number, now: Now): void {
  if (transaction.delete(recordKey("recovery", [tableId]))) {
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
  const needed = recovery ? laterOf(recovery.since, positionAt(now.clockMs - periodMs)) : end;
  const before = copies.reduce((least, { position = end }) => earlierOf(least, position), needed);
  const oldest = trimBeforeImages(transaction, id, before);
  if (oldest === undefined && recovery === undefined && copies.length === 0) {
    log.remove(transaction);
    return undefined;
  }
  return { dueMs: now.clockMs + trimDelayMs(oldest, before, periodMs, now.clockMs) };
};
