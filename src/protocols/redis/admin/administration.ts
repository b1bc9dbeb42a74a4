// Proposes a change of users or settings on behalf of a Redis client.

import type { ReauthorizedWrites } from "../../../admission/index.ts";
import { type Caller, utf8 } from "../../../base/index.ts";
import type { CommandResult } from "../../../node/handle.ts";
import type { CommandSpec } from "../commands/spec.ts";
import type { Session } from "../session/session.ts";

/**
 * The log takes these from any user of ACL SETUSER whose auth revision is the present one. So its
 * rules are checked here for each attempt.
 */
export function administer(
  session: Session,
  [command, subcommand]: readonly [CommandSpec, string],
  reauthorizedWrites: ReauthorizedWrites,
  propose: (caller: Caller) => Promise<CommandResult>,
): Promise<CommandResult> {
  return reauthorizedWrites.run(session.caller, (caller) => {
    const denial = session.access.acl?.denialOf(command, [utf8(subcommand)]);
    return denial === undefined ? propose(caller) : Promise.reject(denial);
  });
}
