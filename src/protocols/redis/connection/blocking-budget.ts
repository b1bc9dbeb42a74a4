// Charges a blocking command to the memory budget of connections. That also bounds the positions of
// this member's clients in the replicated wait queues.

import { totalLength } from "../../../base/index.ts";
import type { Services } from "../admin/services.ts";
import type { Outcome } from "../blocking/waiter.ts";
import type { Wait } from "../commands/command.ts";
import type { DataCommand } from "../executor/contract.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";

/** The approximate size of a wait queue, without the names. */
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
  // A key is held three times: as an argument, as a name, and in its position in the queue.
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
