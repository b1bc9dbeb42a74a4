// Release 0.2 refuses commands that may wait in scripts, as Redis 7.0 does.

import { ErrorReply } from "../../resp/reply.ts";
import type { Command } from "../command.ts";
import { parseStreamRead } from "../streams/read-options.ts";
import type { Overrides } from "./override.ts";

function notInScripts({ flags }: Command): Partial<Command> {
  return { flags: [...flags, "noscript"] };
}

function withoutBlockInScripts(current: Command): Partial<Command> {
  const { name } = current;
  return {
    execute(context, args) {
      const read = context.isInScript ? parseStreamRead(args, name !== "xread") : undefined;
      if (read?.blockMs !== undefined) {
        throw new ErrorReply(`ERR ${name} command is not allowed with BLOCK option from scripts`);
      }
      return current.execute(context, args);
    },
  };
}

export const waitingInScripts: Overrides = {
  blmove: notInScripts,
  blpop: notInScripts,
  brpop: notInScripts,
  brpoplpush: notInScripts,
  bzpopmax: notInScripts,
  bzpopmin: notInScripts,
  xread: withoutBlockInScripts,
  xreadgroup: withoutBlockInScripts,
};
