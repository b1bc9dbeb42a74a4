// Whether what a client has sent may change anything.

import { optionOf } from "../commands/arguments/arguments.ts";
import { isPublishing } from "../commands/publishing.ts";
import { changesData } from "../executor/command-kinds.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Pause } from "../executor/pause.ts";
import type { Session } from "../session/session.ts";
import { Queuing, type Turn, Waiting } from "./turn.ts";

/** Whether a pause of writes stops it. As in Redis it also stops PFCOUNT, which may write there. */
export function isPausedWrite(command: Pick<DataCommand, "name" | "args">): boolean {
  return command.name === "pfcount" || changesData(command);
}

/** As in Redis, a message counts as a write. */
function mayWrite(turn: Turn, { transaction }: Session): boolean {
  if (turn instanceof Queuing) {
    return false;
  }
  const queued = turn.name === "exec" ? (transaction?.commands ?? []) : [];
  return (
    (turn instanceof Waiting && turn.name !== "xread") ||
    queued.some((each) =>
      each.execute === undefined ? isPausedWrite(each) : isPublishing(each.name),
    )
  );
}

/** Unlike in Redis a restart does not end a pause, so there is always a way to CLIENT UNPAUSE. */
export function isPausedTurn(turn: Turn, session: Session, pause: Pause): boolean {
  if (!pause.isOn || !pause.stops(mayWrite(turn, session))) {
    return false;
  }
  const isUnpause = turn.name === "client" && optionOf(turn.sent.args[0]) === "UNPAUSE";
  return !isUnpause && turn.name !== "auth" && turn.name !== "hello";
}
