// The errors for calls that a script may not make, in the words of Redis.

import { ErrorReply } from "../../resp/reply.ts";
import { AbortingError } from "../limits.ts";

export const notAllowed: ErrorReply = new ErrorReply(
  "ERR This Redis command is not allowed from script",
);
export const unknownCommand: ErrorReply = new ErrorReply(
  "ERR Unknown Redis command called from script",
);
export const wrongArityInScript: ErrorReply = new ErrorReply(
  "ERR Wrong number of args calling Redis command from script",
);

export const unsupported: ErrorReply = new AbortingError(
  "ERR This Redis command is not supported in scripts, and nothing was changed",
);
