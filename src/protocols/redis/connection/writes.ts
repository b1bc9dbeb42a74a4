// Whether what a client has sent may change anything.

import { changesData } from "../executor/command-kinds.ts";
import { optionOf } from "../commands/arguments/arguments.ts";
import { isPublishing } from "../commands/publishing.ts";
import type { DataCommand } from "../executor/data-access.ts";
import { Queuing, type Turn, Waiting } from "./dispatch.ts";
import type { Session } from "./session.ts";

/** Whether a pause of writes stops it. As in Redis it also stops PFCOUNT, which may write there. */
export function isPausedWrite(command: DataCommand): boolean {
  return command.name === "pfcount" || changesData(command);
}

/** As in Redis, a message counts as a write. */
function mayWrite(turn: Turn, { transaction }: Session): boolean {
  if (turn instanceof Queuing) {
    return false;
  }
  const queued = turn.name === "exec" ? (transaction?.commands ?? []) : [];
  return (
    isPublishing(turn.name) ||
    (turn instanceof Waiting && turn.name !== "xread") ||
    queued.some((each) =>
      "command" in each ? isPublishing(each.command.name) : isPausedWrite(each),
    )
  );
}

/** Unlike in Redis a restart does not end a pause, so there is always a way to CLIENT UNPAUSE. */
export function isPausedTurn(turn: Turn, session: Session): boolean {
  const { pause } = session.member;
  if (!pause.isOn || !pause.stops(mayWrite(turn, session))) {
    return false;
  }
  const isUnpause = turn.name === "client" && optionOf(turn.sent.args[0]) === "UNPAUSE";
  return !isUnpause && turn.name !== "auth" && turn.name !== "hello";
}
