// Estimates how many keys of each database have a deadline, in constant time. Deadlines are not
// ordered by database, so they are sampled.

import { commonDatabase, KeySpace } from "../key-space.ts";
import { deadlinesRange, parseDeadline } from "../records.ts";

/** Records that are looked at, each in a page of its own that may have to be loaded. */
const samplesMax = 16;

export interface ExpiringKeys {
  /** Exact where one database has all of them. */
  readonly count: number;
  readonly averageLeftMs: number;
}

/** By the number of the database; those without such keys are left out. */
export function expiringKeys(keySpace: KeySpace, nowMs: number): ReadonlyMap<number, ExpiringKeys> {
  const { reader } = keySpace;
  const total = reader.count(...deadlinesRange);
  const samples = sampledRanks(total)
    .flatMap((rank) => reader.keyAt(...deadlinesRange, rank) ?? [])
    .map(parseDeadline);
  const byDatabase = Map.groupBy(samples, ({ head }) => keySpace.indexOf(head));
  // Deadlines of deleted keys may outnumber the others by far.
  if (byDatabase.has(undefined) && total > samplesMax) {
    return amongKeys(new KeySpace(reader), nowMs);
  }
  const found = new Map<number, ExpiringKeys>();
  for (const [index, own] of byDatabase) {
    const deadlinesMs = own.map(({ deadlineMs }) => deadlineMs);
    if (index !== undefined) {
      found.set(index, estimateOf(deadlinesMs, total, nowMs));
    }
  }
  return found;
}

function amongKeys(keySpace: KeySpace, nowMs: number): ReadonlyMap<number, ExpiringKeys> {
  const found = new Map<number, ExpiringKeys>();
  for (let index = 0; index <= commonDatabase; index++) {
    const database = keySpace.database(index);
    const deadlinesMs = sampledRanks(database.keyCount)
      .flatMap((rank) => database.keyAt(rank) ?? [])
      .map((key) => database.deadlineOf(key))
      .filter((deadlineMs) => deadlineMs !== 0);
    if (deadlinesMs.length > 0) {
      found.set(index, estimateOf(deadlinesMs, database.keyCount, nowMs));
    }
  }
  return found;
}

function sampledRanks(total: number): number[] {
  const length = Math.min(total, samplesMax);
  return Array.from({ length }, (_, at) => Math.floor(((at + 0.5) * total) / length));
}

/** `deadlinesMs` were found among the samples of `total` records. */
function estimateOf(deadlinesMs: readonly number[], total: number, nowMs: number): ExpiringKeys {
  const leftMs = deadlinesMs.reduce((sum, deadlineMs) => sum + Math.max(0, deadlineMs - nowMs), 0);
  return {
    count: Math.round((total * deadlinesMs.length) / Math.min(total, samplesMax)),
    averageLeftMs: Math.round(leftMs / deadlinesMs.length),
  };
}
