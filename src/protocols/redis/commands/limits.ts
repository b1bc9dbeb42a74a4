// The limits on the work of one command and one transaction, and the errors for exceeding them.

import { release03Level } from "../../../base/index.ts";
import { Abort } from "../../../state/keyspace/index.ts";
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

/**
 * Work units of one command or script. After as many a log entry begins no further command.
 * @limit redis: Work units of a write or script: 20 for an element, and 1 for 8 bytes read or 4
 * written. It is rolled back.
 */
export const workMax = 50_000_000;
/**
 * Those of a command that only reads, and so keeps no other member busy.
 * @limit redis: Work units of a read outside of scripts. It fails.
 */
export const readWorkMax = 500_000_000;
/**
 * After as many a transaction that only reads begins no further command. It holds its member
 * meanwhile, unlike long reads: those of a transaction share `readWorkMax`.
 * @limit redis: Work units of a read-only transaction. `EXECABORT`.
 */
export const readTransactionWorkMax = 100_000_000;

/** No command has a longer name. */
export const commandNameBytesMax = 32;

/** How long a string may become when parts of it are written. */
export const stringBytesMax: number = 512 * 1024 * 1024;
