// Which commands CLIENT PAUSE stops.

import { loggedCommands } from "../commands/index.ts";
import { isPublishing } from "../commands/publishing.ts";
import { changesData } from "../executor/command-kinds.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Pause } from "../executor/pause.ts";
import type { Session } from "../session/session.ts";
import { Queuing, type Action, Blocking } from "./action.ts";

/** Whether a pause of writes stops it. */
export function isPausedWrite(command: Pick<DataCommand, "name" | "args">): boolean {
  return (
    changesData(command) ||
    loggedCommands.get(command.name)?.traits.includes("pausedAsWrite") === true
  );
}

/** As in Redis, a message counts as a write. */
function mayWrite(action: Action, { transaction }: Session): boolean {
  if (action instanceof Queuing) {
    return false;
  }
  const queued = action.has("executesQueue") ? (transaction ?? []) : [];
  return (
    (action instanceof Blocking && action.spec?.flags.includes("write") === true) ||
    Iterator.from(queued).some((each) =>
      each.execute === undefined ? isPausedWrite(each) : isPublishing(each.spec),
    )
  );
}

/** Unlike in Redis a restart does not end a pause, so there is always a way to CLIENT UNPAUSE. */
export function isPausedAction(action: Action, session: Session, pause: Pause): boolean {
  return pause.isOn && pause.stops(mayWrite(action, session)) && !action.has("notPaused");
}
