// Estimates how many keys of each database have a deadline, in constant time. Deadlines are not
// ordered by database, so they are sampled.

import type { KeySpace } from "../key-space.ts";
import { deadlinesRange, parseDeadline, spaceOfHead } from "../records.ts";

/** Deadlines that are looked at, each in a page of its own that may have to be loaded. */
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
  const samples = Math.min(total, samplesMax);
  const leftMs = new Map<number, number[]>();
  for (let i = 0; i < samples; i++) {
    const row = reader.keyAt(...deadlinesRange, Math.floor(((i + 0.5) * total) / samples));
    if (row !== undefined) {
      const { deadlineMs, head } = parseDeadline(row);
      const index = keySpace.indexOf(spaceOfHead(head));
      if (index !== undefined) {
        leftMs.set(index, [...(leftMs.get(index) ?? []), Math.max(0, deadlineMs - nowMs)]);
      }
    }
  }
  return new Map(
    [...leftMs].map(([index, left]) => {
      const averageLeftMs = Math.round(left.reduce((sum, each) => sum + each, 0) / left.length);
      return [index, { count: Math.round((total * left.length) / samples), averageLeftMs }];
    }),
  );
}
