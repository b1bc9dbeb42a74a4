// Changes of the cluster that Redis clients ask for.

import { type Caller, utf8 } from "../../../base/index.ts";
import type { CommandResult } from "../../../node/handle.ts";
import type { Session } from "../connection/session.ts";

/**
 * The log takes these from any user of ACL SETUSER whose auth revision is the present one. So its
 * rules are checked here for each attempt.
 */
export function administer(
  session: Session,
  [name, subcommand]: readonly [string, string],
  propose: (caller: Caller) => Promise<CommandResult>,
): Promise<CommandResult> {
  return session.member.renewed.run(session.caller, (caller) => {
    const denial = session.acl?.denialOf(name, [utf8(subcommand)]);
    return denial === undefined ? propose(caller) : Promise.reject(denial);
  });
}
