// Chooses how many keys background work takes in one batch. Values may have megabytes, and those of
// one batch are in memory together.

import type { KeyRange, Store } from "../../state/mvcc/contract.ts";
import { removedBytesMax } from "../../state/keyspace/index.ts";
import type { DataStore } from "../../state/records/contract.ts";

const batchBytesMax = 4 * 1024 * 1024;

/** How many of the first `keysMax` keys of `range` fit; at least one. Throws MissingRecords. */
export function keysInPiece(
  store: Pick<Store, "rangeSizeBytes">,
  range: KeyRange,
  keysMax: number,
): number {
  let keys = keysMax;
  while (keys > 1 && store.rangeSizeBytes(range, keys, batchBytesMax) > batchBytesMax) {
    keys >>= 1;
  }
  return keys;
}

/** How many records of average size fit, at least one. Removing a record may have to read it. */
export function removedAtOnce(
  { liveBytes, recordCount }: Pick<DataStore, "liveBytes" | "recordCount">,
  recordsMax: number,
): number {
  const fitting = Math.floor((removedBytesMax * recordCount) / Math.max(1, liveBytes));
  return Math.max(1, Math.min(recordsMax, fitting));
}
