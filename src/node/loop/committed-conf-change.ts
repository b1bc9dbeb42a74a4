// Applies a committed change of the members, to the Raft core and to the member list.

import { idToHex } from "../../base/index.ts";
import type { Entry, Logger } from "../../base/index.ts";
import { decodeConfChange, toRaftChange } from "../members/conf-change.ts";
import type { StateMachine } from "../state/state-machine.ts";
import type { Proposals } from "../proposals/proposals.ts";
import type { RaftDriver } from "./raft-driver.ts";

interface ChangedCore {
  readonly machine: StateMachine;
  readonly driver: RaftDriver;
  readonly proposals: Proposals;
  followMembership(): void;
}

/** False if the change was refused. */
export function applyConfChange(core: ChangedCore, entry: Entry, logger: Logger): boolean {
  const { membership, store } = core.machine.state;
  const change = decodeConfChange(entry.data);
  // Checked again here, where every member sees the same: what was proposed may not fit any more.
  const code = change && membership.check(change, { learnersMax: Number.POSITIVE_INFINITY });
  if (change !== undefined && code !== undefined) {
    core.driver.applyConfChange({ steps: [] });
    core.proposals.applied(change.origin, change.sequence, { kind: "error", code });
    return false;
  }
  const conf = core.driver.applyConfChange(change && toRaftChange(change));
  membership.applyConfChange(change, conf);
  core.followMembership();
  if (change !== undefined) {
    const { revision } = store;
    core.proposals.applied(change.origin, change.sequence, { kind: "done", revision });
    const members = membership.members().map((member) => idToHex(member.id));
    logger.info({ members }, "the members have changed");
  }
  return true;
}
