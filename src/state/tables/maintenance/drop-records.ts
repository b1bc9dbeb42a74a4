// Removes the records of a table, an index or a time to live that the catalog no longer has.
// Their ids are never used again, so nobody sees them meanwhile.

import { isBeingCopied } from "../backups/copies.ts";
import { type RecordKind, rangeOfPrefix, recordKey } from "../items/records.ts";
import { scheduleJob } from "./job-queue.ts";
import { type JobStep, type Now, stepBytesMax, type TableTransaction } from "./job.ts";

/** Deleting reads no values, so it takes more records at a time than other jobs. */
const deletedAtOnce = 1_000;
/** A backup or restore that still reads the items is looked at this often. */
const copyCheckIntervalMs = 1_000;

interface Drop {
  /** What the keys of the records go on with, behind their kind. */
  readonly ids: readonly number[];
  /** Those that are left. */
  readonly kinds: readonly RecordKind[];
}

/** The last of `ids` is that of what is dropped. */
export function scheduleDrop(
  transaction: TableTransaction,
  ids: readonly number[],
  kinds: readonly RecordKind[],
  { clockMs }: Now,
): void {
  const drop: Drop = { ids, kinds };
  scheduleJob(transaction, "dropRecords", ids.at(-1) as number, clockMs, drop);
}

export const dropRecords: JobStep = (transaction, job, { clockMs }) => {
  const { ids, kinds } = job.state as Drop;
  let left = deletedAtOnce;
  for (const [at, kind] of kinds.entries()) {
    const state: Drop = { ids, kinds: kinds.slice(at) };
    if (kind === "item" && isBeingCopied(transaction, job.id)) {
      return { dueMs: clockMs + copyCheckIntervalMs, state };
    }
    const { start, end } = rangeOfPrefix(recordKey(kind, ids));
    const count = transaction.count(start, end);
    const keys = transaction.keys(start, end, left, false, stepBytesMax);
    keys.forEach((key) => transaction.delete(key));
    left -= keys.length;
    if (keys.length < count || left === 0) {
      return { dueMs: clockMs, state };
    }
  }
  return undefined;
};
