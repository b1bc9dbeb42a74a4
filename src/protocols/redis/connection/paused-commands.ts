// Whether what a client has sent may change anything.

import { loggedCommands } from "../commands/index.ts";
import { isPublishing } from "../commands/publishing.ts";
import { changesData } from "../executor/command-kinds.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Pause } from "../executor/pause.ts";
import type { Session } from "../session/session.ts";
import { Queuing, type Turn, Waiting } from "./turn.ts";

/** Whether a pause of writes stops it. */
export function isPausedWrite(command: Pick<DataCommand, "name" | "args">): boolean {
  return (
    changesData(command) ||
    loggedCommands.get(command.name)?.traits.includes("pausedAsWrite") === true
  );
}

/** As in Redis, a message counts as a write. */
function mayWrite(turn: Turn, { transaction }: Session): boolean {
  if (turn instanceof Queuing) {
    return false;
  }
  const queued = turn.has("executesQueue") ? (transaction?.commands ?? []) : [];
  return (
    (turn instanceof Waiting && turn.spec?.flags.includes("write") === true) ||
    queued.some((each) =>
      each.execute === undefined ? isPausedWrite(each) : isPublishing(each.spec),
    )
  );
}

/** Unlike in Redis a restart does not end a pause, so there is always a way to CLIENT UNPAUSE. */
export function isPausedTurn(turn: Turn, session: Session, pause: Pause): boolean {
  return pause.isOn && pause.stops(mayWrite(turn, session)) && !turn.has("notPaused");
}
