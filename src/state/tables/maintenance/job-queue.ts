// The replicated queue of background jobs. It has two kinds of record:
//
//   job       kind, id              when the job is due, and its state as JSON
//   jobQueue  order, due, kind, id  nothing
//
// There are two orders. Items expire by Unix time, also after the date of the members was
// corrected. Other jobs go by the monotonic clock: they must not stall when the date is set back.

import {
  concatBytes,
  emptyBytes,
  fromUtf8Exactly,
  partOf,
  readU32,
  readU64,
  utf8,
} from "../../../base/index.ts";
import type { DataReader } from "../../records/contract.ts";
import {
  encodeTime,
  idBytes,
  kindBytes,
  rangeOfPrefix,
  type RecordRange,
  recordKey,
  timeBytes,
} from "../items/records.ts";
import {
  type Job,
  type JobKind,
  jobKinds,
  type NextStep,
  type Now,
  type TableTransaction,
} from "./job.ts";

const byClock = 1;
const byDate = 2;
const clockQueue = rangeOfPrefix(recordKey("jobQueue", [byClock]));
const dateQueue = rangeOfPrefix(recordKey("jobQueue", [byDate]));

const dueAt = kindBytes + idBytes;
const nameAt = dueAt + timeBytes;
const kindsByNumber = new Map<number, JobKind>(
  Object.entries(jobKinds).map(([kind, number]) => [number, kind as JobKind]),
);

export interface JobName {
  readonly kind: JobKind;
  readonly id: number;
}

function jobKey(kind: JobKind, id: number): Uint8Array {
  return recordKey("job", [jobKinds[kind], id]);
}

function queueKey(kind: JobKind, id: number, record: Uint8Array): Uint8Array {
  const order = kind === "expireItems" ? byDate : byClock;
  const parts = [partOf(record, 0, timeBytes), partOf(jobKey(kind, id), kindBytes)];
  return recordKey("jobQueue", [order], parts);
}

function putJob(
  transaction: TableTransaction,
  { kind, id }: JobName,
  { dueMs, state }: NextStep,
  old: Uint8Array | undefined,
): void {
  const oldState = old === undefined ? emptyBytes : partOf(old, timeBytes);
  const record = concatBytes([
    encodeTime(Math.min(Math.max(0, Math.ceil(dueMs)), Number.MAX_SAFE_INTEGER)),
    state === undefined ? oldState : utf8(JSON.stringify(state)),
  ]);
  if (old !== undefined) {
    transaction.delete(queueKey(kind, id, old));
  }
  transaction.put(jobKey(kind, id), record);
  transaction.put(queueKey(kind, id, record), emptyBytes);
}

/**
 * Adds a job, or brings it forward. One that is due by then anyway stays as it is, at the cost of
 * one read. `dueMs` is by the monotonic clock, but Unix time for "expireItems".
 */
export function scheduleJob(
  transaction: TableTransaction,
  kind: JobKind,
  id: number,
  dueMs: number,
  state?: unknown,
): void {
  const old = transaction.value(jobKey(kind, id));
  if (old === undefined || dueMs < readU64(old, 0)) {
    putJob(transaction, { kind, id }, { dueMs, state }, old);
  }
}

export function cancelJob(transaction: TableTransaction, kind: JobKind, id: number): void {
  const key = jobKey(kind, id);
  const old = transaction.value(key);
  if (old !== undefined) {
    transaction.delete(queueKey(kind, id, old));
    transaction.delete(key);
  }
}

/** Takes the outcome of a step. */
export function continueJob(
  transaction: TableTransaction,
  name: JobName,
  next: NextStep | undefined,
): void {
  if (next === undefined) {
    cancelJob(transaction, name.kind, name.id);
  } else {
    putJob(transaction, name, next, transaction.value(jobKey(name.kind, name.id)));
  }
}

export function findJob(reader: DataReader, { kind, id }: JobName): Job | undefined {
  const record = reader.value(jobKey(kind, id));
  if (record === undefined) {
    return undefined;
  }
  const json = partOf(record, timeBytes);
  return { id, state: json.length === 0 ? undefined : JSON.parse(fromUtf8Exactly(json)) };
}

export function countJobs(reader: DataReader, kind: JobKind): number {
  const { start, end } = rangeOfPrefix(recordKey("job", [jobKinds[kind]]));
  return reader.count(start, end);
}

/** When the first job is due by the monotonic clock; Infinity without any. */
export function nextJobMs(reader: DataReader, clockOffsetMs: number): number {
  const firstMs = ({ start, end }: RecordRange): number => {
    const [key] = reader.keys(start, end, 1, false);
    return key === undefined ? Number.POSITIVE_INFINITY : readU64(key, dueAt);
  };
  return Math.min(firstMs(clockQueue), firstMs(dateQueue) - clockOffsetMs);
}

/**
 * At most `limit` jobs that are due, those that have waited longest first. So jobs with much to do
 * take turns.
 */
export function dueJobs(reader: DataReader, now: Now, limit: number): JobName[] {
  const waiting = ({ start, end }: RecordRange, nowMs: number) =>
    reader
      .keys(start, end, limit, false)
      .map((key) => ({ key, waitedMs: nowMs - readU64(key, dueAt) }));
  return [...waiting(clockQueue, now.clockMs), ...waiting(dateQueue, now.unixMs)]
    .filter(({ waitedMs }) => waitedMs >= 0)
    .toSorted((a, b) => b.waitedMs - a.waitedMs)
    .slice(0, limit)
    .map(({ key }) => ({
      kind: kindsByNumber.get(readU32(key, nameAt)) as JobKind,
      id: readU32(key, nameAt + idBytes),
    }));
}
