// SCRIPT DEBUG. There is no debugger, but to say so is not enough: `redis-cli --ldb` ignores the
// error and sends its script, whose user counts on the changes being taken back.

import { optionOf } from "../commands/arguments/arguments.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";

const noDebugger = "ERR there is no debugger for scripts";

export function isScriptDebug(name: string, args: readonly Uint8Array[]): boolean {
  return name === "script" && args.length === 2 && optionOf(args[0]) === "DEBUG";
}

export function scriptDebug(session: Session, [, mode]: readonly Uint8Array[]): Reply {
  if (!["YES", "SYNC", "NO"].includes(optionOf(mode))) {
    return new ErrorReply("ERR Use SCRIPT DEBUG YES/SYNC/NO");
  }
  session.expectsDebugger = optionOf(mode) !== "NO";
  return session.expectsDebugger ? new ErrorReply(noDebugger) : "OK";
}

/** For the commands of a client that has asked for the debugger. */
export function refusalWithoutDebugger(name: string): ErrorReply | undefined {
  return name.startsWith("eval")
    ? new ErrorReply(`${noDebugger}, so this one was not run. SCRIPT DEBUG NO lets it run`)
    : undefined;
}
