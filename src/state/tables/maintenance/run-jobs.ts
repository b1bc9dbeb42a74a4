// Takes one step of each background job that is due, in an entry of the leader's maintenance.

import { copyItems } from "../backups/copy-items.ts";
import { trimHistory } from "../backups/recovery.ts";
import { endTransition } from "../catalog/transitions.ts";
import { expireTokens } from "../items/tokens.ts";
import { trimStream } from "../streams/streams.ts";
import { buildIndex } from "./build-index.ts";
import { dropRecords } from "./drop-records.ts";
import { expireItems, indexExpiry } from "./expire-items.ts";
import { continueJob, dueJobs, findJob, type JobName } from "./job-queue.ts";
import type { JobKind, JobStep, Now, TableTransaction } from "./job.ts";

interface JobDefinition {
  readonly step: JobStep;
  /** Whether it frees space. Writes that outrun such a job are held back. */
  readonly removes: boolean;
}

const definitions: Readonly<Record<JobKind, JobDefinition>> = {
  endTransition: { step: endTransition, removes: false },
  buildIndex: { step: buildIndex, removes: false },
  dropRecords: { step: dropRecords, removes: true },
  indexExpiry: { step: indexExpiry, removes: false },
  expireItems: { step: expireItems, removes: true },
  expireTokens: { step: expireTokens, removes: true },
  trimStream: { step: trimStream, removes: true },
  trimHistory: { step: trimHistory, removes: true },
  copyItems: { step: copyItems, removes: false },
};

/** A job whose step has failed by a fault waits this long, and keeps no other job waiting. */
const retryMs = 10_000;

/** The parts of the entry's transaction, as an operation has them. */
export interface JobParts {
  readonly isLong: boolean;
  /** Undefined unless the part has failed before, and is to be left out. */
  begin(): unknown;
}

export interface JobsResult {
  readonly stepCount: number;
  /** Whether jobs that free space have more to do at once, and no others. */
  readonly isRemovalDue: boolean;
}

function takeStep(transaction: TableTransaction, name: JobName, now: Now, parts: JobParts): void {
  const job = findJob(transaction, name);
  // An earlier step of this entry may have cancelled it.
  if (job === undefined) {
    return;
  }
  const nowMs = name.kind === "expireItems" ? now.unixMs : now.clockMs;
  const next =
    parts.begin() === undefined
      ? definitions[name.kind].step(transaction, job, now)
      : { dueMs: nowMs + retryMs };
  continueJob(transaction, name, next);
}

export function runJobs(
  transaction: TableTransaction,
  now: Now,
  jobsMax: number,
  parts: JobParts,
): JobsResult {
  let stepCount = 0;
  for (const name of dueJobs(transaction, now, jobsMax)) {
    if (stepCount > 0 && parts.isLong) {
      break;
    }
    takeStep(transaction, name, now, parts);
    stepCount++;
  }
  const left = dueJobs(transaction, now, jobsMax);
  const isRemovalDue = left.length > 0 && left.every(({ kind }) => definitions[kind].removes);
  return { stepCount, isRemovalDue };
}
