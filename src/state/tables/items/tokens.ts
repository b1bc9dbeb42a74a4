// The idempotency tokens of transactions. They are replicated, so a transaction that is repeated
// through another member, or after a change of the leader, takes effect once.

import { concatBytes, emptyBytes, equalBytes, partOf, readU64, utf8 } from "../../../base/index.ts";
import { scheduleJob } from "../maintenance/job-queue.ts";
import { type JobStep, stepRecordsMax, type TableTransaction } from "../maintenance/job.ts";
import { TableError } from "../table-error.ts";
import type { IdempotencyToken } from "./actions.ts";
import { encodeTime, kindBytes, rangeOfPrefix, recordKey, timeBytes } from "./records.ts";

/** @limit dynamodb: How long a ClientRequestToken is honoured. It counts as a new one. */
export const tokenLifetimeMs: number = 10 * 60 * 1000;
/** Tokens are swept no more often, so that a steady load does not cost an entry for each. */
const sweepIntervalMs = 1000;

/** Throws TableError if it was used for another request. */
export function isTokenUsed(
  transaction: TableTransaction,
  { text, digest }: IdempotencyToken,
  nowMs: number,
): boolean {
  const record = transaction.value(recordKey("token", [], [utf8(text)]));
  if (record === undefined || readU64(record, 0) <= nowMs) {
    return false;
  }
  if (!equalBytes(partOf(record, timeBytes), utf8(digest))) {
    throw new TableError(
      "IdempotentParameterMismatchException",
      "Specified idempotent token was used with different request parameters within the " +
        "idempotency window",
    );
  }
  return true;
}

export function useToken(
  transaction: TableTransaction,
  { text, digest }: IdempotencyToken,
  nowMs: number,
): void {
  const token = utf8(text);
  const expiryMs = nowMs + tokenLifetimeMs;
  const expiry = encodeTime(expiryMs);
  transaction.put(recordKey("token", [], [token]), concatBytes([expiry, utf8(digest)]));
  transaction.put(recordKey("tokenExpiry", [], [expiry, token]), emptyBytes);
  scheduleJob(transaction, "expireTokens", 0, expiryMs + sweepIntervalMs);
}

export const expireTokens: JobStep = (transaction, _job, { clockMs }) => {
  const { start, end } = rangeOfPrefix(recordKey("tokenExpiry"));
  const keys = transaction.keys(start, end, stepRecordsMax, false);
  for (const key of keys) {
    const expiryMs = readU64(key, kindBytes);
    if (expiryMs > clockMs) {
      return { dueMs: expiryMs + sweepIntervalMs };
    }
    const tokenKey = recordKey("token", [], [partOf(key, kindBytes + timeBytes)]);
    const record = transaction.value(tokenKey);
    // It may have been used anew since it expired.
    if (record !== undefined && readU64(record, 0) === expiryMs) {
      transaction.delete(tokenKey);
    }
    transaction.delete(key);
  }
  return keys.length < stepRecordsMax ? undefined : { dueMs: clockMs };
};
