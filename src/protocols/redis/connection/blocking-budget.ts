// A command that waits counts against the budget for what connections keep. That also bounds the
// places of the member's clients in the replicated lines (blocking/waiting-lines.ts).

import { totalLength } from "../../../base/index.ts";
import type { Services } from "../admin/services.ts";
import type { Outcome } from "../blocking/waiter.ts";
import type { Wait } from "../commands/command.ts";
import type { DataCommand } from "../executor/contract.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";

/** About what a line of its own takes, beside the names. */
const keyOverheadBytes = 2_000;

/** Throws ErrorReply. */
export function waitWithinBudget(
  session: Session,
  command: DataCommand,
  wait: Wait,
  { admission, blocked }: Pick<Services, "admission" | "blocked">,
): Promise<Outcome> {
  const { keys, consumerGroup = "" } = wait;
  const keyBytes = keyOverheadBytes + consumerGroup.length;
  // The arguments stay, each key as a name too, and in its place in the line.
  const release = admission.memory.state.take(
    session,
    3 * totalLength(command.args) + keys.length * keyBytes,
  );
  if (release === undefined) {
    throw new ErrorReply("ERR this member has no memory to wait for so many keys");
  }
  const outcome = blocked.run(session, command, wait);
  void outcome.then(release);
  return outcome;
}
