// The limits on the work of one command and one transaction, and the errors for exceeding them.

import { release03Level } from "../../../base/index.ts";
import { Abort, noWorkLimits, type WorkLimits } from "../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";

/**
 * An error that Redis would not have answered. Programs do not expect it between their commands, so
 * it rolls back the whole script and transaction, and no script can catch it.
 */
export class AbortingError extends ErrorReply {}

/** Throws Abort for an AbortingError. In release 0.2 that is an error like others. */
export function abortAt(reply: Reply, featureLevel: number): void {
  if (reply instanceof AbortingError && featureLevel >= release03Level) {
    throw new Abort(reply);
  }
}

/** Beyond what one command may read or write. */
export const tooLarge: ErrorReply = new AbortingError(
  "ERR too many elements or bytes for one command, and nothing was changed. Do it in several steps",
);

/** For a transaction whose first commands have used up its work. */
export const exhausted: ErrorReply = new AbortingError("ERR too much work for one transaction");

/** For a script or library at the quota. Redis stores the one, and never queues the other. */
export const noSpaceForCode: ErrorReply = new AbortingError(
  "OOM command not allowed when used memory > 'maxmemory'.",
);

/** @limit redis: Work units of a command or script, 20 for an element. It is rolled back. */
const stepsMax = 500_000_000;
/**
 * @limit redis: Work units of a write or script for bytes: 1 for 8 read or 4 written. It is rolled
 * back.
 */
const dataStepsMax = 50_000_000;
/**
 * @limit redis: Elements that a command or script lists or writes; a key counts as 3. It is rolled
 * back.
 */
const heldElementsMax = 10_000_000;

const writeLimits: WorkLimits = {
  steps: stepsMax,
  byteSteps: dataStepsMax,
  heldElements: heldElementsMax,
};
const release02WriteLimits: WorkLimits = { ...noWorkLimits, steps: 50_000_000 };

/** Of one command or script. Beyond them a log entry begins no further command. */
export function writeLimitsAt(featureLevel: number): WorkLimits {
  return featureLevel < release03Level ? release02WriteLimits : writeLimits;
}

/** @limit redis: Records that a write or script reads; a change counts twice. It is rolled back. */
const recordsMax = 20_000_000;
const release02RecordsMax = 600_000;

export function recordsMaxAt(featureLevel: number): number {
  return featureLevel < release03Level ? release02RecordsMax : recordsMax;
}

/** Of a command that only reads, and so keeps no other member busy. */
export const readLimits: WorkLimits = { ...writeLimits, byteSteps: stepsMax };
/** Beyond them a transaction that only reads begins no further command. */
export const readTransactionLimits: WorkLimits = { ...writeLimits, byteSteps: 2 * dataStepsMax };

/** No command has a longer name. */
export const commandNameBytesMax = 32;

/** How long a string may become when parts of it are written. */
export const stringBytesMax: number = 512 * 1024 * 1024;
