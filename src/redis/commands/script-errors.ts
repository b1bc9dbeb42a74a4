// Why a script may not call a command as it does, in the words of Redis.

import { ErrorReply } from "../reply.ts";

export const notAllowed: ErrorReply = new ErrorReply(
  "ERR This Redis command is not allowed from script",
);
export const unknown: ErrorReply = new ErrorReply("ERR Unknown Redis command called from script");
export const wrongArity: ErrorReply = new ErrorReply(
  "ERR Wrong number of args calling Redis command from script",
);
