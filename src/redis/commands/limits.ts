// How much one command may do, in the steps of types/work.ts.

import { hugeStringsLevel } from "../../base/index.ts";
import { joinedBytesMax } from "../../types/index.ts";
import { ErrorReply } from "../reply.ts";

/** Beyond what one command may read or write. */
export const tooLarge: ErrorReply = new ErrorReply(
  "ERR too many elements or bytes for one command, and nothing was changed. Do it in several steps",
);

/** For the commands of a transaction behind those that have used up its steps. */
export const exhausted: ErrorReply = new ErrorReply(
  "ERR too much work for one transaction, and this command was not executed",
);

/** Steps of one command or script. After as many an entry of the log begins no further command. */
export const stepsMax = 50_000_000;
/** Those of a command that only reads, and so keeps no other member busy. */
export const readStepsMax = 500_000_000;
/**
 * After as many a transaction that only reads begins no further command. It holds its member
 * meanwhile, unlike long reads: those of a transaction share `readStepsMax`.
 */
export const readTransactionStepsMax = 100_000_000;

/** No command has a longer name. */
export const commandNameBytesMax = 32;

/** How long a string may become when parts of it are written. */
export function stringBytesMaxAt(featureLevel: number): number {
  return featureLevel >= hugeStringsLevel ? 512 * 1024 * 1024 : joinedBytesMax;
}
