// Whether what a client has sent may change anything.

import { changesData } from "../command-kinds.ts";
import { isPublishing } from "../commands/publishing.ts";
import type { DataCommand } from "../data-access.ts";
import { Queuing, type Turn } from "./dispatch.ts";
import type { Session } from "./session.ts";

/** Whether a pause of writes stops it. As in Redis it also stops PFCOUNT, which may write there. */
export function isPausedWrite(command: DataCommand): boolean {
  return command.name === "pfcount" || changesData(command);
}

/** As in Redis, a message counts as a write. */
export function mayWrite(turn: Turn, { transaction }: Session): boolean {
  if (turn instanceof Queuing) {
    return false;
  }
  const queued = turn.name === "exec" ? (transaction?.commands ?? []) : [];
  return (
    isPublishing(turn.name) ||
    queued.some((each) =>
      "command" in each ? isPublishing(each.command.name) : isPausedWrite(each),
    )
  );
}
