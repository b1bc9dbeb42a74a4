// SCRIPT DEBUG. There is no debugger, but an error is not enough: `redis-cli --ldb` ignores it and
// sends its script, whose user counts on the changes being rolled back.

import { optionOf } from "../commands/arguments/arguments.ts";
import { scriptContainer } from "../commands/scripts/scripts.ts";
import type { DataCommand } from "../executor/contract.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";
import type { Interceptor } from "./command.ts";

const noDebugger = "ERR there is no debugger for scripts";

function scriptDebug(session: Session, { args: [, mode] }: DataCommand): Reply {
  if (!["YES", "SYNC", "NO"].includes(optionOf(mode))) {
    return new ErrorReply("ERR Use SCRIPT DEBUG YES/SYNC/NO");
  }
  session.expectsDebugger = optionOf(mode) !== "NO";
  return session.expectsDebugger ? new ErrorReply(noDebugger) : "OK";
}

export const scriptDebugInterceptor: Interceptor = {
  command: scriptContainer,
  bodyFor: (args) => (args.length === 2 && optionOf(args[0]) === "DEBUG" ? scriptDebug : undefined),
};

/** For the scripts of a client that has asked for the debugger. */
export const refusedWithoutDebugger: ErrorReply = new ErrorReply(
  `${noDebugger}, so this one was not run. SCRIPT DEBUG NO lets it run`,
);
