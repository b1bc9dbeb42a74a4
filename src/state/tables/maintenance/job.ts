// The interface of background work on tables. Jobs wait in a replicated queue (job-queue.ts). The
// leader puts an entry into the log when one is due, and every member then takes its next step.

import type { DataReader, DataWriter } from "../../keyspace/index.ts";

export type TableTransaction = DataReader & DataWriter;

/** One moment by both clocks of the data store. */
export interface Now {
  /** Monotonic. Jobs are due by this one. */
  readonly clockMs: number;
  readonly unixMs: number;
}

/** A step should take a few milliseconds: it ends at this many items or records, */
export const stepRecordsMax = 256;
/** or once it has read this many bytes. */
export const stepBytesMax: number = 1024 * 1024;

export interface Job {
  /** What it works on: a table, an index, a stream. With its kind this names the job. */
  readonly id: number;
  /** As it was scheduled, or as the last step has left it. It is stored as JSON. */
  readonly state: unknown;
}

export interface NextStep {
  /** `now.clockMs` to go on at once, in turn with the other jobs that are due. */
  readonly dueMs: number;
  /** It stays as it was if this is left out. */
  readonly state?: unknown;
}

/**
 * Does a bounded part of the work; undefined when all is done. It is pure, as an operation is, and
 * must expect that what it works on is gone.
 */
export type JobStep = (transaction: TableTransaction, job: Job, now: Now) => NextStep | undefined;

/** Their numbers are stored, and never given to another kind. */
export const jobKinds = {
  buildIndex: 1,
  dropRecords: 2,
  indexExpiry: 3,
  expireItems: 4,
  expireTokens: 5,
  trimStream: 6,
  trimHistory: 7,
  copyItems: 8,
  endTransition: 9,
} as const;

export type JobKind = keyof typeof jobKinds;
