// Tries again a command that was too much work for its entry of the log, where that can help: a
// read among writes as a read, and a delivery with fewer elements.

import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import { tooLarge } from "../commands/limits.ts";
import type { Reply } from "../resp/reply.ts";
import { changesData, isJoined } from "./command-kinds.ts";
import type { CommandReads } from "./command-reads.ts";
import type { CommandWrites, OnTooLarge } from "./command-writes.ts";

/** Elements to deliver, attempt by attempt. A refusal for bytes takes long, so there are few. */
const lowerCounts = [4_000, 250, 16, 1];

const refuse: OnTooLarge = () => tooLarge;

export function retryOf(reads: CommandReads, writes: CommandWrites): OnTooLarge {
  return async (caller, command, onExecuted) => {
    if (!changesData(command) && !isJoined(command)) {
      return (await reads.pipeline(caller, [command], onExecuted))[0] as Reply;
    }
    const { withFewer } = loggedCommands.get(command.name) as Command;
    if (withFewer === undefined || command.inTransaction !== undefined) {
      return tooLarge;
    }
    for (const count of lowerCounts) {
      const smaller = { ...command, args: withFewer(command.args, count) };
      const [reply] = await writes.pipeline(caller, [smaller], refuse, onExecuted);
      if (reply !== tooLarge) {
        return reply as Reply;
      }
    }
    return tooLarge;
  };
}
