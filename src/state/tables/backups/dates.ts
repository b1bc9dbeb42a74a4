// What the cluster's date was at each time of its monotonic clock. The history of a table goes by
// that clock, so no correction of the date reorders or trims it, but a restore names a date.

import { readU64 } from "../../../base/index.ts";
import type { DataReader } from "../../records/contract.ts";
import { encodeTime, kindBytes, rangeOfPrefix, recordKey } from "../items/records.ts";
import { type Now, stepRecordsMax, type TableTransaction } from "../maintenance/job.ts";

/** A stretch of the clock between two corrections of the date. Both ends belong to it. */
export interface Epoch {
  readonly firstMs: number;
  readonly lastMs: number;
  /** Unix time minus the clock. */
  readonly offsetMs: number;
}

/** @limit dynamodb: Days of point-in-time recovery, and their default. More are refused. */
export const recoveryDaysMax = 35;
export const dayMs: number = 24 * 60 * 60 * 1000;
/** A client whose clock is ahead by no more than this can restore to what is now for it. */
export const clockSkewMsMax = 1_000;
/** Clocks that drift by 100 ppm cause 3,000 in the longest period. Older times are not restored. */
const correctionsMax = 10_000;

const corrections = rangeOfPrefix(recordKey("dateCorrection"));
const recoveries = rangeOfPrefix(recordKey("recovery"));

function correctionKey(clockMs: number): Uint8Array {
  return recordKey("dateCorrection", [], [encodeTime(Math.max(0, clockMs))]);
}

/** `uncorrected` is the moment of the correction, with the date that it would have had. */
export function noteDateCorrection(transaction: TableTransaction, uncorrected: Now): void {
  const { clockMs, unixMs } = uncorrected;
  const neededFrom = correctionKey(clockMs - recoveryDaysMax * dayMs);
  for (const old of transaction.keys(corrections.start, neededFrom, stepRecordsMax, false)) {
    transaction.delete(old);
  }
  const key = correctionKey(clockMs);
  const isNeeded = transaction.count(recoveries.start, recoveries.end) > 0;
  // A date that has not lasted a millisecond has no epoch.
  if (isNeeded && transaction.value(key) === undefined) {
    transaction.put(key, encodeTime(unixMs));
  }
}

/** The present one comes first. */
export function readEpochs(reader: DataReader, now: Now): readonly [Epoch, ...Epoch[]] {
  const rows = reader.rows(corrections.start, corrections.end, correctionsMax, true);
  const timesMs = rows.map(({ key }) => readU64(key, kindBytes));
  const firstMsOf = (age: number): number => timesMs[age] ?? Number.NEGATIVE_INFINITY;
  const present = {
    firstMs: firstMsOf(0),
    lastMs: now.clockMs + clockSkewMsMax,
    offsetMs: now.unixMs - now.clockMs,
  };
  const past = rows.slice(0, correctionsMax - 1).map(({ value }, age) => ({
    firstMs: firstMsOf(age + 1),
    lastMs: firstMsOf(age) - 1,
    offsetMs: readU64(value, 0) - firstMsOf(age),
  }));
  return [present, ...past];
}

/** The lowest date that the cluster has had since that time of its clock. */
export function earliestDateSince(epochs: readonly Epoch[], clockMs: number): number {
  return epochs
    .filter(({ lastMs }) => lastMs >= clockMs)
    .map(({ firstMs, offsetMs }) => Math.max(firstMs, clockMs) + offsetMs)
    .reduce((least, unixMs) => Math.min(least, unixMs), Number.POSITIVE_INFINITY);
}

/**
 * When the cluster last had that date, or else when its date jumped over it. Undefined for one that
 * has not come yet.
 */
export function clockTimeOf(epochs: readonly Epoch[], unixMs: number): number | undefined {
  const within = epochs.find(
    ({ firstMs, lastMs, offsetMs }) => firstMs + offsetMs <= unixMs && unixMs <= lastMs + offsetMs,
  );
  if (within !== undefined) {
    return unixMs - within.offsetMs;
  }
  const age = epochs.findIndex(({ lastMs, offsetMs }) => lastMs + offsetMs < unixMs);
  return age > 0 ? epochs[age]?.lastMs : undefined;
}
