// Why a script may not call a command as it does, in the words of Redis.

import { ErrorReply } from "../../resp/reply.ts";
import { AbortingError } from "../limits.ts";

export const notAllowed: ErrorReply = new ErrorReply(
  "ERR This Redis command is not allowed from script",
);
export const unknown: ErrorReply = new ErrorReply("ERR Unknown Redis command called from script");
export const wrongArity: ErrorReply = new ErrorReply(
  "ERR Wrong number of args calling Redis command from script",
);

export const unsupported: ErrorReply = new AbortingError(
  "ERR This Redis command is not supported in scripts, and nothing was changed",
);

/** Scripts of Redis may call these. Members would answer differently, or do not have them. */
export const unsupportedCommands: ReadonlySet<string> = new Set(
  (
    "asking cluster command lastsave lolwut memory migrate readonly readwrite restore-asking " +
    "slowlog"
  ).split(" "),
);
